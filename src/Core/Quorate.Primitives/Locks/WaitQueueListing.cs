using Quorate.Wire;

namespace Quorate.Primitives.Locks;

/// <summary>Lists the holders and waiters of a wait queue (<see cref="WaitQueueOperation.Requests"/>).</summary>
internal static class WaitQueueListing
{
    private const int MaxEntries = 1_000;

    /// <summary>Counts the holders and the waiters.</summary>
    public static long Count(Rows rows)
    {
        var head = rows.TryGet(default, out var row) ? WaitQueueHead.Read(row.Value) : default;
        return head.Holders + head.Waiting;
    }

    public static AnswerCode ReadPage(long from, Rows rows, ByteWriter answer)
    {
        byte[] first = new byte[WaitQueueKeys.PositionBytes];
        WaitQueueKeys.WritePosition(first, Math.Max(from, 0));
        int start = answer.Length;
        int count = 0;
        int visited = 0;
        long next = 0;
        answer.Int32(0);
        for (var scan = rows.Scan(first); scan.TryNext(out var place); visited++)
        {
            long position = WaitQueueKeys.PositionOf(place.Key);
            if (visited == MaxEntries || (count > 0 && answer.Length - start >= rows.StoreLimits.PageBytes))
            {
                next = position;
                break;
            }
            if (!rows.TryGet(place.Value, out var entry))
                continue; // its session or its lease has ended
            answer.Int64(position);
            answer.Int64(entry.Owner);
            answer.Sized(entry.Value);
            count++;
        }
        answer.PatchInt32(start, count);
        answer.Int64(next);
        return AnswerCode.Done;
    }
}
