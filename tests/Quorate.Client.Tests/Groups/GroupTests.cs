using Quorate.Wire;

namespace Quorate.Client.Tests.Groups;

/// <summary>Tests partition groups with a simulated root.</summary>
public class GroupTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Names_are_routed_to_their_partition_and_share_its_connection()
    {
        await using var cluster = new FakeGroups(member.Address);
        cluster.Put("shop", 7, 8);
        await using var client = cluster.Connect();
        Assert.Same(client, client.GetGroup("default"));
        var group = client.GetGroup("shop");
        Assert.Equal(("shop", 0), (group.Name, cluster.GroupQueries));
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => group.GetMap<int, int>($"spread-{i}").SetAsync(i, i)));
        Assert.Equal([7, 8], cluster.RequestedPartitions.Order());
        Assert.Equal(1, cluster.GroupQueries);
        for (int i = 0; i < 100; i++)
            Assert.Equal(i, await group.GetMap<int, int>($"spread-{i}").GetValueOrDefaultAsync(i));
    }

    [Fact]
    public async Task All_primitives_work_in_a_group_as_they_do_in_the_client()
    {
        await using var cluster = new FakeGroups(member.Address);
        cluster.Put("shop", 7, 8, 9);
        await using var client = cluster.Connect();
        var group = client.GetGroup("shop");
        await using var build = await group.GetLock("build").AcquireAsync();
        Assert.Null(await client.GetGroup("shop").GetLock("build").TryAcquireAsync(TimeSpan.Zero));
        Assert.Equal("lock@shop/build", build.Fence.Name);
        Assert.Equal(1, await group.GetCounter("sold").IncrementAsync());
        Assert.NotNull(await group.GetLock("build").GetHolderAsync());
        var map = group.GetMap<string, int>("followed");
        await using (await map.RegisterAsync("here", 1))
            await foreach (var all in map.FollowAsync())
                if (all.ContainsKey("here"))
                    break;
        var mails = group.GetWorkQueue<string>("mails");
        await mails.AddAsync("hello");
        await using (var item = await mails.TakeAsync())
        {
            Assert.Equal("hello", item.Value);
            await item.CompleteAsync();
        }
        await group.GetLog<string>("events").GetPosition("billing").AddAsync(5);
        Assert.Equal(5, await group.GetCounter("events/billing").GetAsync());
    }

    [Fact]
    public async Task All_spellings_of_a_group_are_one_group_with_one_fence_name()
    {
        await using var cluster = new FakeGroups(member.Address);
        cluster.Put("Shop", 7);
        await using var client = cluster.Connect();
        Assert.Same(client.GetGroup("SHOP"), client.GetGroup("shop"));
        await using var grant = await client.GetGroup("SHOP").GetLock("spelled").AcquireAsync();
        Assert.Equal("lock@Shop/spelled", grant.Fence.Name);
        var view = client.GetCounter("spelled").FencedBy(grant).FencedBy(new Fence("lock@shop/spelled", 1));
        Assert.Throws<InvalidOperationException>(() => view.FencedBy(new Fence("lock@shop/Spelled", 1)));
    }

    [Fact]
    public async Task A_transaction_accepts_only_primitives_of_its_own_client()
    {
        await using var cluster = new FakeGroups(member.Address);
        cluster.Put("shop", 7, 8, 9);
        await using var client = cluster.Connect();
        var group = client.GetGroup("shop");
        var bolts = group.GetCounter("trade:bolts");
        var orders = group.GetMap<int, string>("trade:orders");
        await group.TransactAsync(
            (transaction, _) =>
            {
                transaction.Add(bolts, -1);
                transaction.Set(orders, 1, "bolt");
                return Task.FromResult(true);
            }
        );
        Assert.Equal((-1, "bolt"), (await bolts.GetAsync(), await orders.GetValueOrDefaultAsync(1)));

        await using var other = cluster.Connect();
        await Assert.ThrowsAsync<ArgumentException>(() =>
            group.TransactAsync(
                (transaction, _) =>
                {
                    transaction.Add(other.GetCounter("trade:bolts"), -1);
                    return Task.FromResult(true);
                }
            )
        );
        Assert.Equal(-1, await bolts.GetAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_error_for_an_oversized_transaction_names_the_transaction(bool spansGroups)
    {
        await using var cluster = new FakeGroups(member.Address);
        cluster.Put("shop", 7);
        await using var client = cluster.Connect();
        var map = client.GetGroup("shop").GetMap<int, byte[]>("too-large");
        var large = await Assert.ThrowsAsync<ArgumentException>(() =>
            client.TransactAsync(
                (transaction, _) =>
                {
                    for (int i = 0; i < 10; i++)
                        transaction.Set(map, i, new byte[Limits.LargestRequestBytes / 9]);
                    if (spansGroups)
                        transaction.Add(client.GetCounter("too-large"), 1);
                    return Task.FromResult(true);
                }
            )
        );
        Assert.StartsWith("The transaction has ", large.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Calls_wait_for_a_restarting_partition_while_other_partitions_serve()
    {
        await using var cluster = new FakeGroups(member.Address);
        cluster.Put("cache", 7, 8);
        cluster.Lose(8);
        await using var client = cluster.Connect();
        var maps = Enumerable
            .Range(0, 100)
            .ToLookup(
                i => GroupRow.PartitionOf(GroupRow.SlotOf(System.Text.Encoding.UTF8.GetBytes($"page-{i}")), 2),
                i => client.GetGroup("cache").GetMap<int, int>($"page-{i}")
            );
        var waits = maps[1].First().SetAsync(1, 17);
        await maps[0].First().SetAsync(1, 18);
        int queries = cluster.GroupQueries;
        await Wait.UntilAsync(() => cluster.GroupQueries >= queries + 2);
        Assert.Equal((false, 7), (waits.IsCompleted, Assert.Single(cluster.RequestedPartitions)));
        cluster.Put("cache", 7, 9);
        await waits.WaitAsync(s_timeout);
        Assert.Equal([7, 9], cluster.RequestedPartitions);
    }

    [Fact]
    public async Task The_error_for_a_missing_group_explains_how_to_create_it()
    {
        await using var cluster = new FakeGroups(member.Address);
        cluster.Put("shop", 7);
        await using var client = cluster.Connect();
        var missing = await Assert.ThrowsAnyAsync<QuorateException>(() => client.GetGroup("shpo").GetCounter("a").IncrementAsync());
        Assert.Contains("does not exist. Create it with \"quorate groups create shpo\"", missing.Message, StringComparison.Ordinal);
        cluster.Put("shpo", 8);
        await client.GetGroup("shpo").GetCounter("made-later").IncrementAsync();
    }

    [Fact]
    public async Task Calls_wait_for_a_group_that_is_being_created_and_keep_their_order()
    {
        await using var cluster = new FakeGroups(member.Address);
        cluster.Put("young");
        await using var client = cluster.Connect();
        var value = client.GetGroup("young").GetVariable<int>("ordered");
        var writes = Enumerable.Range(1, 50).Select(i => value.SetAsync(i)).ToArray();
        using var cancellation = new CancellationTokenSource();
        var abandoned = client.GetGroup("young").GetLock("given-up").AcquireAsync(cancellation.Token);
        await Wait.UntilAsync(() => cluster.GroupQueries >= 2);
        Assert.All(writes, write => Assert.False(write.IsCompleted));
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned);
        cluster.Put("young", 7);
        await Task.WhenAll(writes).WaitAsync(s_timeout);
        Assert.Equal(50, (await value.GetAsync())!.Value);
        Assert.NotNull(await client.GetGroup("young").GetLock("given-up").TryAcquireAsync(TimeSpan.Zero));
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task A_call_without_a_cancellation_token_waits_at_most_one_session_timeout()
    {
        await using var cluster = new FakeGroups(member.Address);
        cluster.Put("young");
        await using var client = cluster.Connect(seconds: 1.5);
        var young = client.GetGroup("young").GetLock("a");
        var late = await Assert.ThrowsAsync<QuorateUnavailableException>(() => young.AcquireAsync());

        // On a busy machine, the root can miss a ping of such a short session. The error then correctly reports that as the cause.
        for (int again = 0; again < 10 && late.Message.StartsWith("No member answered", StringComparison.Ordinal); again++)
            late = await Assert.ThrowsAsync<QuorateUnavailableException>(() => young.AcquireAsync());
        Assert.Contains("\"young\" is still being created: a member is away", late.Message, StringComparison.Ordinal);
        cluster.IsSilent = true;
        var silent = client.GetGroup("other").GetCounter("a").IncrementAsync();
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => silent.WaitAsync(s_timeout));
    }

    [Fact]
    public async Task A_deleted_group_loses_its_grants_and_a_new_group_of_the_same_name_is_found()
    {
        await using var cluster = new FakeGroups(member.Address);
        cluster.Put("shop", 7, 8);
        await using var client = cluster.Connect();
        var group = client.GetGroup("shop");
        var grant = await group.GetLock("deleted").AcquireAsync();
        var lost = new TaskCompletionSource();
        await using var registration = grant.Lost.Register(lost.SetResult);
        var waiting = group.GetLock("deleted").AcquireAsync();
        cluster.Delete();
        await lost.Task.WaitAsync(s_timeout);
        Assert.Contains("was deleted", (await Assert.ThrowsAsync<QuorateException>(() => waiting)).Message, StringComparison.Ordinal);
        await grant.DisposeAsync();
        await Assert.ThrowsAnyAsync<QuorateException>(() => group.GetCounter("deleted").IncrementAsync());
        cluster.Put("shop", 10, 11, 12);
        await group.GetCounter("deleted").IncrementAsync();
        Assert.Contains(cluster.RequestedPartitions, p => p >= 10);
    }

    [Fact]
    public async Task A_member_without_the_partition_is_skipped()
    {
        await using var without = new FakeGroups(member.Address);
        await using var with = new FakeGroups(member.Address);
        foreach (var one in new[] { without, with })
            one.Put("shop", 7);
        without.Refuse(7, HandshakeResult.NotServing);
        await using var client = without.Connect(more: "," + with.Address);
        await client.GetGroup("shop").GetCounter("passed-over").IncrementAsync();
        Assert.Equal([7], with.RequestedPartitions);
    }

    [Fact]
    public async Task Disposing_the_client_releases_its_grants_in_every_group()
    {
        await using var cluster = new FakeGroups(member.Address);
        cluster.Put("shop", 7);
        var client = cluster.Connect();
        var grant = await client.GetGroup("shop").GetLock("disposed").AcquireAsync();
        await client.DisposeAsync();
        Assert.False(grant.IsHeld);
        await using var next = cluster.Connect();
        await using var free = await next.GetGroup("shop").GetLock("disposed").AcquireAsync().WaitAsync(s_timeout);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.GetGroup("shop").GetCounter("a").IncrementAsync());
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.GetGroup("never used").GetCounter("a").IncrementAsync());
    }
}
