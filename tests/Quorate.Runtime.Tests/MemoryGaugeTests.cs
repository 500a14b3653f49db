using Quorate.Runtime.Memory;

namespace Quorate.Runtime.Tests;

public class MemoryGaugeTests
{
    private const long Budget = 640_000,
        Reserve = 80_000;
    private readonly MemoryGauge _gauge = new(new MemoryLimits(Budget, Budget));

    private MemoryLevel LevelAt(long live, long held = 0, long coordination = 0)
    {
        _gauge.Update(new MemoryUse(live, Math.Max(live, held), coordination));
        return _gauge.Level;
    }

    [Fact]
    public void Each_level_begins_at_its_threshold_and_ends_a_little_below_it()
    {
        Assert.Equal(MemoryLevel.Normal, LevelAt(511_999));
        Assert.Equal(MemoryLevel.High, LevelAt(512_000));
        Assert.Equal(MemoryLevel.High, LevelAt(Budget - 1));
        Assert.Equal(MemoryLevel.Full, LevelAt(Budget));
        Assert.Equal(MemoryLevel.Full, LevelAt(630_000));
        Assert.Equal(MemoryLevel.High, LevelAt(629_999));
        Assert.Equal(MemoryLevel.Normal, LevelAt(0));
    }

    [Fact]
    public void Only_coordination_exhausts_the_reserve()
    {
        Assert.Equal(MemoryLevel.Full, LevelAt(10 * Budget, coordination: Reserve - 1));
        Assert.Equal(MemoryLevel.Full, LevelAt(Budget + Reserve - 1, coordination: Budget));
        Assert.Equal(MemoryLevel.Exhausted, LevelAt(Budget + Reserve, coordination: Reserve));
    }

    [Fact]
    public void Unreleased_memory_counts_above_a_quarter_of_the_budget()
    {
        Assert.Equal(MemoryLevel.High, LevelAt(0, held: 799_999));
        Assert.Equal(MemoryLevel.Full, LevelAt(0, held: 800_000));
    }

    [Theory, InlineData(192, 38, 6), InlineData(384, 115, 12), InlineData(1536, 576, 48), InlineData(6144, 2419, 128), InlineData(64, 4, 2)]
    public void The_defaults_are_those_of_the_sizing_table(long heap, long data, int streams)
    {
        var limits = MemoryLimits.For(heap * MemoryLimits.Mebibyte);
        Assert.Equal((data, heap / 4, streams), (limits.Data >> 20, limits.Clients >> 20, limits.HttpStreams));
    }
}
