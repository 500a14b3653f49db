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
        QuorateMember[] empty = [cluster.Start(OptionsOf(5)), cluster.Start(OptionsOf(6))];
        var (contents, clusterId) = new ClusterRestore(OptionsOf(4)).Run(backup);
        Assert.NotEqual(contents.Header.ClusterId, clusterId);
        var first = cluster.Start(OptionsOf(4));
        await cluster.WaitUntilAsync(async () =>
            await first.StatusAsync() is { Serving: true, ClusterMayFail: 1, SafeToStop: true } status
            && status.Groups.All(static g => g is { Moving: 0, Trouble: "" })
        );
        await first.StopAsync();
        await using var client = await cluster.ConnectAsync(empty[0]);
        await SampleData.CheckAsync(client, empty[0].ZooKeeper);

        // Like every cluster of the test kit, it needs the long election timeout, or its leaders step down on a busy machine.
        QuorateOptions OptionsOf(int id)
        {
            var options = cluster.Options($"{id}", id, list);
            (options.MinSessionTimeout, options.MaxSessionTimeout) = (4_000, 4_000);
            options.ElectionTimeoutMs = EmbeddedCluster.ElectionTimeoutMs;
            return options;
        }
    }
}
