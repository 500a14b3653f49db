using Quorate.Wire;

namespace Quorate.Primitives.Queues;

/// <summary>Determines which item leaves a first-in, first-out queue next (primitives.md §9).</summary>
internal static class QueueOrder
{
    public const long None = long.MaxValue;

    /// <summary>Checks whether these are the rows of a queue whose rules include <see cref="QueueOperation.Dequeue"/>.</summary>
    public static bool IsKept(Rows rows) => rows.Kind == PrimitiveKind.Queue && rows.Level >= Since.OrderedDequeue;

    /// <summary>Finds the oldest item that is ready or claimed. The row budget bounds the number of delayed items that it skips.</summary>
    /// <param name="claim">The caller's claim, whose item may be gone.</param>
    /// <returns>The item's id, or <see cref="None"/>.</returns>
    public static long FindOldest(in QueueHead head, scoped in TakenItem claim, Rows rows)
    {
        Span<byte> key = stackalloc byte[QueueKeys.NumberedBytes];
        long oldest = QueueItems.TryFind(claim.Id, claim.Token, rows, out _, out _) ? claim.Id : None;
        QueueKeys.Write(key, QueueRow.Ready, QueuePart.Items, head.FirstReady);
        if (head.Ready > 0 && rows.TryGetFrom(key, out var ready))
            oldest = Math.Min(oldest, QueueKeys.NumberOf(ready.Key));
        QueueKeys.Write(key, QueueRow.State, QueuePart.Items, 0);
        bool found = rows.TryGetFrom(key, out var row);
        Mutants.Swap(Mutant.QueueSkipsClaimedItem, ref found, false);
        while (found && row.Key.StartsWith(key[..QueueKeys.HeadBytes]) && QueueKeys.NumberOf(row.Key) < oldest && rows.HasBudget)
        {
            // A delayed item has no session. That also covers the time in which the end of its delay is on the due list.
            long id = QueueKeys.NumberOf(row.Key);
            if (ItemState.Read(row.Value).Session != 0 && !QueueItems.Has(QueueRow.Delayed, QueuePart.Items, id, rows))
                return id;
            found = rows.TryGetAfter(row.Key, out row);
        }
        return oldest;
    }
}
