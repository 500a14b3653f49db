namespace Quorate.Runtime.Tests.Groups;

/// <summary>Tests when the partitions of groups get their turns (partitions.md §2).</summary>
public class GridTests
{
    private const long Grid = 50_000;

    [Fact]
    public void Heartbeats_of_all_partitions_are_aligned_to_the_same_time()
    {
        var first = Partition.AlignToGrid(1_000_700, 1_025_700, Grid, leads: true);
        var second = Partition.AlignToGrid(1_013_100, 1_038_100, Grid, leads: true);

        Assert.Equal((1_050_000, 1_075_000), first);
        Assert.Equal(first, second);
    }

    [Fact]
    public void An_election_after_the_death_of_a_leader_is_not_aligned()
    {
        var soon = Partition.AlignToGrid(1_000_700, 1_003_700, Grid, leads: false);
        var later = Partition.AlignToGrid(1_000_700, 1_006_700, Grid, leads: false);

        Assert.Equal((1_003_700, 1_003_700), soon);
        Assert.NotEqual(soon, later);
    }

    [Fact]
    public void Deadlines_that_have_passed_or_never_come_are_not_aligned()
    {
        Assert.Equal((900, 900), Partition.AlignToGrid(1_000, 900, Grid, leads: true));
        Assert.Equal((Instant.Never, Instant.Never), Partition.AlignToGrid(1_000, Instant.Never, Grid, leads: true));
    }

    [Fact]
    public void The_root_is_aligned_only_when_a_grid_line_is_near()
    {
        Assert.Equal(1_050_000, Partition.AlignRootToGrid(1_025_300, Grid));
        Assert.Equal(1_050_000, Partition.AlignRootToGrid(1_050_000, Grid));
        Assert.Equal(1_060_000, Partition.AlignRootToGrid(1_060_000, Grid)); // 25 ms later it asks for 1,085,000, and gets 1,100,000
        Assert.Equal(1_025_300, Partition.AlignRootToGrid(1_025_300, grid: 0));
        Assert.Equal(Instant.Never, Partition.AlignRootToGrid(Instant.Never, Grid));
    }
}
