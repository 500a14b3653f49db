using Quorate.Backups;
using static Quorate.Cli.Tests.Restore.Restores;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Tests that two restores of one backup issue no value twice.</summary>
[Trait("Tier", "Slow")]
public sealed class RepeatedRestoreTests
{
    [Fact, Trait("Tier", "Full")]
    public async Task A_second_restore_continues_above_the_first()
    {
        await using var cluster = SampleData.CreateCluster();
        async Task<List<long>> IssueAsync(string data, long above)
        {
            RestoreSample(new ClusterRestore(cluster.Options(data)) { Above = above });
            await using var member = cluster.Start(cluster.Options(data));
            await using var client = await cluster.ConnectAsync(member);
            await client.Groups.CreateAsync("later", new QuorateGroupOptions { Partitions = 1 });
            List<long> issued = [SampleData.CreateZnode(member.ZooKeeper).Zxid];
            foreach (var group in SampleData.GroupsOf(client).Append(client.GetGroup("later")))
            {
                await using var grant = await group.GetLock("held").AcquireAsync();
                long version = await group.GetMap<int, string>("map").SetAsync(0, "new");
                issued.AddRange(grant.Fence.Token, version, await group.GetIdGenerator("ids").NextAsync());
            }
            return issued;
        }
        var first = await IssueAsync("first", 0);
        Assert.All(first, static value => Assert.True(value >= 1L << 49));
        Assert.True((await IssueAsync("second", first.Max())).Min() > first.Max());
    }
}
