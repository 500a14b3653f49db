using Quorate.Client;
using Quorate.Runtime.Membership;

namespace Quorate.Browser.Tests.Overview;

/// <summary>Tests how members learn and keep the time of the newest backup (backup.md §7).</summary>
public sealed class BackupAgeTests
{
    [NeedsFact(Needs.Chromium)]
    public async Task A_manual_backup_is_shown_until_all_members_are_down_at_once()
    {
        using var cluster = new TestCluster(2);
        await cluster.StartAsync();
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url(2));
        Assert.Equal(0, TestedCommand.Run("backup", cluster.PathOf("cluster.qbak"), "--servers", cluster.Servers).Code);
        await Expect(tab.Field("Last backup")).ToContainTextAsync(" ago");
        foreach (int id in cluster.Ids)
        {
            cluster.Kill(id);
            cluster.Start(id);
            await cluster.WaitUntilReadyAsync(id);
            await WaitForBackupAsync(cluster, id);
        }
        foreach (int id in cluster.Ids)
            cluster.Kill(id);
        foreach (int id in cluster.Ids)
            cluster.Start(id);
        await Expect(tab.Field("Last backup")).ToContainTextAsync("None known");
    }

    [Fact]
    public async Task Only_a_complete_backup_counts_and_a_lost_report_does_not_fail_it()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAsync();
        await using var client = (ConnectedClient)QuorateClient.Create(cluster.Servers);
        using var full = new MemoryStream(new byte[100]);
        await Assert.ThrowsAsync<NotSupportedException>(() => client.BackupAsync(full));
        await Assert.ThrowsAsync<IOException>(() => client.CopyAsync(Stream.Null, static () => throw new IOException(), null, default));
        await client.CopyAsync(Stream.Null, commit: null, null, default);
        string later = $"api/overview?after={(await cluster.GetAsync("api/overview"))["next"]}";
        await cluster.WaitUntilAsync(async () => (await cluster.GetAsync(later))["samples"]!.AsArray().Count > 1, "the overview is newer");
        Assert.Null((await cluster.GetAsync(later))["lastBackup"]);

        await client.BackupAsync(Stream.Null);
        await WaitForBackupAsync(cluster, 1);
        Assert.Equal(1, (await client.CopyAsync(Stream.Null, () => cluster.Kill(1), null, default)).Partitions);
    }

    [Fact]
    public void A_time_in_the_future_does_not_hide_later_backups()
    {
        const long Now = 1_000_000,
            Limit = Now + NewestBackup.MaxSkewMillis;
        var newest = new NewestBackup(Now);
        foreach (long millis in (long[])[Limit, Limit + 1, Now, -1])
            newest.Merge(millis);
        Assert.Equal(Limit, newest.Millis);
        newest.Record(Now - 5, Now - 1);
        Assert.Equal(Now - 5, newest.Millis);
    }

    private static Task WaitForBackupAsync(TestCluster cluster, int id) =>
        cluster.WaitUntilAsync(
            async () => (await cluster.GetAsync("api/overview", id))["lastBackup"] is not null,
            $"member {id} knows the backup"
        );
}
