namespace Quorate.Browser.Tests.Overview;

/// <summary>Tests that a console reports the problems of the other members.</summary>
public sealed class PeerProblemTests
{
    [NeedsFact(Needs.Chromium)]
    public async Task A_failed_backup_and_the_only_copy_of_a_partition_are_reported_by_another_member()
    {
        using var cluster = new TestCluster(3);
        await File.WriteAllTextAsync(cluster.PathOf("backups2"), "");
        await cluster.StartAsync("backupDirectory=" + cluster.PathOf("backups{id}"), "backupIntervalMs=5000");
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url());
        await Expect(tab.Main).ToContainTextAsync("The console and the log of member 2 show the reason");
        await Expect(tab.Page.GetByRole(AriaRole.Banner)).ToContainTextAsync("Needs attention");
        Assert.Contains("backup of member 2 failed", (string)(await cluster.GetAsync("api/status"))["summary"]!, StringComparison.Ordinal);

        var created = TestedCommand.Run("groups", "create", "carts", "--partitions", "3", "--replicas", "1", "--servers", cluster.Servers);
        Assert.Equal(0, created.Code);
        cluster.Kill(2);
        await Expect(tab.Main).ToContainTextAsync("It may hold the only copy");
    }
}
