using Kind = Quorate.QuoratePrimitiveKind;

namespace Quorate.Client.Tests.Data;

/// <summary>Tests the listing and the deletion of primitives (docs/run/managing.md).</summary>
public sealed class InventoryTests : IDisposable
{
    private readonly QuorateClient _client = QuorateInMemory.Start(static o => o.AddPrimitive("fill", new Fill()));

    public void Dispose() => _client.Dispose();

    [Theory, InlineData(null), InlineData(QuoratePartitionBy.Name), InlineData(QuoratePartitionBy.Key)]
    [Trait("Tier", "Slow")]
    public async Task Every_kind_of_data_is_counted_in_entries_and_can_be_deleted(QuoratePartitionBy? by)
    {
        if (by is { } mode)
            await _client.Groups.CreateAsync(
                "g",
                new QuorateGroupOptions
                {
                    Partitions = 4,
                    Storage = "memory",
                    PartitionBy = mode,
                }
            );
        var group = _client.GetGroup(by is null ? "default" : "G");
        await Task.WhenAll(
            Enumerable
                .Range(0, 100)
                .SelectMany(i =>
                    new[]
                    {
                        group.GetMap<int, int>("x").SetAsync(i, i),
                        group.GetVariable<int>("x").SetAsync(i),
                        group.GetCounter("x").AddAsync(1),
                        group.GetSet<int>("x").AddAsync(i),
                        group.GetMultimap<int, int>("x").AddAsync(i / 2, i),
                        group.GetList<int>("x").AddAsync(i),
                        group.GetTree<int>("x").SetAsync($"/a/{i}", i),
                        group.GetCountdown("x", 500).SignalAsync(),
                        group.GetWorkQueue<int>("x").AddAsync(i),
                        group.GetWorkQueue<int>("x").DeadLetters.AddAsync(i),
                        group.GetQueue<int>("x", 100).EnqueueAsync(i),
                        group.GetTopic<int>("x").PublishAsync(i),
                        group.GetLog<int>("x").AppendAsync(i),
                        group.GetCounterMap<int>("x").IncrementAsync(i),
                        group.GetCustom("fill", "x").AskAsync<int, int>(i),
                    }
                )
        );
        Assert.Equal(
            "Map 100, Variable 1, Counter 1, Set 100, Multimap 100, Tree 100, Countdown 1, WorkQueue 100, Queue 100, Topic 1, "
                + "Log 100, Custom 6000, CounterMap 100, List 100",
            await DescribeAsync(group.ListPrimitivesAsync())
        );
        await foreach (var one in group.ListPrimitivesAsync())
        {
            Assert.True(await group.DeletePrimitiveAsync(one.Kind, one.Name));
            Assert.False(await group.DeletePrimitiveAsync(one.Kind, one.Name));
        }
        Assert.Equal("Log 0", await DescribeAsync(group.ListPrimitivesAsync()));
        Assert.Equal(101, await group.GetLog<int>("x").AppendAsync(0));
    }

    [Fact]
    public async Task Pages_of_the_longest_names_are_merged_in_order_and_summed()
    {
        await _client.Groups.CreateAsync(
            "g",
            new QuorateGroupOptions
            {
                Partitions = 2,
                Storage = "memory",
                PartitionBy = QuoratePartitionBy.Key,
            }
        );
        var group = _client.GetGroup("g");
        string[] names = [.. Enumerable.Range(0, 1_000).Select(static i => $"{i:D3}".PadRight(512, 'n'))];
        await Task.WhenAll(
            names.SelectMany(
                (name, i) => Enumerable.Range(i, 2).Select(key => group.GetMap<string, byte[]>(name).SetAsync($"{key:D4}", new byte[10]))
            )
        );
        Assert.Equal(
            names.Select(static name => new PrimitiveInfo(Kind.Map, name, 2, 2 * (514 + 4 + 10))),
            await group.ListPrimitivesAsync().ToListAsync()
        );
        Assert.Equal(100, await group.ListPrimitivesAsync("7", Kind.Map).CountAsync());
        Assert.Equal("", await DescribeAsync(group.ListPrimitivesAsync("7", Kind.Set)));
        Assert.Equal("Map 2", await DescribeAsync(group.ListPrimitivesAsync(names[5])));
        await Assert.ThrowsAsync<ArgumentException>(() => DescribeAsync(group.ListPrimitivesAsync(names[5] + "n")));
        await Assert.ThrowsAsync<NoGroupException>(() => DescribeAsync(_client.GetGroup("missing").ListPrimitivesAsync()));
    }

