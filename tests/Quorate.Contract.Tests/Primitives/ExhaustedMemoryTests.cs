namespace Quorate.Contract.Tests.Primitives;

/// <summary>docs/run/memory.md: the .NET client handles the limits on unconfirmed responses by sending its requests again.</summary>
public sealed class ExhaustedMemoryTests
{
    [Fact]
    public async Task Concurrent_conditions_deletes_and_releases_each_take_effect_once()
    {
        using var cluster = ContractCluster.Start(1, "memoryBudget=1MiB");
        await using var client = cluster.Connect();
        var map = client.GetMap<int, string>("m");
        await Task.WhenAll(Enumerable.Range(1, 100).Select(key => map.SetAsync(key, "x")));
        await map.SetAsync(0, new string('x', 500_000));
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => map.TryAddAsync(0, "y"))), version => Assert.Null(version));

        var grants = new List<ExclusiveGrant>();
        var full = await Assert.ThrowsAsync<QuorateUnavailableException>(async () =>
        {
            while (grants.Count < 1_000)
                grants.Add(await client.GetLock($"{grants.Count}".PadRight(500, 'l')).AcquireAsync());
        });
        Assert.Contains("and its reserve are used up", full.Message, StringComparison.Ordinal);

        Assert.All(await Task.WhenAll(Enumerable.Range(1, 100).Select(key => map.RemoveAsync(key))), removed => Assert.True(removed));
        await Task.WhenAll(grants.Select(grant => grant.DisposeAsync().AsTask()));
        await Wait.UntilAsync(async () => await client.GetLock("0".PadRight(500, 'l')).GetHolderAsync() is null);
        Assert.Equal(1, await map.CountAsync());
    }

    [Fact]
    public async Task A_full_budget_refuses_growth_of_every_collection_and_allows_reads_and_removals()
    {
        using var cluster = ContractCluster.Start(1, "memoryBudget=8MiB");
        await using var client = cluster.Connect();
        var p = new PrimitiveSet(client);
        await p.FillCommonAsync();
        await Task.WhenAll(p.List.AddAsync(1), p.Counters.SetAsync(1, 1), p.Work.AddRangeAsync([1, 2]), p.Work.DeadLetters.AddAsync(3));
        await using var item = await p.Work.TakeAsync();
        await Assert.ThrowsAsync<QuorateUnavailableException>(async () =>
        {
            for (int i = 0; i < 1_000; i++)
                await client.GetMap<int, byte[]>("ballast").SetAsync(i, new byte[100_000]);
        });

        Func<Task>[] growing =
        [
            () => p.List.AddAsync(2),
            () => p.List.InsertAsync(0, 2),
            () => p.List.SetAsync(0, 2),
            () => p.Counters.IncrementAsync(2),
            () => p.Counters.SetAsync(2, 2),
            () => p.Counters.SetIfAbsentAsync(2, 2),
            () => p.Counters.CompareAndSetAsync(1, 1, 2),
            () => p.Map.SetManyAsync([new(4, 4)]),
            () => p.Map.GetOrAddAsync(4, 4),
            () => p.Set.AddAsync(2),
            () => p.Multimap.AddAsync(1, 2),
            () => p.Variable.CompareAndSetAsync(1, 2),
            () => p.Counter.CompareAndSetAsync(1, 2),
            () => client.GetVariable<int>("new").SetIfAbsentAsync(1),
            () => client.GetCounter("new").SetIfAbsentAsync(1),
            () => p.Work.AddRangeAsync([4]),
            () => item.ReportErrorAsync("failed"),
            () => p.Queue.EnqueueAsync(3),
        ];
        await Assert.AllAsync(growing, async write =>
            Assert.Contains(
                "memory budget",
                (await Assert.ThrowsAsync<QuorateUnavailableException>(write)).Message,
                StringComparison.Ordinal
            )
        );

        await using var leadership = await p.Election.CampaignAsync();
        Assert.Single(await p.Election.GetCandidatesAsync());
        Assert.True(await p.Election.TransferLeadershipAsync("ada") && await p.Election.EvictAsync("ada"));
        await p.ReadAndRemoveCommonAsync();
        Assert.Equal((1, 1), (Assert.Single(await p.List.GetAllAsync()), (await p.Counters.ReadAllAsync().SingleAsync()).Value));
        await p.List.RemoveAtAsync(0);
        Assert.True(await p.Counters.RemoveAsync(1));
        long dead = (await p.Work.DeadLetters.ReadAllAsync().SingleAsync()).Id;
        Assert.True(await p.Work.RetryDeadLetterAsync(dead) && await p.Work.RemoveAsync(dead));
        await Assert.ThrowsAsync<QuorateUnavailableException>(growing[0]); // the budget was full throughout
    }
}
