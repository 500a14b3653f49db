using Quorate.Backups;
using static Quorate.Cli.Tests.Restore.Restores;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Kills a restore or a recovery before it has written any data. No member may then start on the directory.</summary>
[Trait("Tier", "Slow")]
public sealed class KilledCommandTests
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task A_restore_marks_the_directory_before_it_reads_the_backup(bool exists)
    {
        await using var cluster = SampleData.CreateCluster();
        var options = cluster.Options("data");
        if (exists)
            Directory.CreateDirectory(options.Data);
        using (var restore = TestedCommand.Start("restore", "-", "--data", options.Data))
        {
            restore.WaitUntil(
                () => Directory.Exists(options.Data) && (!exists || Directory.GetFileSystemEntries(options.Data).Length > 0),
                seconds: 20
            );
            restore.Kill();
        }

        AssertStartFails(cluster, options, "has not finished");
        await using var registers = new Shell.RegisterGroup(
            new QuorateOptions { Data = options.Data, Protocol = "caspaxos" },
            Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance
        );
        Assert.Contains("has not finished", Assert.Throws<QuorateConfigurationException>(registers.Start).Message);
        Assert.Contains("has not finished", InProcessCommand.Run("recover", "--data", options.Data, "--yes").Error);
        Assert.Throws<InvalidDataException>(() => new ClusterRestore(options).Run(new MemoryStream(new byte[100])));
        AssertStartFails(cluster, options, "has not finished");

        RestoreSample(new ClusterRestore(options));
        cluster.Start(options);
    }

    [Fact, Trait("Platform", "Linux")]
    public async Task A_restore_that_cannot_lock_the_directory_leaves_the_marker_only_to_another_restore()
    {
        await using var cluster = SampleData.CreateCluster();
        var options = cluster.Options("data");
        var unusableLock = Directory.CreateDirectory(Path.Join(options.Data, "lock"));
        var target = new RestoreDirectory(options.Data);
        Assert.Throws<DiskException>(() => RestoreSample(new ClusterRestore(options)));
        Assert.False(File.Exists(target.Incomplete));

        unusableLock.Delete();
        using var disk = new Storage.FileSystem.FileDisk(static () => { });
        using var otherRestore = disk.Lock(options.Data);
        Assert.Throws<DiskException>(() => RestoreSample(new ClusterRestore(options)));
        Assert.True(File.Exists(target.Incomplete));

        // The other restore completes after this one has found the directory empty.
        File.Move(target.Incomplete, target.Pending);
        Assert.Throws<DiskException>(() => target.MarkAndLock(disk));
        Assert.False(File.Exists(target.Incomplete));
    }

    [Fact, Trait("Platform", "Linux")]
    public async Task A_killed_recovery_keeps_members_off_the_copy()
    {
        await using var cluster = SampleData.CreateCluster();
        var options = cluster.Options("data");
        var member = cluster.Start(options);
        await cluster.WaitUntilReadyAsync(member);
        await member.StopAsync();

        Assert.NotEqual(0, InProcessCommand.Run("recover", "--data", options.Data, "--also", cluster.PathOf("missing"), "--yes").Code);
        string marker = Path.Join(options.Data, "recover.incomplete");
        Assert.False(File.Exists(marker));

        // Standard output is a full pipe, so the command cannot get past its first report.
        const string stalled = "mkfifo out; exec 3<>out; dd if=/dev/zero of=out oflag=nonblock 2>/dev/null; exec \"$@\" >&3";
        using (
            var recover = ChildProcess.Start([
                "bash",
                "-c",
                stalled,
                "bash",
                TestedCommand.Path,
                "recover",
                "--data",
                options.Data,
                "--yes",
            ])
        )
        {
            recover.WaitUntil(() => File.Exists(marker), seconds: 20);
            recover.Kill();
        }

        AssertStartFails(cluster, options, "run `quorate recover` again");
        Assert.Equal(0, InProcessCommand.Run("recover", "--data", options.Data, "--yes").Code);
        cluster.Start(options);
    }
}
