using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Tests.Checkers;

/// <summary>
/// Checks <see cref="Linearizability"/> of FIFO queues in O(n log n) time by looking for the four possible violations (Henzinger, Sezgin
/// and Vafeiadis, CONCUR 2013): a value dequeued before it was enqueued, a value dequeued twice, two values dequeued out of order, and
/// "empty" reported for a queue that was never empty during the call. Values must be unique, and the operation kinds are those of
/// <see cref="QueueModel"/>. A history with an unanswered dequeue is undecided and needs the general search.
/// </summary>
internal static class LinearQueues
{
    /// <summary>The call and return times of the enqueue and dequeue of one value.</summary>
    private readonly record struct ValueTimes(long PutCalled, long PutReturned, long TakeCalled, long TakeReturned);

    /// <summary>Checks the history of one queue. The operations may be in any order.</summary>
    public static LinearizabilityResult Check(List<Operation> history)
    {
        if (history.Exists(o => o.Kind == QueueModel.Take && o.Unknown))
            return LinearizabilityResult.Undecided;
        return PairOperations(history) is { } values && AreTakenInOrder(values) && AreEmptyResultsPossible(history, values)
            ? LinearizabilityResult.Linearizable
            : LinearizabilityResult.Broken;
    }

    // Pairs each enqueue with its dequeue. Returns null if a value was never enqueued, was dequeued too early, or was dequeued twice.
    private static List<ValueTimes>? PairOperations(List<Operation> history)
    {
        var puts = new SortedDictionary<long, Operation>();
        foreach (var o in history)
            if (o.Kind == QueueModel.Put)
                puts.Add(o.Input, o);
        var values = new List<ValueTimes>();
        foreach (var o in history)
        {
            if (o.Kind != QueueModel.Take || o.Output == 0)
                continue;
            if (!puts.Remove(o.Output, out var put) || o.Returned < put.Called)
                return null;
            values.Add(new ValueTimes(put.Called, put.Returned, o.Called, o.Returned));
        }
        foreach (var put in puts.Values)
            // an unanswered enqueue whose value was never dequeued may have had no effect
            if (!put.Unknown)
                values.Add(new ValueTimes(put.Called, put.Returned, long.MaxValue, long.MaxValue));
        return values;
    }

    /// <summary>Checks FIFO order: if a was enqueued strictly before b, then b is not dequeued strictly before a.</summary>
    private static bool AreTakenInOrder(List<ValueTimes> values)
    {
        var byEnd = new List<ValueTimes>(values);
        byEnd.Sort(static (x, y) => x.PutReturned.CompareTo(y.PutReturned));
        values.Sort(static (x, y) => x.PutCalled.CompareTo(y.PutCalled));
        long latestTake = long.MinValue; // among the values that were enqueued earlier
        int before = 0;
        foreach (var b in values)
        {
            while (before < byEnd.Count && byEnd[before].PutReturned < b.PutCalled)
                latestTake = Math.Max(latestTake, byEnd[before++].TakeCalled);
            if (b.TakeReturned < latestTake)
                return false;
        }
        return true;
    }

    /// <summary>Checks that the queue can have been empty at some point during each dequeue that reported it as empty.</summary>
    private static bool AreEmptyResultsPossible(List<Operation> history, List<ValueTimes> values)
    {
        // The disjoint intervals in which the queue certainly held a value.
        var full = new List<(long From, long To)>();
        values.Sort(static (x, y) => x.PutReturned.CompareTo(y.PutReturned));
        foreach (var valueTimes in values)
        {
            if (valueTimes.TakeCalled <= valueTimes.PutReturned)
                continue;
            if (full.Count > 0 && valueTimes.PutReturned < full[^1].To)
                full[^1] = (full[^1].From, Math.Max(full[^1].To, valueTimes.TakeCalled));
            else
                full.Add((valueTimes.PutReturned, valueTimes.TakeCalled));
        }
        foreach (var o in history)
        {
            if (o.Kind != QueueModel.Take || o.Output != 0)
                continue;
            int low = 0,
                high = full.Count;
            while (low < high)
            {
                int middle = (low + high) / 2;
                if (full[middle].From < o.Called)
                    low = middle + 1;
                else
                    high = middle;
            }
            if (low > 0 && full[low - 1].To > o.Returned)
                return false;
        }
        return true;
    }
}
