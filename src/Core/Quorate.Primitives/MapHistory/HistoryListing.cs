using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives.MapHistory;

/// <summary>Answers <see cref="HistoryOperation.ReadHistory"/> from the applied rows.</summary>
/// <param name="entries">A view without locks and budget, for the current entries of the map.</param>
internal sealed class HistoryListing(HistoryRows history, Rows entries)
{
    public AnswerCode Read(HistoryQuery query, Rows map, ByteWriter answer)
    {
        if (query.Max is < 0 or > HistoryQuery.MaxPage || query.After.Length > HistoryRows.KeyBytes)
            return answer.Refuse("The position or the page size is not valid.");
        WaitForTransactions(query, map);
        history.Open(map, map.Name).Write(answer);
        entries.BeginInternal(map, map.Scope);
        int start = answer.Length;
        int count = 0;
        answer.Int32(0);
        var change = query.Max == 0 ? null : Find(query, query.After);
        for (; change is not null && count < query.Max; count++)
        {
            if (count > 0 && answer.Length - start + change.Bytes > map.StoreLimits.PageBytes)
                break;
            change.Write(answer);
            change = query.Version != 0 ? null : Find(query, change.Cursor);
        }
        answer.PatchInt32(start, count);
        answer.Bool(change is not null);
        return AnswerCode.Done;
    }

    /// <summary>A transaction across partitions is acknowledged before it is written, so its changes may not be recorded yet.</summary>
    private static void WaitForTransactions(HistoryQuery query, Rows map)
    {
        if (query.Key is not null)
            map.ThrowIfHeld(query.Key, changes: false);
        else if (query is { Max: > 0, After: [] })
            map.ThrowIfAnyHeld();
    }

    /// <summary>Finds the newest change of the query that precedes a cursor.</summary>
    private ListedChange? Find(HistoryQuery query, byte[] after)
    {
        var rows = history.Rows;
        if (query.Key is null)
        {
            bool found = rows.ScanBack(after).TryNext([HistoryRows.ByVersion], out var newest);
            return found ? Describe(newest.Key, newest) : null;
        }
        var hash = HistoryRows.HashOf(query.Key);
        Span<byte> key = stackalloc byte[HistoryRows.KeyBytes];
        if (query.Version != 0)
            return rows.TryGet(HistoryRows.ChangeKey(key, query.Version, hash), out var only) ? Describe(only.Key, only) : null;
        HistoryRows.IndexKey(key, hash, long.MaxValue);
        for (var scan = rows.ScanBack(after.Length > 0 ? after : key); scan.TryNext(key[..(1 + HistoryRows.HashBytes)], out var index); )
            if (history.TryFind(hash, HistoryRows.ParseIndexKey(index.Key).Sequence, out var change))
                return Describe(index.Key, change);
        return null;
    }

    /// <summary>Adds the value that a change wrote, which is the previous value of the next change, or still in the map.</summary>
    private ListedChange Describe(ReadOnlySpan<byte> cursor, in Row row)
    {
        var change = StoredChange.Read(row.Value);
        long version = BinaryPrimitives.ReadInt64BigEndian(row.Key[1..]);
        bool hasNext = history.TryFind(HistoryRows.HashOf(change.Key), change.Sequence + 1, out var nextRow);
        bool exists = entries.TryGet(change.Key, out var entry);
        var next = StoredChange.Read(nextRow.Value);
        long written = change.EntryVersion(version);
        byte[]? value =
            change.IsRemoval ? null
            : change is { Kind: StoredChangeKind.Ttl, HasPrevious: true } ? change.Previous.ToArray()
            : next.HasPrevious && next.PreviousVersion == written ? next.Previous.ToArray()
            : entry.Version == written && entry.Value.Length <= StoredChange.MaxValueBytes ? entry.Value.ToArray()
            : null;
        bool isCurrent = !hasNext && (change.IsRemoval ? !exists : entry.Version == written);
        return new(cursor.ToArray(), version, row.Value.ToArray(), isCurrent, value);
    }
}
