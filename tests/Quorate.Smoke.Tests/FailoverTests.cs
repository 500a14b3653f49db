using System.Globalization;

namespace Quorate.Smoke.Tests;

/// <summary>Kills the leader of three member processes, so that every tier includes a failover of the build that users get.</summary>
[Trait("Platform", "Linux")]
public sealed class FailoverTests
{
    [Fact]
    public void Three_members_keep_a_map_and_a_lock_when_the_leader_is_killed()
    {
        using var members = ProcessCluster.Start(3, new ClusterOptions { Program = TestedCommand.Managed });
        Run("map", "put", "settings", "color", "blue", "--servers", members.Servers);
        long first = TakeLock(members);

        var leader = members.Leader();
        leader.Kill();

        Assert.Equal("blue", Run("map", "get", "settings", "color", "--servers", members.Servers));
        Assert.True(TakeLock(members) > first, "The fencing token did not increase.");
        Run("map", "put", "settings", "color", "green", "--servers", members.Servers);
        leader.Restart();
        Assert.Equal("green", Run("map", "get", "settings", "color", "--servers", leader.Address));
    }

    private static long TakeLock(ProcessCluster members) =>
        long.Parse(
            Run("lock", "report", "--servers", members.Servers, "--", "sh", "-c", "echo $QUORATE_FENCE"),
            CultureInfo.InvariantCulture
        );

    private static string Run(params string[] arguments) =>
        ChildProcess.Run([TestedCommand.Managed, .. arguments], 90).AssertSuccess().Trim();
}
