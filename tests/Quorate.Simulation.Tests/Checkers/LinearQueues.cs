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

    /// <summary>One queue's history, in any order.</summary>
    public static LinearizabilityResult Check(List<Operation> history)
    {
        if (history.Exists(o => o.Kind == QueueModel.Take && o.Unknown))
            return LinearizabilityResult.Undecided;
        return Lives(history) is { } lives && TakenInOrder(lives) && EmptyMayBe(history, lives)
            ? LinearizabilityResult.Linearizable
            : LinearizabilityResult.Broken;
    }

    // Each value from its put to its take; null for a value from nowhere, from the future, or taken twice.
    private static List<ValueTimes>? Lives(List<Operation> history)
    {
        var puts = new SortedDictionary<long, Operation>();
        foreach (var o in history)
            if (o.Kind == QueueModel.Put)
                puts.Add(o.Input, o);
        var lives = new List<ValueTimes>();
        foreach (var o in history)
        {
            if (o.Kind != QueueModel.Take || o.Output == 0)
                continue;
            if (!puts.Remove(o.Output, out var put) || o.Returned < put.Called)
                return null;
            lives.Add(new ValueTimes(put.Called, put.Returned, o.Called, o.Returned));
        }
        foreach (var put in puts.Values)
            // one without an answer that nobody took may never have been put
            if (!put.Unknown)
                lives.Add(new ValueTimes(put.Called, put.Returned, long.MaxValue, long.MaxValue));
        return lives;
    }

    /// <summary>Nobody takes b, in a take that ends before a's begins, if a was put in a put that ended before b's began.</summary>
    private static bool TakenInOrder(List<ValueTimes> lives)
    {
        var byEnd = new List<ValueTimes>(lives);
        byEnd.Sort(static (x, y) => x.PutReturned.CompareTo(y.PutReturned));
        lives.Sort(static (x, y) => x.PutCalled.CompareTo(y.PutCalled));
        long latestTake = long.MinValue; // of those that were put before
        int before = 0;
        foreach (var b in lives)
        {
            while (before < byEnd.Count && byEnd[before].PutReturned < b.PutCalled)
                latestTake = Math.Max(latestTake, byEnd[before++].TakeCalled);
            if (b.TakeReturned < latestTake)
                return false;
        }
        return true;
    }

    /// <summary>Whoever was told that it is empty had a moment at which it can have been.</summary>
    private static bool EmptyMayBe(List<Operation> history, List<ValueTimes> lives)
    {
        // When something surely stood in it, as spans that do not touch.
        var full = new List<(long From, long To)>();
        lives.Sort(static (x, y) => x.PutReturned.CompareTo(y.PutReturned));
        foreach (var valueTimes in lives)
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
