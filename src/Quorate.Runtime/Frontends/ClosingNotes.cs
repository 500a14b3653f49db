using System.Globalization;
using System.Text;

namespace Quorate.Runtime.Frontends;

/// <summary>
/// Says why clients were disconnected: a line for each, or one line with a count when many go for the same reason. After a line about
/// many the reason is quiet for a while,
/// and then says how many more there were, so that a client that comes back at once and fails again does not fill the log.
/// </summary>
internal sealed class ClosingNotes(INotes notes)
{
    private const int Alone = 3, Named = 3;
    private const long SpanMicros = 10_000_000;

    private sealed class Group(string reason)
    {
        public readonly string Reason = reason;
        public readonly List<string> Lines = [], Names = [];

        /// <summary>Not said yet, and said since the span began.</summary>
        public int Count, Said;
        public int Level;

        /// <summary>A line with a count was said: the next one comes when the span is over.</summary>
        public bool IsQuiet;
        public long Until;
    }

    private readonly List<Group> _groups = [];

    /// <summary>A connection was closed by us, or broke.</summary>
    /// <param name="level">Of the log line.</param>
    /// <param name="reason">The same words for the same reason; what differs from client to client is the detail.</param>
    /// <param name="client">Its address and port.</param>
    /// <param name="session">Its session; 0 for none.</param>
    /// <param name="detail">Follows the reason in a line of its own.</param>
    public void Add(int level, string reason, string client, long session, string detail = "")
    {
        var group = GroupOf(reason);
        group.Level = Math.Max(group.Level, level);
        if (group.Count++ >= Alone) return;
        string name = session == 0 ? client : string.Create(CultureInfo.InvariantCulture, $"{client} (session 0x{session:x})");
        group.Names.Add(name);
        group.Lines.Add($"client {name} was disconnected: {reason}{detail}");
    }

    /// <summary>Once a turn: everything of one turn and reason is one matter.</summary>
    public void Pump(Instant now)
    {
        for (int i = _groups.Count - 1; i >= 0; i--)
        {
            var group = _groups[i];
            bool over = now.Micros >= group.Until;
            if (group.Count > 0 && (over || !group.IsQuiet)) Say(group, now);
            else if (group.Count == 0 && over) _groups.RemoveAt(i);
        }
    }

    /// <summary>When something is left to say.</summary>
    public long NextWake
    {
        get
        {
            long wake = Instant.Never;
            foreach (var group in _groups)
                if (group.Count > 0) wake = Math.Min(wake, group.Until);
            return wake;
        }
    }

    private void Say(Group group, Instant now)
    {
        bool many = group.IsQuiet || group.Said + group.Count > Alone;
        if (many) notes.Note(NoteKind.ConnectionClosed, group.Level, Summary(group));
        else
            foreach (string line in group.Lines) notes.Note(NoteKind.ConnectionClosed, group.Level, line);
        if (many || group.Said == 0) group.Until = now.Micros + SpanMicros;
        group.IsQuiet = many;
        group.Said += group.Count;
        group.Count = group.Level = 0;
        group.Lines.Clear();
        group.Names.Clear();
    }

    private static string Summary(Group group)
    {
        var text = new StringBuilder();
        string clients = group.Count == 1 ? "client was" : "clients were";
        text.Append(CultureInfo.InvariantCulture, $"{group.Count:N0} {clients} disconnected: {group.Reason}: ");
        text.AppendJoin(", ", group.Names.Take(Named));
        if (group.Count > Named) text.Append(CultureInfo.InvariantCulture, $" and {group.Count - Named:N0} more");
        return text.ToString();
    }

    private Group GroupOf(string reason)
    {
        foreach (var group in _groups)
            if (group.Reason == reason) return group;
        _groups.Add(new Group(reason));
        return _groups[^1];
    }
}
