using Quorate.Backups;
using Quorate.Shell;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Tests that a restored member grows into a cluster.</summary>
[Trait("Tier", "Slow")]
public sealed class RestoredClusterTests
{
    [Fact]
    public async Task A_backup_becomes_a_cluster_of_other_members_that_survives_the_loss_of_the_first()
    {
        await using var cluster = SampleData.CreateCluster();
        using var backup = new MemoryStream();
        var old = cluster.Start(cluster.Options("old"));
        await using (var writer = await cluster.ConnectAsync(old))
            await SampleData.WriteAndBackUpAsync(writer, old.ZooKeeper, backup);
        await old.StopAsync();
        backup.Position = 0;
        string list = EmbeddedCluster.MemberList(4, 5, 6);
        QuorateMember[] empty = [cluster.Start(cluster.Options("5", 5, list)), cluster.Start(cluster.Options("6", 6, list))];
        var (contents, clusterId) = new ClusterRestore(cluster.Options("4", 4, list)).Run(backup);
        Assert.NotEqual(contents.Header.ClusterId, clusterId);
        var first = cluster.Start(cluster.Options("4", 4, list));
        await cluster.WaitUntilAsync(async () =>
            await first.StatusAsync() is { Serving: true, ClusterMayFail: 1, SafeToStop: true } status
            && status.Groups.All(static g => g is { Moving: 0, Trouble: "" })
        );
        await first.StopAsync();
        await using var client = await cluster.ConnectAsync(empty[0]);
        await SampleData.CheckAsync(client, empty[0].ZooKeeper);
    }
}
