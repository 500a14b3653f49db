using Quorate.Simulation.Shrink;
using Quorate.Simulation.Typed;
using Quorate.Simulation.Typed.Queues;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Typed;

/// <summary>Runs the core of Quorate.Client with queues, logs, topics, barriers, countdowns and transactions under all faults.</summary>
[Trait("Tier", "Slow")]
public class QueueSimulationTests(ITestOutputHelper output)
{
    private static readonly SimOptions s_options = new() { World = WorldKind.Queues, FaultMicros = 6_000_000 };

    [Fact]
    public void Without_faults_no_session_is_lost()
    {
        var calm = new WorldScript { Faults = [], CalmNetwork = true };
        var outcome = SeededRun.AssertPasses(5, s_options with { Script = calm });
        var seen = outcome.Work!;
        output.WriteLine(seen.ToString());
        Assert.Equal((0, 0), (outcome.Locks!.Losses, outcome.Locks.Unavailable));
        Assert.True(seen is { Completed: > 20, Records: > 20, Messages: > 20, Together: > 5, Counted: > 3, Moves: > 10 }, seen.ToString());
        Assert.True(seen is { Ordered: > 20, Duplicates: > 0, Revived: > 0 }, seen.ToString());
    }

    /// <summary>In this seed, a client hears of its grant after another one has taken the item over and completed it.</summary>
    [Fact]
    public void A_grant_that_outlasts_its_reservation_is_not_delivered() =>
        SeededRun.AssertPasses(856, s_options with { Protocol = "zab" });

    [Theory, InlineData("raft", 1), FullData("zab", 1), FullData("totem", 1)]
    public void All_invariants_of_queues_and_related_primitives_hold(string protocol, int seeds)
    {
        if (Amounts.Full)
            seeds = 1_000;
        var seen = new WorkStats();
        var locks = new LockStats();
        foreach (var outcome in SeededRun.AssertAllPass(1, (ulong)seeds, s_options with { Protocol = protocol }))
        {
            seen.Add(outcome.Work!);
            locks.Add(outcome.Locks!);
        }
        output.WriteLine($"{protocol}, {seeds} seeds: {seen}, {locks}");
        Assert.True(
            seen.Completed > 10 * seeds && seen.Records > 10 * seeds && seen.Moves > 5 * seeds && seen.Ordered > 5 * seeds,
            $"the seeds exercise too little: {seen}"
        );
    }
}
