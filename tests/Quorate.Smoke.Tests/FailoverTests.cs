using System.Globalization;

namespace Quorate.Smoke.Tests;

/// <summary>Kills the leader of three member processes, so that the quick tier includes a real failover.</summary>
[Trait("Platform", "Linux")]
public sealed class FailoverTests
{
    [Fact]
    public void Three_members_keep_a_map_and_a_lock_when_the_leader_is_killed()
    {
        using var members = ProcessCluster.Start(3);
        Run(members, "map", "put", "settings", "color", "blue");
        long first = TakeLock(members);

        var leader = members.Leader();
        leader.Kill();

        Assert.Equal("blue", Run(members, "map", "get", "settings", "color"));
        Assert.True(TakeLock(members) > first, "The fencing token did not increase.");
        Run(members, "map", "put", "settings", "color", "green");
        leader.Restart();
        Assert.Equal("green", TestedCommand.Run("map", "get", "settings", "color", "--servers", leader.Address).AssertSuccess().Trim());
    }

    private static long TakeLock(ProcessCluster members) =>
        long.Parse(Run(members, "lock", "report", "--", "sh", "-c", "echo $QUORATE_FENCE"), CultureInfo.InvariantCulture);

    private static string Run(ProcessCluster members, params string[] arguments) => members.Run(arguments).AssertSuccess().Trim();
}
