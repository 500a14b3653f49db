using Quorate.Interop.Tests.BadInput;
using Xunit.Abstractions;

namespace Quorate.Upgrade.Tests;

public sealed class RequestLimitUpgradeTests(ITestOutputHelper output)
{
    [Theory, NewestRelease, Trait("Tier", "Full")]
    public void One_rolling_restart_upgrades_the_members_and_raises_their_request_limit(string release)
    {
        using var cluster = ProcessCluster.Start(3, OldProcesses.ClusterOf(EarlierRelease.Named(release), output.WriteLine));
        LargeRequestsTests.RaiseByRollingRestart(cluster);
    }
}
