using Quorate.Runtime.Health;

namespace Quorate.Browser.Tests.Groups;

/// <summary>Tests the rules of partitions.md §9.4 in states that real members pass through too quickly to observe.</summary>
public sealed class TopologyRuleTests
{
    // Each character is the leader that member 1, 2 or 3 reports: 0 for none, and ? for no recent report.
    [Theory]
    [InlineData("111", false, 1)]
    [InlineData("110", false, 1)]
    [InlineData("1??", false, 1)]
    [InlineData("?11", false, 0)]
    [InlineData("100", false, 0)]
    [InlineData("122", false, 2)]
    [InlineData("12?", false, 0)]
    [InlineData("100", true, 1)]
    [InlineData("1?2", true, 0)]
    [InlineData("?22", true, 2)]
    public void A_leader_is_shown_only_if_its_claim_is_not_contradicted(string reports, bool isPrimaryBackup, byte expected)
    {
        var voters = new ClusterConfiguration(Enumerable.Range(1, 3).Select(static id => new ConfiguredMember(new((byte)id), 1, true, "")));
        var partition = new PartitionHealth(1, voters, true, []) { OneIsEnough = isPrimaryBackup };
        var leader = LeaderClaims.Resolve(partition, id => reports[id.Value - 1] is not '?' and var c ? new((byte)(c - '0')) : null);
        Assert.Equal(expected, leader.Value);
    }

    [Fact]
    public void Load_is_not_lag_but_the_lag_of_a_silent_member_grows()
    {
        var (progress, busy, paused) = (new ReplicaProgress(), new ReplicaId(2), new ReplicaId(3));
        var seen = new List<(long? Busy, long? Paused, bool IsSilent)>();
        progress.OnReport(paused, 0, new() { [7] = (0, 0) });
        for (int second = 1; second <= 4; second++)
        {
            progress.OnReport(busy, 0, new() { [7] = (second * 100, 0) });
            progress.Sample([]);
            seen.Add((progress.LagOf(7, (second - 1) * 100), progress.LagOf(7, progress.AppliedBy(paused, 7)), progress.IsSilent(paused)));
        }
        Assert.Equal([(null, null, false), (null, null, false), (0, 100, true), (0, 200, true)], seen);
        Assert.Null(progress.AppliedBy(busy, 8));
        Assert.Null(progress.LagOf(7, long.MinValue));
    }

    [Fact]
    public void An_excessive_position_is_capped_and_is_ignored_once_its_member_is_gone()
    {
        var progress = new ReplicaProgress();
        progress.OnReport(new ReplicaId(2), long.MaxValue, []);
        for (int i = 0; i < 3; i++)
            progress.Sample(new() { [0] = 5 });
        Assert.Equal(ReplicaProgress.MaxLag, progress.LagOf(0, 5));
        for (int i = 0; i < 2; i++)
            progress.Sample(new() { [0] = 5 });
        Assert.Equal(0, progress.LagOf(0, 5));
    }

    [Theory]
    [InlineData("serving", 0, 2, "serving")]
    [InlineData("serving", 1, 0, "degraded")]
    [InlineData("serving", 2, 0, "unavailable")]
    [InlineData("serving", null, 1, "degraded")]
    [InlineData("deleting", 2, 2, "deleting")]
    public void The_condition_covers_the_whole_group_unless_the_member_is_older(string state, int? unavailable, int silent, string expected)
    {
        var group = new GroupStatus
        {
            Name = "a",
            Protocol = "raft",
            State = state,
            Partitions = 2,
        };
        Assert.Equal(expected, (group with { Unavailable = unavailable, Silent = silent }).Condition);
    }
}
