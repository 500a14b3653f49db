using System.Globalization;

namespace Quorate.Transport.Sockets;

/// <summary>
/// Logs failed TLS handshakes, at most once per reason in ten seconds, with the number of suppressed lines. It is thread-safe.
/// </summary>
/// <param name="eventLog">The event log.</param>
/// <param name="areMembers">Whether the remote ends are members rather than clients.</param>
internal sealed class HandshakeFailureLog(IEventLog eventLog, bool areMembers)
{
    public bool AreMembers => areMembers;

    private const long QuietMicros = 10_000_000;
    private const int MaxEntries = 64;
    private readonly Dictionary<string, (long Until, int Unsaid)> _logged = [];

    /// <summary>Logs a failure unless its reason was logged recently.</summary>
    /// <param name="from">The remote address and port.</param>
    /// <param name="reason">The reason, which must not vary between occurrences.</param>
    /// <param name="level">The log level.</param>
    public void Log(string from, string reason, int level = 2)
    {
        int unsaid = 0;
        lock (_logged)
        {
            long now = BootClock.Micros();
            if (_logged.TryGetValue(reason, out var before) && now < before.Until)
            {
                _logged[reason] = before with { Unsaid = before.Unsaid + 1 };
                return;
            }
            unsaid = before.Unsaid;
            if (_logged.Count >= MaxEntries) _logged.Clear();
            _logged[reason] = (now + QuietMicros, 0);
        }
        string others = unsaid == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" (and {unsaid} more since the last such line)");
        var (kind, who) = areMembers ? (LogEvent.MemberRefused, "member") : (LogEvent.ConnectionRefused, "client");
        eventLog.Log(kind, level, $"TLS: {who} {from} was refused: {reason}{others}");
    }
}
