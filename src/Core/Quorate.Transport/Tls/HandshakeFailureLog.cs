using System.Globalization;
using Quorate.Wire.Platform;
using Quorate.Wire.Tls;

namespace Quorate.Transport.Sockets;

/// <summary>Logs failed TLS handshakes, once per reason in ten seconds, with the number of suppressed lines. It is thread-safe.</summary>
internal sealed class HandshakeFailureLog(IEventLog eventLog, bool areMembers)
{
    private const long QuietMicros = 10_000_000;
    private const int MaxEntries = 64;
    private readonly Dictionary<string, (long Until, int Skipped)> _logged = [];

    /// <summary>
    /// Logs a connection that has ended before its first byte. A peer that rejects the local certificate reports it only after the local
    /// handshake has completed, or simply disconnects. So do members that dial each other simultaneously.
    /// </summary>
    public void LogUnused(string from, CloseReason? failure)
    {
        if (failure is { } reason)
            Log(from, reason.Text, reason.Kind == CloseKind.Tls ? Severity.Warning : Severity.Info);
        else
            Log(from, TlsErrors.ClosedAfterHandshake, areMembers ? Severity.Debug : Severity.Info);
    }

    /// <summary>Logs a failure unless its reason, which must not vary between occurrences, was logged recently.</summary>
    public void Log(string from, string reason, Severity level = Severity.Warning)
    {
        int skipped = 0;
        lock (_logged)
        {
            long now = BootClock.Micros();
            if (_logged.TryGetValue(reason, out var before) && now < before.Until)
            {
                _logged[reason] = before with { Skipped = before.Skipped + 1 };
                return;
            }
            skipped = before.Skipped;
            if (_logged.Count >= MaxEntries)
                _logged.Clear();
            _logged[reason] = (now + QuietMicros, 0);
        }
        string others = skipped == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" (and {skipped} more since last logged)");
        var (kind, who) = areMembers ? (LogEvent.MemberRefused, "member") : (LogEvent.ConnectionRefused, "client");
        eventLog.Log(kind, level, $"TLS: {who} {from} was refused: {reason}{others}");
    }
}
