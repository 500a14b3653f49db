namespace Quorate.Tests.Hosting;

[Trait("Tier", "Slow")]
public sealed class DeclaredGroupTests
{
    [Fact]
    public async Task Calls_wait_a_bounded_time_for_a_declared_group_and_readiness_does_not()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(3);
        await cluster.Connect().GetCounter("n").IncrementAsync(); // the first use of a client needs all members
        var options = cluster.Members.Select(static member => member.Options).ToArray();
        await Task.WhenAll(cluster.Members.Select(static member => member.DisposeAsync().AsTask()));
        Array.ForEach(options, static o => o.Groups = "data=1,likes:gossip");
        var declaring = cluster.Start(options[0]);
        await cluster.WaitUntilReadyAsync(declaring, cluster.Start(options[1])); // the first group needs the third member too
        await using var patient = QuorateClient.Create(declaring.ZooKeeper + ";sessionTimeout=40s");
        await using var hasty = QuorateClient.Create(declaring.ZooKeeper + ";sessionTimeout=2s");
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        var counting = patient.GetGroup("data").GetCounter("n").IncrementAsync();
        var liking = patient.GetGossip("likes").GetCounter("n").AddAsync(1);

        var late = await Assert.ThrowsAsync<QuorateUnavailableException>(() =>
            hasty.GetGroup("DATA").GetCounter("n").IncrementAsync(timeout.Token)
        );
        var missing = await Assert.ThrowsAnyAsync<QuorateException>(() => patient.GetGroup("typo").GetCounter("n").IncrementAsync());
        cluster.Start(options[2]);

        Assert.Contains("declared in a member's settings", late.Message);
        Assert.Contains("does not exist", missing.Message);
        Assert.Equal(1, await counting);
        await liking;
    }
}
