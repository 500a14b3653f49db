namespace Quorate.Contract.Tests.Operations;

/// <summary>
/// docs/run/operations.md, "Rolling restart" and "Lost machines", with every kind of group at once and under load. The same procedures with
/// more data are in Quorate.Interop.Tests (MaintenanceTests, GossipRestartTests).
/// </summary>
public sealed class MaintenanceTests
{
    private const string Gossip = "presence",
        Restart = "rolling restart";

    /// <summary>Each protocol and each storage level once, and in ./test --full every combination.</summary>
    private static readonly (string Name, QuorateGroupOptions Options)[] s_groups =
    [
        .. from protocol in new[] { "raft", "multi-paxos", "zab", "primary-backup" }
        from storage in new[] { "disk", "mapped", "memory" }
        where Amounts.Full || $"{protocol}.{storage}" is "raft.disk" or "multi-paxos.mapped" or "zab.memory" or "primary-backup.disk"
        select (
            $"{protocol}.{storage}",
            new QuorateGroupOptions
            {
                Protocol = protocol,
                Storage = storage,
                Partitions = 1,
            }
        ),
    ];

    /// <summary>Gets the procedures. Below ./test --full, only Quorate.Interop.Tests replaces disks, with a group of one kind.</summary>
    public static TheoryData<string> Names => Amounts.Full ? [Restart, "replace disks"] : [Restart];

    [Theory, MemberData(nameof(Names))]
    public Task One_member_at_a_time_loses_no_write_and_no_lock_in_any_kind_of_group(string procedure) =>
        UnderLoadAsync(procedure == Restart ? RestartAsync : ReplaceDisksAsync);

    private static async Task RestartAsync(ProcessCluster cluster)
    {
        var leader = cluster.Leader(60);
        foreach (var member in cluster.Members.OrderBy(member => member == leader))
        {
            await member.UntilAsync("/health/safe-to-stop", response => response.Code == 200);
            member.Terminate();
            member.Start();
            await member.UntilAsync("/health/ready", response => response.Code == 200);
        }
    }

    private static async Task ReplaceDisksAsync(ProcessCluster cluster)
    {
        foreach (var member in cluster.Members)
        {
            var witness = cluster[member.Id % 3];
            member.Kill();
            await witness.UntilStatusAsync(status => !status.GetProperty("members")[member.Id - 1].GetProperty("linked").GetBoolean());
            Directory.Delete(member.Data, recursive: true);
            member.Start();
            await witness.UntilLevelAsync("ok");
        }
    }

    private static async Task UnderLoadAsync(Func<ProcessCluster, Task> procedure)
    {
        using var cluster = Procedures.StartCluster(3);
        await using var client = cluster.Connect();
        await client.Groups.CreateAsync(Gossip, new QuorateGroupOptions { Protocol = "gossip" });
        await Task.WhenAll(s_groups.Select(group => client.Groups.CreateAsync(group.Name, group.Options)));
        QuorateGroup[] groups = [client, .. s_groups.Select(group => client.GetGroup(group.Name))];
        await Task.WhenAll(groups.Select(group => group.FillAsync()));
        var grants = await Task.WhenAll(groups.Select(group => group.GetLock("night").AcquireAsync()));
        await client.GetGossip(Gossip).GetMap<string, string>("rooms").PutAsync("kitchen", "Ada");
        await Task.WhenAll(cluster.Members.Select(UntilItHasTheGossipAsync));
        await cluster.UntilOkAsync();

        var done = Task.Run(() => procedure(cluster));
        await Task.WhenAll([done, .. groups.Select(group => CountAsync(group, done))]);

        await Task.WhenAll(groups.Select(group => group.AssertFilledAsync()));
        foreach (var (group, grant) in groups.Zip(grants))
            Assert.Equal((true, grant.Fence.Token), (grant.IsHeld, (await group.GetLock("night").GetHolderAsync())?.Token));
        await Task.WhenAll(cluster.Members.Select(UntilItHasTheGossipAsync));
        await cluster.UntilOkAsync();
    }

    /// <summary>Each increment returns the previous value plus one, so a lost or repeated write shows at once.</summary>
    private static async Task CountAsync(QuorateGroup group, Task until)
    {
        for (long count = 1; !until.IsCompleted; count++)
        {
            Assert.Equal((group.Name, count), (group.Name, await group.GetCounter("count").IncrementAsync()));
            await Task.Delay(50);
        }
    }

    private static async Task UntilItHasTheGossipAsync(ClusterMember member)
    {
        await using var client = QuorateClient.Create(member.Address);
        var rooms = client.GetGossip(Gossip).GetMap<string, string>("rooms");
        await Wait.UntilAsync(async () => (await rooms.SeeAsync("kitchen"))?.Newest == "Ada");
    }
}
