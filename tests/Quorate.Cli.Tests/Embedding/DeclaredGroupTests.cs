namespace Quorate.Cli.Tests.Embedding;

[Trait("Tier", "Slow")]
public sealed class DeclaredGroupTests
{
    [Fact]
    public async Task Calls_wait_a_bounded_time_for_a_declared_group_and_readiness_does_not()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(3);
        var follower = cluster.Members.First(static member => member.Leader != member.Options.Id);
        await follower.DisposeAsync();
        follower.Options.Groups = "data=1,likes:gossip";
        var declaring = cluster.Start(follower.Options);
        await cluster.WaitUntilReadyAsync(declaring);
        await using var patient = QuorateClient.Create(declaring.ZooKeeper + ";sessionTimeout=40s");
        await using var hasty = QuorateClient.Create(declaring.ZooKeeper + ";sessionTimeout=2s");
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        var counting = patient.GetGroup("data").GetCounter("n").IncrementAsync();
        await using var gossiping = QuorateClient.Create(declaring.ZooKeeper + ";sessionTimeout=40s"); // it learns of no other member
        var liking = gossiping.GetGossip("likes").GetCounter("n").AddAsync(1);

        var late = await Assert.ThrowsAsync<QuorateUnavailableException>(() =>
            hasty.GetGroup("DATA").GetCounter("n").IncrementAsync(timeout.Token)
        );
        var missing = await Assert.ThrowsAnyAsync<QuorateException>(() => patient.GetGroup("typo").GetCounter("n").IncrementAsync());
        await cluster[declaring.Leader].TransferAsync((byte)declaring.Options.Id);

        Assert.Contains("declared in a member's settings", late.Message);
        Assert.Contains("does not exist", missing.Message);
        Assert.Equal(1, await counting);
        await liking;
    }
}
