using System.Diagnostics;

namespace Quorate.Client.Tests.Data;

/// <summary>Tests views that are fenced by a grant against a real member (primitives.md §4).</summary>
public class FenceTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Fact]
    public async Task An_earlier_holder_is_refused_as_soon_as_the_next_holder_has_used_its_fence()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        var first = await one.GetLock("report").AcquireAsync();
        // A fence that arrived in a message: this process cannot know when the grant ends.
        var late = one.GetMap<string, int>("reports").FencedBy(new Fence("lock/report", first.Fence.Token));
        await late.SetAsync("a", 1);
        await first.DisposeAsync();
        await using var second = await two.GetLock("report").AcquireAsync();
        await late.SetAsync("a", 2); // the next holder has not used its fence yet
        var next = two.GetMap<string, int>("reports").FencedBy(second);
        Assert.Equal(2, await next.GetValueOrDefaultAsync("a"));

        var refused = await Assert.ThrowsAsync<QuorateLostException>(() => late.SetAsync("a", 3));
        Assert.Contains(
            "Cannot use the Map \"reports\": it is fenced by a grant of the Lock \"report\"",
            refused.Message,
            StringComparison.Ordinal
        );
        await Assert.ThrowsAsync<QuorateLostException>(() => late.GetAsync("a"));
        await Assert.ThrowsAsync<QuorateLostException>(() => late.CountAsync());
        await Assert.ThrowsAsync<QuorateLostException>(() => late.RegisterAsync("b", 1));
        await Assert.ThrowsAsync<QuorateLostException>(async () => await late.ReadAllAsync().ToListAsync());
        await Assert.ThrowsAsync<QuorateLostException>(() => late.DeleteAsync());
        // The fence applies to the whole group, including primitives that no holder has used.
        var counter = one.GetCounter("reports").FencedBy(new Fence("lock/report", first.Fence.Token));
        await Assert.ThrowsAsync<QuorateLostException>(() => counter.IncrementAsync());
        Assert.Equal(2, await next.GetValueOrDefaultAsync("a"));
        Assert.Equal(3, (await next.UpdateAsync("a", old => old!.Value + 1)).Value);
    }

    [Fact]
    public async Task An_empty_range_records_and_checks_the_fence_and_a_caught_refusal_stops_its_transaction()
    {
        await using var client = member.Connect();
        var map = client.GetMap<string, int>("empty");
        var first = await client.GetLock("empty").AcquireAsync();
        var late = map.FencedBy(new Fence(first.Fence.Name, first.Fence.Token));
        await late.SetAsync("k", 1);
        await first.DisposeAsync();
        await using var second = await client.GetLock("empty").AcquireAsync();
        var nothing = map.FencedBy(second).From("k").Until("k");
        Assert.Equal(0, await nothing.CountAsync());

        await Assert.ThrowsAsync<QuorateLostException>(() => late.SetAsync("k", 2));
        await Assert.ThrowsAsync<QuorateLostException>(async () => await late.From("k").Until("a").ReadAllAsync().ToListAsync());
        await Assert.ThrowsAsync<QuorateLostException>(() => late.Until("").DeleteAsync());
        await Assert.ThrowsAsync<QuorateLostException>(() =>
            client.TransactAsync(
                async (transaction, token) =>
                {
                    await Assert.ThrowsAsync<QuorateLostException>(() => transaction.GetAsync(late, "k", token));
                    transaction.Set(map, "k", 3);
                    return true;
                }
            )
        );
        await nothing.DeleteAsync();
        await map.Until("").DeleteAsync();
        Assert.Empty(await nothing.ReadAllAsync().ToListAsync());
        Assert.Equal(1, await map.GetValueOrDefaultAsync("k"));
    }

    [Fact]
    public async Task A_released_grant_refuses_calls_without_contacting_a_member()
    {
        await using var client = member.Connect();
        var grant = await client.GetLock("mine").AcquireAsync();
        var counter = client.GetCounter("mine").FencedBy(grant);
        Assert.Equal(1, await counter.IncrementAsync());
        await grant.DisposeAsync();
        await Assert.ThrowsAsync<QuorateLostException>(() => counter.IncrementAsync());
        Assert.Equal(1, await client.GetCounter("mine").GetAsync());
    }

    [Fact]
    public async Task The_position_of_a_log_has_the_fence_and_the_reads_of_its_view()
    {
        await using var client = member.Connect();
        var log = client.GetLog<int>("positioned");
        var first = await client.GetLock("positioned").AcquireAsync();
        var late = log.FencedBy(new Fence(first.Fence.Name, first.Fence.Token)).GetPosition("p");
        await first.DisposeAsync();
        await using var second = await client.GetLock("positioned").AcquireAsync();
        Assert.Equal(1, await log.FencedBy(second).GetPosition("p").IncrementAsync());
        await Assert.ThrowsAsync<QuorateLostException>(() => late.IncrementAsync());
        await Assert.ThrowsAsync<QuorateLostException>(() => log.FencedBy(first).GetPosition("p").IncrementAsync());
        Assert.Equal(1, await log.GetPosition("p").GetAsync());
        foreach (var reads in Enum.GetValues<ReadConsistency>())
            Assert.Equal(reads, Assert.IsType<ConnectedCounter>(log.WithReads(reads).GetPosition("p")).Rows.Reads);
    }

    [Fact]
    public async Task A_lock_and_an_election_with_the_same_name_are_independent()
    {
        await using var client = member.Connect();
        await using var locked = await client.GetLock("both").AcquireAsync();
        await using var leads = await client.GetElection("both").CampaignAsync();
        Assert.True(leads.Term > locked.Fence.Token);
        await client.GetVariable<int>("by leader").FencedBy(leads).SetAsync(1);
        await client.GetVariable<int>("by holder").FencedBy(locked).SetAsync(1);
    }

    [Fact]
    public async Task A_fence_is_sent_to_the_members_only_once()
    {
        int fenceRequests = 0;
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == QuorateClient.TelemetryName,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = span =>
                Interlocked.Add(
                    ref fenceRequests,
                    span.DisplayName == "map.fence" && span.GetTagItem("db.collection.name") is "sent once" ? 1 : 0
                ),
        };
        ActivitySource.AddActivityListener(listener);
        await using var client = member.Connect();
        await using var grant = await client.GetLock("sent once").AcquireAsync();
        var adding = Enumerable.Range(0, 50).Select(i => client.GetMap<int, int>("sent once").FencedBy(grant).SetAsync(i, i));
        await Task.WhenAll(adding);
        Assert.Equal(1, fenceRequests);
    }

    [Fact]
    public async Task An_invalid_fence_never_results_in_an_unfenced_write()
    {
        await using var client = member.Connect();
        var map = client.GetMap<int, int>("none");
        ExclusiveGrant? missing = null;
        Assert.Throws<ArgumentNullException>(() => map.FencedBy(missing!));
        Assert.Throws<ArgumentNullException>(() => map.FencedBy(default));
        Assert.ThrowsAny<ArgumentException>(() => map.FencedBy(new Fence("lock/x", 0)));
        Assert.ThrowsAny<ArgumentException>(() => map.FencedBy(new Fence("x", 1)));
        var future = map.FencedBy(new Fence("lock/x", long.MaxValue)); // it would fence out every real holder of that lock
        await Assert.ThrowsAsync<InvalidOperationException>(() => future.SetAsync(1, 1));
        var fenced = map.FencedBy(new Fence("lock/x", 1));
        fenced.FencedBy(new Fence("lock/x", 2));
        Assert.Throws<InvalidOperationException>(() => fenced.FencedBy(new Fence("lock/y", 2)));
    }
}
