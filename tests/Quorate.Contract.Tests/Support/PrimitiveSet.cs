namespace Quorate.Contract.Tests.Support;

/// <summary>One primitive of each kind that has gained operations since release 0.1.1.</summary>
internal sealed class PrimitiveSet(QuorateGroup group)
{
    public QuorateList<int> List { get; } = group.GetList<int>("p");
    public QuorateCounterMap<int> Counters { get; } = group.GetCounterMap<int>("p");
    public QuorateMap<int, int> Map { get; } = group.GetMap<int, int>("p");
    public QuorateSet<int> Set { get; } = group.GetSet<int>("p");
    public QuorateMultimap<int, int> Multimap { get; } = group.GetMultimap<int, int>("p");
    public QuorateVariable<int> Variable { get; } = group.GetVariable<int>("p");
    public QuorateCounter Counter { get; } = group.GetCounter("p");
    public QuorateElection Election { get; } = group.GetElection("p", "ada");
    public QuorateWorkQueue<int> Work { get; } = group.GetWorkQueue<int>("p");
    public QuorateQueue<int> Queue { get; } = group.GetQueue<int>("p", 10);

    /// <summary>Writes to the primitives whose new operations consist of requests that every release knows.</summary>
    public async Task FillCommonAsync()
    {
        await Map.SetManyAsync([new(1, 1), new(2, 2)]);
        Assert.Equal(3, (await Map.GetOrAddAsync(3, 3)).Value);
        Assert.True(await Set.AddAsync(1) && await Multimap.AddAsync(1, 1));
        Assert.True(await Variable.SetIfAbsentAsync(0) is not null && await Variable.CompareAndSetAsync(0, 1));
        Assert.True(await Counter.SetIfAbsentAsync(2) && await Counter.CompareAndSetAsync(2, 1));
        await Queue.EnqueueAsync(1);
        await Queue.EnqueueAsync(2);
    }

    /// <summary>Checks and removes what <see cref="FillCommonAsync"/> has written.</summary>
    public async Task ReadAndRemoveCommonAsync()
    {
        Assert.Equal([1, 2, 3, null], (await Map.GetManyAsync([1, 2, 3, 4])).Select(entry => entry?.Value));
        Assert.Equal(1, (await Map.GetOrAddAsync(1, 9)).Value);
        Assert.True(await Map.ContainsKeyAsync(1) && await Set.ContainsAsync(1));
        Assert.True(await Multimap.ContainsAsync(1, 1) && await Multimap.ContainsKeyAsync(1));
        Assert.Equal((1, 1, 1), (await Set.CountAsync(), await Multimap.CountAsync(), await Multimap.CountAsync(1)));
        Assert.Equal((1, 1), ((await Set.WatchAsync().FirstAsync()).Item, (await Multimap.WatchAsync(1).FirstAsync()).Value));
        Assert.Equal((1, 1), ((await Variable.GetAsync())!.Value, await Counter.GetAsync()));
        await Map.RemoveManyAsync([1, 2, 3]);
        Assert.True(await Set.RemoveAsync(1) && await Multimap.RemoveAsync(1, 1));
        Assert.Equal((1, 2), (await Queue.DequeueAsync(), await Queue.DequeueAsync()));
        Assert.Equal((0, 0), (await Map.CountAsync(), await Queue.CountAsync()));
    }
}
