using Quorate.Wire;

namespace Quorate.Primitives.Groups;

/// <summary>The catalog's commands for a cluster that maintains its members by itself (joining.md §5).</summary>
internal static class AutopilotCommands
{
    public static AnswerCode Pause(ref ByteReader r, Rows rows)
    {
        bool isPaused = r.Bool();
        if (r.Failed)
            return AnswerCode.Invalid; // the caller reports it
        if (isPaused != CatalogRows.IsPaused(rows))
            CatalogRows.PutPause(rows, isPaused);
        return AnswerCode.Done;
    }

    public static AnswerCode Prune(ref ByteReader r, Rows rows)
    {
        string name = r.Text();
        long version = r.Int64();
        byte[] removed = r.Sized().ToArray();
        if (r.Failed || CatalogRows.Find(rows, name) is not { } group || group.Version != version)
            return AnswerCode.No;
        var pruned = group.Partitions.Select(p => p with { Left = [.. p.Left.Where(left => !removed.Contains(left.Id.Value))] });
        GroupCatalog.Change(rows, group with { Partitions = [.. pruned] });
        return AnswerCode.Done;
    }
}
