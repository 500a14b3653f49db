namespace Quorate.Tests.Hosting;

/// <summary>Tests that every member accepts a membership change.</summary>
[Trait("Tier", "Slow")]
public sealed class ForwardedChangeTests
{
    [Theory, InlineData("raft"), InlineData("zab")]
    public async Task A_follower_forwards_changes_and_reports_the_leaders_answer(string protocol)
    {
        await using var cluster = await EmbeddedCluster.StartAsync(3, o => o.Protocol = protocol);
        int leader = cluster[1].Leader;
        var follower = cluster[leader % 3 + 1];

        await follower.AddAsync(4, $"127.0.0.1:{Ports.Free()}");

        Assert.Equal(4, (await cluster[leader].StatusAsync()).Members.Count);
        var refusal = await Assert.ThrowsAsync<QuorateException>(() => follower.SetVotersAsync([1, 2, 4]));
        Assert.StartsWith("member 4 ", refusal.Message);
        await follower.RemoveAsync(4);
        Assert.Equal(3, (await cluster[leader].StatusAsync()).Members.Count);
    }

    [Fact]
    public async Task A_change_waits_for_the_one_before_it()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(1, static o => o.Members = EmbeddedCluster.MemberList(1));

        await Task.WhenAll(Ports.Free(3).Select((port, i) => cluster[1].AddAsync((byte)(i + 2), $"127.0.0.1:{port}")));

        Assert.Equal(4, (await cluster[1].StatusAsync()).Members.Count);
    }

    [Fact]
    public async Task A_member_with_a_list_has_no_autopilot_to_pause()
    {
        await using var cluster = await EmbeddedCluster.StartAsync();

        var refusal = await Assert.ThrowsAsync<QuorateException>(() => cluster[1].PauseAutopilotAsync());

        Assert.Contains("without --join", refusal.Message);
    }
}
