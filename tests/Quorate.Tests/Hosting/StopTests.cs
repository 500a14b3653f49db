using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;
using Quorate.Backups;
using Quorate.Shell;

namespace Quorate.Tests.Hosting;

/// <summary>Tests stops that overlap a start, or that wait for files.</summary>
[Trait("Tier", "Slow")]
public sealed class StopTests
{
    [Theory, InlineData(0), InlineData(2), InlineData(10), InlineData(50)]
    public async Task A_stop_during_the_start_leaves_no_member_running(int delayMillis)
    {
        await using var cluster = new EmbeddedCluster();
        await using var member = new QuorateMember(cluster.Options("raced"), NullLogger.Instance);
        var starting = Task.Run(() => Record.Exception(member.Start));
        await Task.Delay(delayMillis);

        await member.StopAsync();

        Assert.True(await starting is null or InvalidOperationException);
        await cluster.WaitUntilReadyAsync(cluster.Start(cluster.Options("raced"))); // a running member would lock the directory
    }

    [Fact]
    public async Task A_stop_does_not_wait_for_a_backup_that_hangs()
    {
        var logger = new FakeLogger();
        await BackupFolder.WaitUntilClosedAsync([null, new TaskCompletionSource().Task], logger).WaitAsync(Wait.Timeout);
        Assert.Equal((int)LogEvent.BackupFailed, logger.LatestRecord.Id.Id);
    }
}
