using Xunit.Abstractions;

namespace Quorate.Upgrade.Tests;

/// <summary>Uses map history and the listing of processes with members and clients of a release that lacks them.</summary>
public sealed class MapHistoryUpgradeTests(ITestOutputHelper output)
{
    [Theory, NamedRelease("0.2.0"), Trait("Tier", "Full")]
    public async Task A_history_waits_for_the_last_member_and_then_records_older_clients(string release)
    {
        var old = EarlierRelease.Named(release);
        using var cluster = ProcessCluster.Start(3, OldProcesses.ClusterOf(old, output.WriteLine));
        cluster.Run("map", "put", "settings", "rate", "1").AssertSuccess();
        Upgrade(cluster[0]);
        Upgrade(cluster[1]);
        string[] enable = ["map", "history", "enable", "settings", "--servers", cluster[0].Address];
        Assert.Contains("member 3", TestedCommand.Run(enable).Error, StringComparison.Ordinal);

        // An older member relays the description of a newer client to an older one.
        await using var client = QuorateClient.Create(cluster[0].Address + ";clientName=newer");
        await client.ConnectAsync();
        Wait.Until(() => RunOld("sessions", "--servers", cluster[2].Address).Contains("\"newer\"", StringComparison.Ordinal));

        Upgrade(cluster[2]);
        Wait.Until(() => TestedCommand.Run(enable).Code == 0);
        RunOld("map", "put", "settings", "rate", "2", "--servers", cluster.Servers);
        Assert.Contains("settings", RunOld("list", "--servers", cluster.Servers), StringComparison.Ordinal);
        Assert.Equal("restored rate to 1\n", cluster.Run("map", "undo", "settings", "rate").AssertSuccess());

        string RunOld(params string[] arguments) =>
            ChildProcess.Run([old.Command, .. arguments], options: OldProcesses.Options).AssertSuccess();
    }

    private static void Upgrade(ClusterMember member)
    {
        member.Program = TestedCommand.Path;
        member.Restart();
    }
}
