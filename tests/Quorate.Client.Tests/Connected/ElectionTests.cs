namespace Quorate.Client.Tests.Connected;

/// <summary>Lists, promotes and evicts candidates on a real member.</summary>
public sealed class ElectionTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task The_successor_is_elected_only_after_the_notified_leader_has_resigned()
    {
        await using var client = member.Connect(seconds: 20);
        var election = client.GetElection("transfer", "a");
        var first = await election.CampaignAsync();
        var (second, third) = (client.GetElection("transfer", "b").CampaignAsync(), client.GetElection("transfer", "c").CampaignAsync());
        Assert.False(await election.TransferLeadershipAsync("d"));
        Assert.True(await election.TransferLeadershipAsync("a"));
        Assert.Equal([new("a", true), new("b", false), new("c", false)], await election.GetCandidatesAsync());
        Assert.True(first.IsHeld);

        Assert.True(await election.TransferLeadershipAsync("c"));
        await LostAsync(first);
        Assert.False(await election.TransferLeadershipAsync("a"));
        Assert.Equal([new("a", true), new("c", false), new("b", false)], await election.GetCandidatesAsync());
        Assert.Equal(first.Term, (await election.GetLeaderAsync())!.Token);
        await first.DisposeAsync();

        var promoted = await third.WaitAsync(s_timeout);
        Assert.True(promoted.Term > first.Term);
        var counter = client.GetCounter("transfer");
        await counter.FencedBy(promoted).IncrementAsync();
        await Assert.ThrowsAsync<QuorateLostException>(() => counter.FencedBy(new Fence(first.Fence.Name, first.Term)).IncrementAsync());
        await promoted.DisposeAsync();
        await using var last = await second.WaitAsync(s_timeout);
        Assert.True(last.Term > promoted.Term);
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task A_leader_that_is_cut_off_has_lost_before_its_successor_is_elected()
    {
        await using var proxy = new Relay(member.Address);
        await using var remote = QuorateClient.Create($"{proxy.Address};sessionTimeout=2s");
        await using var client = member.Connect();
        await using var first = await remote.GetElection("cut", "a").CampaignAsync();
        proxy.IsOpen = false;
        proxy.Cut();
        var election = client.GetElection("cut", "b");
        var second = election.CampaignAsync();
        Assert.True(await election.TransferLeadershipAsync("b"));
        await using var next = await second.WaitAsync(s_timeout);
        Assert.False(first.IsHeld);
        await LostAsync(first);
    }

    [Fact]
    public async Task Evicted_candidates_campaign_again_after_all_others()
    {
        await using var client = member.Connect(seconds: 20);
        var election = client.GetElection("evict", "a");
        var leading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = election.RunAsync((_, token) => leading.TrySetResult() ? Task.Delay(Timeout.Infinite, token) : Task.CompletedTask);
        await leading.Task.WaitAsync(s_timeout);
        var (second, third) = (client.GetElection("evict", "b").CampaignAsync(), client.GetElection("evict", "c").CampaignAsync());
        Assert.False(await election.EvictAsync("d"));
        Assert.True(await election.EvictAsync("b"));
        await WaitForCandidatesAsync(election, "a", "c", "b");
        Assert.True(await election.EvictAsync("a"));
        await WaitForCandidatesAsync(election, "c", "b", "a");
        await (await third).DisposeAsync();
        await (await second.WaitAsync(s_timeout)).DisposeAsync();
        await running.WaitAsync(s_timeout);
        Assert.Empty(await election.GetCandidatesAsync());
    }

    [Fact]
    public async Task Up_to_one_mebibyte_of_candidates_is_listed()
    {
        await using var client = member.Connect();
        var election = client.GetElection("crowd", new string('x', 1_024));
        using var withdrawing = new CancellationTokenSource();
        await using var leader = await election.CampaignAsync();
        var waiting = Enumerable.Range(0, 1_018).Select(_ => election.CampaignAsync(withdrawing.Token)).ToList();
        await client.GetCounter("crowd").IncrementAsync(); // follows the campaigns in the log
        Assert.Equal(1_019, (await election.GetCandidatesAsync()).Count);
        waiting.Add(election.CampaignAsync(withdrawing.Token));
        await client.GetCounter("crowd").IncrementAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(() => election.GetCandidatesAsync());
        await withdrawing.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting));
    }

    private static async Task LostAsync(Leadership leadership)
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.Delay(s_timeout, leadership.Lost));
        Assert.False(leadership.IsHeld);
    }

    private static Task WaitForCandidatesAsync(QuorateElection election, params string[] names) =>
        Wait.UntilAsync(async () => (await election.GetCandidatesAsync()).Select(candidate => candidate.Name).SequenceEqual(names));
}
