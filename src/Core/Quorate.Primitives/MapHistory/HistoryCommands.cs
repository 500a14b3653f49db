using Quorate.Wire;

namespace Quorate.Primitives.MapHistory;

/// <summary>Enables, limits and purges the history of a map, in steps of a bounded size.</summary>
internal static class HistoryCommands
{
    private const int MaxChanges = 1_000;
    private const int MaxBytes = 2 * 1024 * 1024;

    public static AnswerCode Enable(ref ByteReader r, Rows map, ByteWriter answer)
    {
        var history = map.Histories!.Rows;
        var stored = history.Open(map, map.Name);
        var head = stored with { ChangesPerKey = r.Int32(), MaxAgeMillis = r.Int64() };
        var cursor = r.Sized();
        if (!head.IsValid)
            return answer.Refuse(HistoryHead.ValidLimits);
        if (cursor.IsEmpty && head != stored)
            history.SetHead(head);

        // Another client may have changed the limits since the first step.
        return Sweep(history, [HistoryRows.ByKey], cursor, cursor.IsEmpty ? head : stored, answer);
    }

    public static AnswerCode Purge(ref ByteReader r, Rows map, ByteWriter answer)
    {
        var history = map.Histories!.Rows;
        var scope = (PurgeScope)r.Byte();
        var key = HistoryRows.IndexKey(stackalloc byte[HistoryRows.KeyBytes], HistoryRows.HashOf(r.Sized()), 0);
        var cursor = r.Sized();
        if (scope is < PurgeScope.Key or > PurgeScope.Disable)
            return answer.Refuse("The scope of the purge is not known.");
        bool endsChanges = cursor.IsEmpty && map.Level >= Since.PurgedChanges;
        Mutants.Swap(Mutant.PurgedChangesKept, ref endsChanges, false);
        if (endsChanges)
            map.PurgeRecentChanges();
        bool disables = history.Open(map, map.Name).IsEnabled && scope == PurgeScope.Disable && cursor.IsEmpty;
        if (disables)
            history.Rows.Delete([]);
        return Sweep(history, key[..(scope == PurgeScope.Key ? 1 + HistoryRows.HashBytes : 1)], cursor, default, answer, disables ? 1 : 0);
    }

    /// <summary>Applies limits to the next changes whose index rows have a prefix. Those of a disabled history remove all.</summary>
    private static AnswerCode Sweep(
        HistoryRows history,
        scoped ReadOnlySpan<byte> prefix,
        ReadOnlySpan<byte> cursor,
        in HistoryHead limits,
        ByteWriter answer,
        long removed = 0
    )
    {
        var rows = history.Rows;
        bool found = rows.Scan(cursor.IsEmpty ? prefix : cursor).TryNext(prefix, out var index);
        for (int count = 0, bytes = 0; found && count < MaxChanges && bytes < MaxBytes; count++)
        {
            var (hash, sequence) = HistoryRows.ParseIndexKey(index.Key);
            if (limits.IsEnabled && sequence > history.LastSequence(hash) - limits.ChangesPerKey)
                bytes += history.SetAge(hash, sequence, limits.MaxAgeMillis);
            else
            {
                history.Remove(hash, sequence);
                removed++;
            }
            byte[] next = [.. index.Key, 0];
            found = rows.Scan(next).TryNext(prefix, out index);
        }
        answer.Int64(removed);
        answer.Sized(found ? index.Key : default);
        return AnswerCode.Done;
    }
}
