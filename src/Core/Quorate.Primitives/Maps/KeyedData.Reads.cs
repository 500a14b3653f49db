using Quorate.Wire;

namespace Quorate.Primitives.Maps;

/// <summary>Implements reads of keyed data against the applied state.</summary>
internal sealed partial class KeyedData
{
    /// <summary>The maximum number of rows that one response counts, which takes about a millisecond.</summary>
    private const int MaxCounted = 50_000;

    public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        var mark = FenceMark.Read(ref arguments);
        if (rows.IsFenced(mark))
            return PrimitiveAnswers.Fenced(ref arguments);
        return (DataOperation)operation switch
        {
            DataOperation.Get => Get(arguments.Sized(), rows, answer),
            DataOperation.Read => ReadPage(ref arguments, rows, answer),
            DataOperation.Count => Count(arguments.Sized(), arguments.Sized(), rows, answer),
            DataOperation.Family when rows.Families is { } families => Describe(families, rows, answer),
            DataOperation.Browse when rows.Families is { } families => Browse(BrowseQuery.Read(ref arguments), families, rows, answer),
            (DataOperation)HistoryOperation.ReadHistory when rows.Kind == PrimitiveKind.Map => rows.Histories!.Listing.Read(
                HistoryQuery.Read(ref arguments),
                rows,
                answer
            ),
            _ => answer.Refuse("data has no such read"),
        };
    }

    private static AnswerCode Describe(KeyFamilies families, Rows rows, ByteWriter answer)
    {
        families.Describe(rows, answer);
        return AnswerCode.Done;
    }

    private static AnswerCode Get(ReadOnlySpan<byte> key, Rows rows, ByteWriter answer)
    {
        if (!rows.TryGet(key, out var row) && !(TagMarkers.IsMarker(key) && rows.BoundedMaps.TryGetMarkerFloor(rows, out row)))
            return AnswerCode.No;
        answer.Int64(row.Version);
        answer.Sized(row.Value);
        return AnswerCode.Done;
    }

    private static AnswerCode ReadPage(ref ByteReader r, Rows rows, ByteWriter answer)
    {
        ReadOnlySpan<byte> first = r.Sized();
        ReadOnlySpan<byte> until = r.Sized();
        bool backwards = r.Bool();
        bool values = r.Bool();
        int max = r.Int32();
        int start = answer.Length;
        int count = 0;
        bool isLimited = r.Remaining == sizeof(int);
        int maxBytes = Math.Min(isLimited ? r.Int32() : int.MaxValue, rows.StoreLimits.PageBytes);
        if (max < 1)
            return answer.Refuse("the maximum count of a read must be at least 1");
        answer.Int32(0);
        var scan = backwards ? rows.ScanBack(until) : rows.Scan(first);
        bool more = false;
        ReadOnlySpan<byte> next = default;
        while (scan.TryNext(out var row) && (backwards ? row.Key.SequenceCompareTo(first) >= 0 : IsBefore(row.Key, until)))
        {
            if (count == 0)
                rows.ThrowIfLocked(row);
            more = row.IsLocked; // the next page waits for it
            if (more)
                break;
            var value = values ? row.Value : default;
            int bytes = sizeof(int) + row.Key.Length + sizeof(long) + sizeof(int) + value.Length;
            bool fits = answer.Length - start + bytes < maxBytes; // one more byte says whether there are more
            more = count == max || ((count > 0 || isLimited) && !fits);
            next = row.Key;
            if (more)
                break;
            answer.Sized(row.Key);
            answer.Int64(row.Version);
            answer.Sized(value);
            count++;
        }
        answer.PatchInt32(start, count);
        answer.Bool(more);
        if (more && count == 0)
            answer.Sized(next);
        return AnswerCode.Done;
    }

    private static AnswerCode Browse(BrowseQuery query, KeyFamilies families, Rows rows, ByteWriter answer)
    {
        if (!query.IsValid)
            return answer.Refuse("A limit of the search, or the length of its text, is out of range.");
        families.Describe(rows, answer);
        int start = answer.Length;
        int count = 0;
        int work = 0;
        answer.Int32(0);
        ReadOnlySpan<byte> next = default;
        var scan = rows.Scan(query.First);
        while (scan.TryNext(out var row) && IsBefore(row.Key, query.End))
        {
            if (work == 0)
                rows.ThrowIfLocked(row);
            var value = row.Value[..Math.Min(row.Value.Length, query.ValueBytes)];
            bool fits = answer.Length - start + BrowsedRow.FixedBytes + row.Key.Length + value.Length <= rows.StoreLimits.PageBytes;
            if (work > 0 && (row.IsLocked || !fits || count == query.MaxRows || work >= query.Work || !rows.HasReadBudget))
            {
                next = row.Key;
                break;
            }
            work += BrowseQuery.RowWork + row.Key.Length;
            rows.Applied.Meter.Spend(row.Key.Length);
            if (row.Key.IndexOf(query.Contains) < 0)
                continue;
            new BrowsedRow(
                row.Key.ToArray(),
                value.ToArray(),
                row.Value.Length,
                row.Version,
                row.TtlMillis,
                rows.RemainingMillisOf(row),
                IsOwned: row.Owner != 0
            ).Write(answer);
            count++;
        }
        answer.PatchInt32(start, count);
        answer.Sized(next);
        return AnswerCode.Done;
    }

    private static AnswerCode Count(ReadOnlySpan<byte> first, ReadOnlySpan<byte> until, Rows rows, ByteWriter answer)
    {
        long count = 0;
        ReadOnlySpan<byte> rest = default;
        var scan = rows.Scan(first);
        while (scan.TryNext(out var row) && IsBefore(row.Key, until))
        {
            if (count == 0)
                rows.ThrowIfLocked(row);
            if (count == MaxCounted || row.IsLocked)
            {
                rest = row.Key;
                break;
            }
            count++;
        }
        answer.Int64(count);
        answer.Sized(rest);
        return AnswerCode.Done;
    }
}
