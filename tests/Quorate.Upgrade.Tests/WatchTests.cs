using Xunit.Abstractions;

namespace Quorate.Upgrade.Tests;

/// <summary>Watches with a client and members of different releases (docs/primitives/watches.md).</summary>
public sealed class WatchTests(ITestOutputHelper output)
{
    [Theory, NewestRelease]
    public void A_position_resumes_at_a_member_of_the_newest_release_or_has_a_gap(string release)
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

    private static string Watch(ProcessCluster cluster, string after, string expected)
    {
        using var watch = TestedCommand.Start("map", "watch", "data", "--after", after, "--servers", cluster.Servers);
        watch.WaitForOutput(expected);
        return watch.Output;
    }
}
