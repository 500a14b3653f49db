using Quorate.Transport.Sockets;

namespace Quorate.Transport.Tests.Sockets;

public sealed class BusiestTurnsTests
{
    [Fact]
    public void The_busiest_turn_since_any_time_is_found()
    {
        var random = new Random(1);
        TurnCost[] all = [.. Enumerable.Range(0, 500).Select(at => new TurnCost(at, random.Next(1, 200), at, 0, TurnPart.Applying))];
        var busiest = new BusiestTurns();
        Array.ForEach(all, busiest.Add);
        for (int since = 0; since < all.Length; since++)
            Assert.Equal(all[since..].Max(turn => turn.CpuMicros), BusiestTurns.Since(busiest.Copy(), since).CpuMicros);
        Assert.Equal(default, BusiestTurns.Since(busiest.Copy(), all.Length));
    }

    [Fact]
    public void An_old_turn_is_dropped_without_changing_an_earlier_copy()
    {
        TurnCost old = new(0, 9, 0, 0, TurnPart.Clients),
            recent = new(BusiestTurns.KeptMicros + 1, 1, 0, 0, TurnPart.Sending);
        var busiest = new BusiestTurns();
        busiest.Add(old);
        var earlier = busiest.Copy();
        busiest.Add(recent);
        Assert.Equal([old], earlier);
        Assert.Equal([recent], busiest.Copy());
    }

    [Fact]
    public void Only_a_long_turn_is_recorded_with_its_work()
    {
        var watch = new TurnWatch();
        watch.Begin(10_000);
        watch.End(10_000, 11_000, work: 7);
        Assert.Empty(watch.Busiest.Copy());
        watch.Begin(11_000);
        watch.End(11_000, 31_000, work: 42);
        Assert.Equal(42, Assert.Single(watch.Busiest.Copy()).Work);
    }
}
