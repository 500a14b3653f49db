using Quorate.Simulation.Shrink;
using Quorate.Simulation.Typed;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Typed;

/// <summary>Runs the core of Quorate.Client with locks, maps and counters under all faults.</summary>
[Trait("Tier", "Slow")]
public class TypedSimulationTests(ITestOutputHelper output)
{
    internal static SimOptions Options { get; } = new() { World = WorldKind.Typed, FaultMicros = 8_000_000 };

    [Fact]
    public void The_same_seed_produces_the_same_run()
    {
        for (ulong seed = 1; seed <= Amounts.Of(1, 3); seed++)
            Assert.Equal(SimRun.Run(seed, Options), SimRun.Run(seed, Options with { Line = _ => { } }));
    }

    [Theory, InlineData("raft"), InlineData("totem")]
    public void Without_faults_no_lock_and_no_connection_is_lost(string protocol)
    {
        var calm = new WorldScript { Faults = [], CalmNetwork = true };
        var outcome = SeededRun.AssertPasses(5, Options with { Protocol = protocol, Script = calm, FaultMicros = 8_000_000 });
        var seen = outcome.Locks!;
        Assert.Equal((0, 0, 0, 0), (seen.Losses, seen.LocksLost, seen.Unavailable, seen.Moves));
        Assert.True(seen is { Grants: > 30, HandOvers: > 20, Looks: > 5, Reads: > 10, Writes: > 10, Downgrades: > 10 }, seen.ToString());
        var data = outcome.Data!;
        Assert.Equal((0, 0), (data.Unknown, data.Undecided));
        Assert.True(data is { Writes: > 100, Refusals: > 10, Reads: > 50, SessionReads: > 20 }, data.ToString());
        Assert.True(data is { FencedWrites: > 10, Fenced: > 0, Ends: > 0, Changes: > 100, Wholes: > 50 }, data.ToString());
    }

    /// <summary>
    /// Seeds that once failed: a disk error while the format is raised, two older copies of directories at once, a session that expires
    /// late because PBFT's timeout has grown, and a write's answer that overtakes the reply to a concurrent read.
    /// </summary>
    [Theory, InlineData("raft", 439), InlineData("pbft", 493), InlineData("totem", 609), InlineData("pbft", 557)]
    [InlineData("multi-paxos", 352), InlineData("zab", 557), Trait("Tier", "Full")]
    public void Earlier_failures_stay_fixed(string protocol, ulong seed)
    {
        SeededRun.AssertPasses(seed, Options with { Protocol = protocol });
    }

    [Theory, InlineData("raft"), FullData("multi-paxos"), FullData("zab"), InlineData("totem"), InlineData("pbft")]
    public void Revocations_under_faults_never_give_a_lock_two_owners(string protocol)
    {
        var outcomes = SeededRun.AssertAllPass(1, Amounts.Of(1, 300), Options with { World = WorldKind.Revocations, Protocol = protocol });
        Assert.True(outcomes.Exists(static outcome => outcome.Locks!.Revocations > 0), "no session was revoked");
    }

    /// <summary>False membership gossip among members and clients violates no other invariant (protocols/gossip.md, M6).</summary>
    [Fact]
    public void False_membership_gossip_violates_no_other_invariant() =>
        SeededRun.AssertAllPass(1, Amounts.Of(1, 300), Options with { World = WorldKind.Rumours });

    [Theory, InlineData("raft", 6), FullData("multi-paxos", 3), FullData("zab", 3), FullData("totem", 3), FullData("pbft", 4)]
    public void All_invariants_of_locks_and_data_hold(string protocol, int seeds)
    {
        if (Amounts.Full)
            seeds = 1_000;
        var seen = new LockStats();
        var data = new DataStats();
        foreach (var outcome in SeededRun.AssertAllPass(1, (ulong)seeds, Options with { Protocol = protocol }))
        {
            seen.Add(outcome.Locks!);
            data.Add(outcome.Data!);
        }
        output.WriteLine($"{protocol}, {seeds} seeds: {seen}, {data}");
        Assert.True(seen.Grants > 15 * seeds && seen.HandOvers > 5 * seeds, $"the seeds exercise too little: {seen}");
        Assert.True(
            seen.Losses > seeds / 4 && seen.LocksLost > seeds / 8 && seen.Moves > seeds,
            $"the seeds cause too few failures: {seen}"
        );
        Assert.True(seen.Downgrades > 3 * seeds && seen.Reads > seeds, $"too few downgrades and shared reads: {seen}");
        Assert.True(
            data is { Unknown: > 0, Fenced: > 0, Ends: > 0, Undecided: 0 } && data.Writes > 40 * seeds,
            $"the seeds exercise too little: {data}"
        );
    }
}
