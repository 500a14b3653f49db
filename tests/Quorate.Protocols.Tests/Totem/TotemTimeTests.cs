using Quorate.Protocols.Totem;
using Xunit.Abstractions;

namespace Quorate.Protocols.Tests.Totem;

/// <summary>What takes how long where nothing else happens: hops of 30 to 60 microseconds, syncs of 100 to 150.</summary>
public class TotemTimeTests(ITestOutputHelper output)
{
    /// <summary>A reset link is a hint; without one silence alone tells.</summary>
    [Theory]
    [InlineData(1, 200)]
    [InlineData(0, 400)]
    public void A_dead_holder_of_the_token_is_replaced_in_time(double hints, int mostMillis)
    {
        for (int holder = 1; holder <= 3; holder++)
        {
            var world = new CalmWorld(3) { Hints = hints };
            world.WriteAndWait(holder); // the token rests there
            ulong epoch = world[holder].Core.State.Epoch;
            world.Kill(holder);
            int[] others = [.. Enumerable.Range(1, 3).Where(i => i != holder)];
            long micros = world.Until(() => others.All(i => world[i].Core.IsOpen && world[i].Core.State.Epoch > epoch));
            output.WriteLine($"n{holder}, {(hints > 0 ? "links reset" : "silent")}: {micros / 1000.0} ms");
            Assert.InRange(micros, 0, mostMillis * 1000L);
            world.WriteAndWait(others[0]);
        }
    }

    [Fact]
    public void Where_the_token_rests_a_write_takes_one_round_and_one_disk()
    {
        var world = new CalmWorld(3);
        world.WriteAndWait(1);
        world.Pass(2_000);
        long here = world.WriteAndWait(1),
            elsewhere = world.WriteAndWait(2);
        output.WriteLine($"at the holder {here} us, elsewhere {elsewhere} us");
        Assert.InRange(here, 1, 300);
        Assert.InRange(elsewhere, 1, 500);
    }

    [Fact]
    public void An_idle_group_says_little_and_writes_nothing()
    {
        var world = new CalmWorld(3);
        world.WriteAndWait(1);
        world.Pass(1_000_000);
        long frames = world.Frames;
        world.Pass(1_000_000);
        output.WriteLine($"{world.Frames - frames} frames in an idle second");
        Assert.InRange(world.Frames - frames, 1, 60);
        Assert.All(Enumerable.Range(1, 3), i => Assert.Equal(0, world[i].Pending));
        Assert.Equal(RingPhase.Operational, world[1].Core.Ring.State.Phase);
    }
}
