namespace Quorate.Runtime.Tests.Groups;

/// <summary>When partitions of groups have their turns (partitions.md §2).</summary>
public class GridTests
{
    private const long Grid = 50_000;

    [Fact]
    public void Heartbeats_of_all_partitions_are_due_at_one_time_and_wake_nobody_who_wakes_anyway()
    {
        var first = Partition.AlignToGrid(1_000_700, 1_025_700, Grid, leads: true);
        var second = Partition.AlignToGrid(1_013_100, 1_038_100, Grid, leads: true);

        Assert.Equal((1_050_000, 1_075_000), first);
        Assert.Equal(first, second);
    }

    [Fact]
    public void Who_heard_that_the_leader_died_stands_at_its_own_time()
    {
        var soon = Partition.AlignToGrid(1_000_700, 1_003_700, Grid, leads: false);
        var later = Partition.AlignToGrid(1_000_700, 1_006_700, Grid, leads: false);

        Assert.Equal((1_003_700, 1_003_700), soon);
        Assert.NotEqual(soon, later);
    }

    [Fact]
    public void What_is_due_now_or_never_stays_so()
    {
        Assert.Equal((900, 900), Partition.AlignToGrid(1_000, 900, Grid, leads: true));
        Assert.Equal((Instant.Never, Instant.Never), Partition.AlignToGrid(1_000, Instant.Never, Grid, leads: true));
    }

    [Fact]
    public void The_root_waits_for_a_line_that_is_near_and_comes_to_one_with_its_next_heartbeat_where_none_is()
    {
        Assert.Equal(1_050_000, Partition.AlignRootToGrid(1_025_300, Grid));
        Assert.Equal(1_050_000, Partition.AlignRootToGrid(1_050_000, Grid));
        Assert.Equal(1_060_000, Partition.AlignRootToGrid(1_060_000, Grid)); // 25 ms later it wants 1,085,000, and has 1,100,000
        Assert.Equal(1_025_300, Partition.AlignRootToGrid(1_025_300, grid: 0));
        Assert.Equal(Instant.Never, Partition.AlignRootToGrid(Instant.Never, Grid));
    }
}