    [Theory, InlineData("multi-paxos"), InlineData("primary-backup"), Trait("Tier", "Full")]
    public Task A_group_of_another_protocol_is_listed(string protocol) =>
        A_group_is_listed_through_members_that_lack_some_of_its_replicas(protocol);

    [Theory, InlineData("zab"), Trait("Tier", "Slow")]
    public async Task A_group_is_listed_through_members_that_lack_some_of_its_replicas(string protocol)
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync(4);
        await using var client = cluster.ConnectWithLongSession();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await client.Groups.CreateAsync(
            "g",
            new QuorateGroupOptions
            {
                Partitions = 4,
                Replicas = 3,
                Storage = "memory",
                Protocol = protocol,
            },
            timeout.Token
        );
        await Task.WhenAll(Enumerable.Range(0, 20).Select(i => client.GetGroup("g").GetCounter($"c{i}").AddAsync(1, timeout.Token)));
        Assert.True(await client.GetGroup("g").DeletePrimitiveAsync(Kind.Counter, "c1", timeout.Token));
        await using var fresh = cluster.ConnectWithLongSession();
        Assert.Equal(19, await fresh.GetGroup("g").ListPrimitivesAsync().CountAsync(timeout.Token));
    }

    [Fact]
    public async Task A_gossip_group_is_listed_and_deleted()
    {
        await _client.Groups.CreateAsync("g", new QuorateGroupOptions { Protocol = "gossip" });
        var gossip = _client.GetGossip("g");
        await Task.WhenAll(Enumerable.Range(0, 1_024).Select(i => gossip.GetMap<int, int>("x").PutAsync(i, i)));
        await Task.WhenAll(
            gossip.GetRegister<int>("x").PutAsync(1),
            gossip.GetCounter("x").AddAsync(5),
            gossip.GetSet<int>("x").AddAsync(1),
            gossip.GetFlag("x").RaiseAsync()
        );
        Assert.Equal("Map 1024, Register 1, Counter 1, Set 1, Flag 1", await DescribeAsync(gossip.ListPrimitivesAsync()));
        Assert.Equal("Flag 1", await DescribeAsync(_client.GetGroup("g").ListPrimitivesAsync(kind: Kind.Flag)));
        Assert.False(await gossip.DeletePrimitiveAsync(Kind.Variable, "x"));
        await foreach (var one in gossip.ListPrimitivesAsync())
            Assert.True(await _client.GetGroup("g").DeletePrimitiveAsync(one.Kind, "x"));
        Assert.Equal("", await DescribeAsync(gossip.ListPrimitivesAsync()));
        Assert.Equal(1, await gossip.GetCounter("x").AddAsync(1));
    }

    [Fact]
    public async Task Primitives_that_are_in_use_and_id_generators_are_not_deleted()
    {
        var arrival = _client.GetBarrier("x", 2).SignalAndWaitAsync();
        await using var grant = await _client.GetLock("x").AcquireAsync();
        await using var reader = await _client.GetReaderWriterLock("x").AcquireReadLockAsync();
        await using var permit = await _client.GetSemaphore("x", 2).AcquireAsync();
        await using var leader = await _client.GetElection("x", "ada").CampaignAsync();
        await _client.GetIdGenerator("x").NextAsync();
        await foreach (var one in _client.ListPrimitivesAsync())
            await Assert.ThrowsAsync<PrimitiveInUseException>(() => _client.DeletePrimitiveAsync(one.Kind, "x"));
        Assert.Equal(
            "Lock 1, ReaderWriterLock 1, Semaphore 1, Election 1, IdGenerator 1, Barrier 1",
            await DescribeAsync(_client.ListPrimitivesAsync())
        );
        Assert.True((await _client.ListLockRequestsAsync(Kind.ReaderWriterLock, "x").SingleAsync()).IsShared);
        Assert.Equal("ada", (await _client.ListLockRequestsAsync(Kind.Election, "x").SingleAsync()).Name);
        Assert.False(await _client.DeletePrimitiveAsync(Kind.Lock, "free"));
        Assert.Equal(await _client.GetBarrier("x", 2).SignalAndWaitAsync(), await arrival);
    }

    [Theory, InlineData(1_000, 4), InlineData(1_001, 4), InlineData(300, 1_024)]
    public async Task Waiters_follow_the_holder_in_order_across_pages(int count, int nameBytes)
    {
        using var leaving = new CancellationTokenSource();
        string[] names = [.. Enumerable.Range(0, count).Select(i => $"{i}".PadLeft(nameBytes))];
        var campaigns = Array.ConvertAll(names, name => _client.GetElection("e", name).CampaignAsync(leaving.Token));
        await using var leader = await campaigns[0];
        await _client.GetCounter("after the campaigns").AddAsync(1);
        var requests = await _client.ListLockRequestsAsync(Kind.Election, "e").ToListAsync();
        Assert.Equal(names, requests.Select(static request => request.Name));
        Assert.Equal(leader.Fence.Token, Assert.Single(requests, static request => request.IsHeld).Token);
        Assert.NotNull(requests.Select(static request => request.SessionId).Distinct().Single());
        await leaving.CancelAsync();
    }

    [Fact]
    public async Task A_deletion_notifies_watchers_and_keeps_fence_marks()
    {
        var map = _client.GetMap<int, int>("m");
        Fence stale;
        await using (var first = await _client.GetLock("l").AcquireAsync())
            stale = new Fence(first.Fence.Name, first.Fence.Token);
        await using (var second = await _client.GetLock("l").AcquireAsync())
            await map.FencedBy(second.Fence).SetAsync(1, 1);
        await using var changes = map.WatchAsync().GetAsyncEnumerator();
        Assert.True(await changes.MoveNextAsync());
        await _client.DeletePrimitiveAsync(Kind.Map, "m");
        await _client.DeletePrimitiveAsync(Kind.Lock, "l");
        Assert.True(await changes.MoveNextAsync());
        Assert.Null(changes.Current.Entry);
        await Assert.ThrowsAsync<QuorateLostException>(() => map.FencedBy(stale).SetAsync(1, 1));
    }

    [Fact]
    public async Task All_dead_letters_are_retried_except_a_taken_one()
    {
        var queue = _client.GetWorkQueue<int>("q");
        await Task.WhenAll(Enumerable.Range(0, 1_100).Select(i => queue.DeadLetters.AddAsync(i)));
        await using var taken = await queue.DeadLetters.TakeAsync();
        Assert.Equal(1_099, await queue.RetryAllDeadLettersAsync());
        Assert.Equal((1_099, 1), (await queue.CountAsync(), await queue.DeadLetters.CountAsync()));
    }

    private static async Task<string> DescribeAsync(IAsyncEnumerable<PrimitiveInfo> primitives) =>
        string.Join(", ", (await primitives.ToListAsync()).Select(static one => $"{one.Kind} {one.Count}"));

    private sealed class Fill : CustomPrimitive<int, int>
    {
        public override int Answer(int request, CustomRows rows)
        {
            for (int i = 0; i < 60; i++)
                rows.Set($"{request}/{i}", i);
            return request;
        }
    }
}
