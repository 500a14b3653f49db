using System.Text;
using Quorate.Lessons.Runs;
using Quorate.Simulation.Hosts;

namespace Quorate.Lessons.Adapters;

/// <summary>Describes the entries of a hosted core's log.</summary>
internal static class LogCells
{
    /// <summary>Returns the text and the color of an entry's term.</summary>
    public delegate (string Text, int Color) TermFormat(JournalImage log, ulong term, long index);

    /// <summary>Describes the end of a log. A member that is down has only its disk, which does not record what is committed.</summary>
    public static LogCell[] Of(LogNode node, TermFormat format)
    {
        var log = node.Up ? node.Memory : node.Disk;
        var cells = new List<LogCell>();
        for (long i = Math.Max(Math.Max(1, log.Map.BeginIndex), log.Map.Last - RunLimits.ShownCells + 1); i <= log.Map.Last; i++)
        {
            log.Map.TryTermOf(i, out ulong term);
            var (text, color) = format(log, term, i);
            var state =
                i == log.Map.BeginIndex ? CellState.Snapshot
                : node.Up && i <= node.Delivered ? CellState.Committed
                : node.Disk.Map.Matches(i, term) ? CellState.Stored
                : CellState.Unsynced;
            cells.Add(new LogCell(i, text, color, state == CellState.Snapshot ? "@snapshot" : ValueOf(log[i]), state));
        }
        return [.. cells];
    }

    public static string ValueOf(in Entry entry) => entry.Kind == EntryKind.Command ? TextOf(entry.Payload.Span) : "@noop";

    /// <summary>Lists the values of the entries that a message carries.</summary>
    public static string ValuesIn(LogNode from, ProtocolMessage message)
    {
        var values = new List<string>();
        for (long i = Math.Max(message.Range.First, from.Memory.Map.First); i <= Math.Min(message.Range.Last, from.Memory.Map.Last); i++)
            values.Add($"{i}: {ValueOf(from.Memory[i])}");
        return string.Join(", ", values);
    }

    public static string TextOf(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetString(bytes);

    /// <summary>Describes an acknowledgment. One that is ahead of a pending write only echoes a heartbeat round.</summary>
    public static MessageContent Acknowledgment(LogNode from, string type, long match, Field term) =>
        new MessageContent(type, $"✓ {match}", term, ("stored", match))
            .AsReply()
            .With(HasUnsyncedEntries(from) && match < from.Memory.Map.Last ? Traffic.Preliminary : Traffic.Periodic);

    private static bool HasUnsyncedEntries(LogNode node) => !node.Disk.Map.Matches(node.Memory.Map.Last, node.Memory.Map.LastTerm);
}
