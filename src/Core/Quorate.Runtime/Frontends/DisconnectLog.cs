using System.Globalization;
using System.Text;

namespace Quorate.Runtime.Frontends;

/// <summary>
/// Logs why clients were disconnected: one line each, or a summary when many share a reason. After a summary, that reason is suppressed for
/// a while and then summarized again, so that a reconnecting client cannot flood the log.
/// </summary>
internal sealed class DisconnectLog(IEventLog eventLog)
{
    private const int MaxSingleLines = 3;
    private const int MaxNamedClients = 3;
    private const long SpanMicros = 10_000_000;

    private sealed class Group(string reason)
    {
        public readonly string Reason = reason;
        public readonly List<string> Lines = [];
        public readonly List<string> Names = [];

        // The numbers of disconnects that are not logged yet, and that were logged in this interval.
        public int Count;
        public int Logged;
        public Severity Level;

        /// <summary>Whether a summary was logged, so that the next line waits for the end of the interval.</summary>
        public bool IsQuiet;
        public long Until;
    }

    private readonly List<Group> _groups = [];

    /// <summary>Records a disconnect, which is logged in the next poll.</summary>
    /// <param name="reason">The reason, which must be identical for clients that are to be summarized together.</param>
    /// <param name="client">The client's address and port.</param>
    /// <param name="session">Its session, or 0.</param>
    /// <param name="detail">Text that follows the reason if the client gets its own line.</param>
    public void Add(Severity level, string reason, string client, long session, string detail = "")
    {
        var group = GroupOf(reason);
        if (level > group.Level)
            group.Level = level;
        if (group.Count++ >= MaxSingleLines)
            return;
        string name = session == 0 ? client : string.Create(CultureInfo.InvariantCulture, $"{client} (session 0x{session:x})");
        group.Names.Add(name);
        group.Lines.Add($"client {name} was disconnected: {reason}{detail}");
    }

    /// <summary>Logs the disconnects of this turn, grouped by reason.</summary>
    public void Poll(Instant now)
    {
        for (int i = _groups.Count - 1; i >= 0; i--)
        {
            var group = _groups[i];
            bool over = now.Micros >= group.Until;
            if (group.Count > 0 && (over || !group.IsQuiet))
                Log(group, now);
            else if (group.Count == 0 && over)
                _groups.RemoveAt(i);
        }
    }

    /// <summary>Gets the time at which the next summary is due.</summary>
    public long NextWake
    {
        get
        {
            long wake = Instant.Never;
            foreach (var group in _groups)
                if (group.Count > 0)
                    wake = Math.Min(wake, group.Until);
            return wake;
        }
    }

    private void Log(Group group, Instant now)
    {
        bool many = group.IsQuiet || group.Logged + group.Count > MaxSingleLines;
        if (many)
            eventLog.Log(LogEvent.ConnectionClosed, group.Level, Summary(group));
        else
            foreach (string line in group.Lines)
                eventLog.Log(LogEvent.ConnectionClosed, group.Level, line);
        if (many || group.Logged == 0)
            group.Until = now.Micros + SpanMicros;
        group.IsQuiet = many;
        group.Logged += group.Count;
        (group.Count, group.Level) = (0, Severity.Debug);
        group.Lines.Clear();
        group.Names.Clear();
    }

    private static string Summary(Group group)
    {
        var text = new StringBuilder();
        string clients = group.Count == 1 ? "client was" : "clients were";
        text.Append(CultureInfo.InvariantCulture, $"{group.Count:N0} {clients} disconnected: {group.Reason}: ");
        text.AppendJoin(", ", group.Names.Take(MaxNamedClients));
        if (group.Count > MaxNamedClients)
            text.Append(CultureInfo.InvariantCulture, $" and {group.Count - MaxNamedClients:N0} more");
        return text.ToString();
    }

    private Group GroupOf(string reason)
    {
        foreach (var group in _groups)
            if (group.Reason == reason)
                return group;
        _groups.Add(new Group(reason));
        return _groups[^1];
    }
}
