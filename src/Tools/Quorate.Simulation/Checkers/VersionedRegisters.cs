namespace Quorate.Simulation.Checkers;

/// <summary>Checks complete histories of <see cref="VersionedModel"/> and counters with <see cref="VersionedRegister"/>.</summary>
internal static class VersionedRegisters
{
    /// <summary>
    /// Checks the history of every key. <paramref name="broken"/> receives the first one that is not linearizable. Set <paramref
    /// name="refusalsShowVersion"/> to false if a refused write does not return the version, as with setData.
    /// </summary>
    public static LinearizabilityResult Check(List<Operation> all, out List<Operation> broken, bool refusalsShowVersion = true)
    {
        broken = [];
        var keys = new SortedDictionary<long, List<Operation>>();
        foreach (var operation in all)
        {
            if (!keys.TryGetValue(operation.Key, out var history))
                keys.Add(operation.Key, history = []);
            history.Add(operation);
        }
        foreach (var history in keys.Values)
        {
            if (IsLinearizable(refusalsShowVersion ? history : WithVersions(history)))
                continue;
            broken = history;
            return LinearizabilityResult.Broken;
        }
        return LinearizabilityResult.Linearizable;
    }

    /// <summary>
    /// Gives each refused write the lowest version that it can have met: the highest one returned before its call, or the next one if that
    /// was its expected version. An order that explains a higher version also explains the lowest.
    /// </summary>
    public static List<Operation> WithVersions(List<Operation> history)
    {
        var shown = new List<Operation>(history);
        shown.Sort(static (a, b) => a.Called.CompareTo(b.Called));
        var ended = new PriorityQueue<long, long>(); // versions, ordered by the time at which they were returned
        long min = 0;
        for (int i = 0; i < shown.Count; i++)
        {
            var o = shown[i];
            if (o.Unknown)
                continue;
            while (ended.TryPeek(out long version, out long returned) && returned < o.Called)
            {
                min = Math.Max(min, version);
                ended.Dequeue();
            }
            if (o is { Kind: VersionedModel.Write, Output: 0 })
                shown[i] = o = new Operation
                {
                    Client = o.Client,
                    Key = o.Key,
                    Kind = o.Kind,
                    Input = o.Input,
                    Input2 = o.Input2,
                    Called = o.Called,
                    Returned = o.Returned,
                    Output2 = min == o.Input2 ? min + 1 : min,
                };
            ended.Enqueue(o.Output2, o.Returned);
        }
        return shown;
    }

    /// <summary>Checks the history of one key. The operations may be in any order.</summary>
    public static bool IsLinearizable(List<Operation> history) => IsLinearizable(history, new VersionedRegister());

    /// <summary>Checks the increments and reads of one counter.</summary>
    public static bool IsLinearizableCounter(List<Operation> history) => IsLinearizable(history, new VersionedRegister(valued: false));

    private static bool IsLinearizable(List<Operation> history, VersionedRegister register)
    {
        foreach (var operation in history)
            register.Add(VersionedOperation.Of(operation));
        return register.Check() is null;
    }
}
