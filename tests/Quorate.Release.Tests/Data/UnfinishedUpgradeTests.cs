namespace Quorate.Release.Tests.Data;

/// <summary>Upgrades two of three members of 0.1.1 and leaves the third down, so that the cluster keeps the old rules.</summary>
[Trait("Tier", "Slow")]
public class UnfinishedUpgradeTests
{
    [Fact]
    public async Task Newer_writes_ask_for_an_upgrade_and_the_session_continues()
    {
        var recorded = RecordedCluster.Read("0.1.1", "typed-groups-killed");
        await using var cluster = new EmbeddedCluster();
        var members = cluster.Unpack(Recorded.PathOf("0.1.1", "typed/typed-groups-killed.tar.xz"), recorded.Members, recorded.Arguments);
        await cluster.WaitUntilServingAsync(cluster.Start(members[0]), cluster.Start(members[1]));
        await using var client = cluster.Connect();
        var election = client.GetElection("new", "ada");
        var jobs = client.GetWorkQueue<int>("jobs");
        await using var leadership = await election.CampaignAsync();
        await using var item = await jobs.TakeAsync();

        Func<Task>[] newer =
        [
            () => client.GetList<int>("new").AddAsync(1),
            () => client.GetCounterMap<int>("new").IncrementAsync(1),
            () => election.TransferLeadershipAsync("ada"),
            () => election.EvictAsync("ada"),
            () => jobs.AddRangeAsync([2]),
            () => jobs.RemoveAsync(item.Id),
            () => jobs.RetryDeadLetterAsync(item.Id),
            () => item.ReportErrorAsync("failed"),
        ];
        await Assert.AllAsync(newer, async call =>
            Assert.Matches("[Uu]pgrad", (await Assert.ThrowsAsync<InvalidOperationException>(call)).Message)
        );

        await item.CompleteAsync();
        Assert.True(leadership.IsHeld);
    }
}
