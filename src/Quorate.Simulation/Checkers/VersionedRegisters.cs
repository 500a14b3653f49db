namespace Quorate.Simulation.Checkers;

/// <summary>
/// Checks complete histories of <see cref="VersionedModel"/> and counters with <see cref="VersionedRegister"/>, in linear
/// time and space.
/// </summary>
internal static class VersionedRegisters
{
    /// <summary>Checks every key's history; <paramref name="broken"/> is the first that cannot be explained.</summary>
    /// <param name="all">Operations, in any order.</param>
    /// <param name="broken">One key's.</param>
    /// <param name="refusalsShowVersion">False where a write that did not fit is told no more than that, as setData is.</param>
    public static LinearizabilityResult Check(List<Operation> all, out List<Operation> broken, bool refusalsShowVersion = true)
    {
        broken = [];
        var keys = new SortedDictionary<long, List<Operation>>();
        foreach (var operation in all)
        {
            if (!keys.TryGetValue(operation.Key, out var history)) keys.Add(operation.Key, history = []);
            history.Add(operation);
        }
        foreach (var history in keys.Values)
        {
            if (IsLinearizable(refusalsShowVersion ? history : WithVersions(history))) continue;
            broken = history;
            return LinearizabilityResult.Broken;
        }
        return LinearizabilityResult.Linearizable;
    }

    /// <summary>
    /// The history with a version for each refusal that shows none: the least that it can have met, for whatever explains a higher one explains that, too. Somebody had returned with an older one before it was called
    /// (it met that at least), and if that is the very version it was to fit, it met the next.
    /// </summary>
    public static List<Operation> WithVersions(List<Operation> history)
    {
        var shown = new List<Operation>(history);
        shown.Sort(static (a, b) => a.Called.CompareTo(b.Called));
        var ended = new PriorityQueue<long, long>(); // versions, by when somebody returned with them
        long min = 0;
        for (int i = 0; i < shown.Count; i++)
        {
            var o = shown[i];
            if (o.Unknown) continue;
            while (ended.TryPeek(out long version, out long returned) && returned < o.Called)
            {
                min = Math.Max(min, version);
                ended.Dequeue();
            }
            if (o is { Kind: VersionedModel.Write, Output: 0 })
                shown[i] = o = new Operation { Client = o.Client, Key = o.Key, Kind = o.Kind, Input = o.Input, Input2 = o.Input2, Called = o.Called, Returned = o.Returned, Output2 = min == o.Input2 ? min + 1 : min };
            ended.Enqueue(o.Output2, o.Returned);
        }
        return shown;
    }

    /// <summary>One key's history, in any order.</summary>
    public static bool IsLinearizable(List<Operation> history) => IsLinearizable(history, new VersionedRegister());

    /// <summary>The same for increments and reads of one counter.</summary>
    public static bool IsLinearizableCounter(List<Operation> history) => IsLinearizable(history, new VersionedRegister(valued: false));

    private static bool IsLinearizable(List<Operation> history, VersionedRegister register)
    {
        foreach (var operation in history) register.Add(VersionedOperation.Of(operation));
        return register.Check() is null;
    }
}
