using Xunit.Abstractions;

namespace Quorate.Upgrade.Tests;

/// <summary>Watches with a client and members of different releases (docs/build/primitives/watches.md).</summary>
public sealed class WatchTests(ITestOutputHelper output)
{
    [Theory, NamedRelease("0.2.0"), Trait("Tier", "Full")]
    public void A_position_resumes_at_an_older_member_or_has_a_gap(string release)
    {
        using var cluster = ProcessCluster.Start(
            1,
            new ClusterOptions { Program = EarlierRelease.Named(release).Command, Log = output.WriteLine }
        );
        string position = Watch(cluster, "", "synchronized").Split('\t')[0];
        cluster.Run("map", "put", "data", "a", "1").AssertSuccess();
        Assert.DoesNotContain("\tgap", Watch(cluster, position, "\tput\ta\t1"), StringComparison.Ordinal);
        cluster[0].Restart();
        Watch(cluster, position, "\tgap\thistoryUnavailable");
    }

    [Theory, NamedRelease("0.2.0"), Trait("Tier", "Full")]
    public void A_watch_that_began_during_an_upgrade_has_no_gap_at_a_later_failover(string release)
    {
        using var cluster = ProcessCluster.Start(
            3,
            new ClusterOptions { Program = EarlierRelease.Named(release).Command, Log = output.WriteLine }
        );
        cluster.Run("map", "put", "data", "a", "1").AssertSuccess();
        Upgrade(cluster[0]);
        using var watch = TestedCommand.Start("map", "watch", "data", "--positions", "--servers", cluster[0].Address);
        watch.WaitForOutput("synchronized");
        Upgrade(cluster[1]);
        Upgrade(cluster[2]);
        watch.WaitForOutput("progress");

        cluster[0].Kill();
        cluster.Run("map", "put", "data", "b", "2").AssertSuccess();

        watch.WaitForOutput("\tput\tb\t2");
        Assert.DoesNotContain("\tgap", watch.Output, StringComparison.Ordinal);

        static void Upgrade(ClusterMember member)
        {
            member.Program = TestedCommand.Path;
            member.Restart();
        }
    }

    private static string Watch(ProcessCluster cluster, string after, string expected)
    {
        using var watch = TestedCommand.Start("map", "watch", "data", "--after", after, "--servers", cluster.Servers);
        watch.WaitForOutput(expected);
        return watch.Output;
    }
}
