using Quorate.Backups;

namespace Quorate.Cli.Tests.Instances;

/// <summary>Tests the backups of members that stop for good (joining.md §6.1, §6.2).</summary>
[Trait("Tier", "Slow")]
public sealed class FinalBackupTests
{
    [Theory, FullData(1), InlineData(3)]
    public async Task The_final_backup_has_every_acknowledged_write(int voters)
    {
        await using var apps = new Applications();
        void Configure(QuorateOptions o) => (o.Voters, o.MaxSessionTimeout, o.BackupDirectory) = (voters, 4_000, apps.BackupDirectory);
        var all = await Task.WhenAll(Enumerable.Range(0, voters).Select(_ => apps.StartAsync(Configure)));
        await using var client = await apps.Cluster.ConnectAsync(all[0].Member);
        await client.Groups.CreateAsync("orders", new QuorateGroupOptions { Partitions = 1 });
        string[] groups = ["default", "orders"];
        using var stopped = new CancellationTokenSource();
        var writing = Task.WhenAll(groups.Select(group => CountAsync(client.GetGroup(group), stopped.Token)));

        await Task.WhenAll(all.Select(static app => app.StopAsync()));

        await stopped.CancelAsync();
        Assert.All(await Task.WhenAll(all.Select(static app => app.Member.Ended)), Assert.Null);
        string line = apps.Cluster.Log.Messages().First(static line => line.Contains("wrote the final backup"));
        var restored = apps.Cluster.Options("restored");
        restored.MaxSessionTimeout = 4_000;
        TestedCommand.Run("restore", apps.Backups.Single(line.Contains), "--data", restored.Data, "--max-lease", "4").AssertSuccess();
        await using var reader = await apps.Cluster.ConnectAsync(apps.Cluster.Start(restored));
        foreach (var (group, acknowledged) in groups.Zip(await writing))
            Assert.InRange(await reader.GetGroup(group).GetCounter("sold").GetAsync(), Math.Max(1, acknowledged), acknowledged + 1);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_lost_partition_does_not_prevent_the_final_backup_of_the_others()
    {
        await using var apps = new Applications();
        var last = apps.Create(o => (o.BackupDirectory, o.LeaveTimeoutMs) = (apps.BackupDirectory, 3_000)).Member;
        await last.Ready.WaitAsync(Wait.Timeout); // without its host, which would set the exit code of this process
        var lost = await apps.StartAsync(static o => (o.Disposable, o.Labels) = (false, "use=scratch"));
        string[] placement = ["--partitions", "1", "--replicas", "1", "--label", "use=scratch"];
        TestedCommand.Run(["groups", "create", "scratch", .. placement, "--servers", last.ZooKeeper]).AssertSuccess();
        await using var client = await apps.Cluster.ConnectAsync(last);
        var grant = await client.GetGroup("scratch").GetLock("night").AcquireAsync();
        await grant.DisposeAsync();
        await lost.StopAsync();
        await client.GetCounter("sold").IncrementAsync();

        await last.StopAsync();

        string line = Assert.Single(apps.Cluster.Log.Messages(), static line => line.Contains("wrote the final backup"));
        var restored = apps.Cluster.Options("restored");
        (restored.MaxSessionTimeout, restored.Labels) = (4_000, "use=scratch");
        string[] restore = ["restore", apps.Backups.Single(line.Contains), "--data", restored.Data];
        Assert.Contains("lacks partition 1 of group scratch", TestedCommand.Run(restore).Error);
        Assert.Contains("MISSING", TestedCommand.Run([.. restore, "--begin-empty"]).AssertSuccess());
        await using var reader = await apps.Cluster.ConnectAsync(apps.Cluster.Start(restored));
        Assert.Equal(1, await reader.GetCounter("sold").GetAsync());
        await using var next = await reader.GetGroup("scratch").GetLock("night").AcquireAsync();
        Assert.InRange(next.Fence.Token, grant.Fence.Token + 1, long.MaxValue);
    }

    [Fact]
    public async Task A_backup_is_written_before_a_slow_application_can_be_killed()
    {
        await using var apps = new Applications();
        var last = await apps.StartAsync(o => o.BackupDirectory = apps.BackupDirectory);
        await apps.Cluster.WaitUntilAsync(() => apps.Backups.Length == 1);

        await last.DrainAsync();

        await apps.Cluster.WaitUntilAsync(() => apps.Backups.Length == 2);
        Assert.Equal(["shop", "shop"], StoredBackup.ListIn(apps.BackupDirectory).Select(static backup => backup.ClusterName));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_last_member_reports_that_it_discards_the_data(bool hasBrokenDirectory)
    {
        await using var apps = new Applications();
        var last = apps.Create(o => o.BackupDirectory = hasBrokenDirectory ? apps.BackupDirectory : "").Member;
        await last.Ready.WaitAsync(Wait.Timeout); // without its host, which would set the exit code of this process
        if (hasBrokenDirectory)
        {
            await apps.Cluster.WaitUntilAsync(() => apps.Cluster.Log.Contains("wrote the scheduled backup"));
            Directory.Delete(apps.BackupDirectory, recursive: true);
            await File.WriteAllTextAsync(apps.BackupDirectory, "a file is in the way");
        }

        await last.StopAsync();

        Assert.True(apps.Cluster.Log.Contains("the data of the cluster is DISCARDED"));
        Assert.Equal(hasBrokenDirectory, await last.Ended is not null);
    }

    [Fact]
    public async Task A_new_cluster_is_not_stored_in_a_file_of_its_predecessor()
    {
        await using var apps = new Applications();
        var successor = (await apps.StartAsync()).Member;
        string path = apps.Cluster.PathOf("predecessor.qbak");

        await Assert.ThrowsAsync<QuorateException>(() => new MemberBackup(successor, cluster: 1).WriteAsync(path, default));

        Assert.False(File.Exists(path));
    }

    [Fact]
    public async Task A_successor_deletes_the_backups_of_a_departed_member()
    {
        await using var apps = new Applications();
        void Configure(QuorateOptions o) => (o.BackupDirectory, o.BackupIntervalMs, o.BackupRetention) = (apps.BackupDirectory, 1_000, 1);
        bool HasFilesOfFirst() => apps.Backups.Any(static path => Path.GetFileName(path).Contains("-1-"));
        var first = await apps.StartAsync(Configure);
        await apps.StartAsync(Configure);
        await apps.Cluster.WaitUntilAsync(HasFilesOfFirst);

        await first.StopAsync();

        await apps.Cluster.WaitUntilAsync(() => !HasFilesOfFirst());
    }

    /// <summary>Increments a counter until the cluster has gone, and returns the last acknowledged value.</summary>
    private static async Task<long> CountAsync(QuorateGroup group, CancellationToken stopped)
    {
        long acknowledged = 0;
        try
        {
            while (true)
                acknowledged = await group.GetCounter("sold").IncrementAsync(stopped);
        }
        catch (Exception failure) when (failure is OperationCanceledException or QuorateException)
        {
            return acknowledged;
        }
    }
}
