using Quorate.Wire;

namespace Quorate.Primitives.Groups;

/// <summary>The catalog's commands for a cluster that maintains its members by itself (joining.md §5).</summary>
internal static class AutopilotCommands
{
    /// <summary>Runs a command, or returns <see langword="null"/> if the rules in force have no such command.</summary>
    public static AnswerCode? Run(GroupOperation operation, ref ByteReader arguments, Rows rows) =>
        operation switch
        {
            GroupOperation.Pause when rows.Level >= Since.Autopilot => Pause(ref arguments, rows),
            GroupOperation.Prune when rows.Level >= Since.Autopilot => Prune(ref arguments, rows),
            GroupOperation.SetVoterTarget when rows.Level >= Since.VoterTarget => SetVoterTarget(ref arguments, rows),
            _ => null,
        };

    /// <summary>Records the target. An operator's command names no expected row, and keeps a setting that is already recorded.</summary>
    private static AnswerCode SetVoterTarget(ref ByteReader r, Rows rows)
    {
        var present = CatalogRows.VoterTarget(rows);
        var wanted = VoterTargetRow.Read(ref r);
        bool isFromOperator = r.AtEnd;
        var expected = isFromOperator ? present : VoterTargetRow.Read(ref r);
        if (r.Failed)
            return AnswerCode.Invalid; // the caller reports it
        if (expected != present)
            return AnswerCode.No;
        CatalogRows.Put(rows, isFromOperator && present.Setting > 0 ? present with { Voters = wanted.Voters } : wanted);
        return AnswerCode.Done;
    }

    private static AnswerCode Pause(ref ByteReader r, Rows rows)
    {
        bool isPaused = r.Bool();
        if (r.Failed)
            return AnswerCode.Invalid; // the caller reports it
        if (isPaused != CatalogRows.IsPaused(rows))
            CatalogRows.PutPause(rows, isPaused);
        return AnswerCode.Done;
    }

    private static AnswerCode Prune(ref ByteReader r, Rows rows)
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
