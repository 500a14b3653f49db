namespace Quorate.Client.Tests.StateMachines;

[Trait("Tier", "Slow")]
public class GroupOutageTests
{
    [Fact]
    public async Task A_group_that_no_member_serves_is_not_taken_for_a_full_one()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync();
        var client = cluster.Connect(4, o => o.SessionTimeout = TimeSpan.FromSeconds(4));
        await client.Groups.CreateAsync("g", new QuorateGroupOptions { Partitions = 1, Storage = "memory" });
        var bank = await client.GetGroup("g").OpenStateMachineAsync<Bank>("bank");
        cluster.Isolate(4);
        var failure = await Assert.ThrowsAsync<QuorateUnavailableException>(() => bank.QueryAsync(b => b.Balances.Count));
        Assert.Equal((true, false), (failure.IsOutage, failure.IsFull));
    }
}
