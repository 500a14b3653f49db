using System.Globalization;

namespace Quorate.Transport.Sockets;

/// <summary>
/// Why handshakes failed: one line for a reason, and then none for ten seconds; the next one says how many there were meanwhile. For any
/// thread.
/// </summary>
/// <param name="notes">Where the lines go.</param>
/// <param name="areMembers">The other ends are members, not clients.</param>
internal sealed class HandshakeNotes(INotes notes, bool areMembers)
{
    public bool AreMembers => areMembers;

    private const long QuietMicros = 10_000_000;
    private const int Remembered = 64;
    private readonly Dictionary<string, (long Until, int Unsaid)> _said = [];

    /// <param name="from">Address and port.</param>
    /// <param name="reason">What "it" did; the same words for the same reason.</param>
    /// <param name="level">Of the line.</param>
    public void Say(string from, string reason, int level = 2)
    {
        int unsaid = 0;
        lock (_said)
        {
            long now = BootClock.Micros();
            if (_said.TryGetValue(reason, out var before) && now < before.Until)
            {
                _said[reason] = before with { Unsaid = before.Unsaid + 1 };
                return;
            }
            unsaid = before.Unsaid;
            if (_said.Count >= Remembered) _said.Clear();
            _said[reason] = (now + QuietMicros, 0);
        }
        string others = unsaid == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" (and {unsaid} more since the last such line)");
        var (kind, who) = areMembers ? (NoteKind.MemberRefused, "member") : (NoteKind.ConnectionRefused, "client");
        notes.Note(kind, level, $"TLS: {who} {from} was refused: {reason}{others}");
    }
}
