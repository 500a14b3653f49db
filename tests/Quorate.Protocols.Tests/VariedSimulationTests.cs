using Quorate.Simulation;
using Xunit.Abstractions;

namespace Quorate.Protocols.Tests;

/// <summary>
/// Runs the core simulation with unusual quorums, tiny limits and targeted faults (<see cref="SimOptions.Varied"/>). To see the trace of one
/// seed in the test output, set QUORATE_SEED to it and QUORATE_SEEDS to 1.
/// </summary>
public class VariedSimulationTests(ITestOutputHelper output)
{
    public static TheoryData<string> Protocols => ["raft", "multi-paxos", "zab", "totem"];

    [Theory, InlineData("raft", 1_500), InlineData("multi-paxos", 600), InlineData("zab", 600), InlineData("totem", 600)]
    [Trait("Tier", "Slow")]
    public void A_protocol_keeps_its_invariants_and_recovers_after_healing(string protocol, ulong fullSeeds)
    {
        Action<string>? trace = Amounts.Seeds(0, 0) == 1 ? output.WriteLine : null;
        Seeds.AssertAllPass(20, fullSeeds, seed => Run(protocol, seed, trace));
    }

    [Theory, MemberData(nameof(Protocols))]
    public void The_same_seed_gives_the_same_trace(string protocol)
    {
        for (ulong seed = 0; seed < Amounts.Of(1, 8); seed++)
            Assert.Equal(Run(protocol, seed).Hash, Run(protocol, seed).Hash);
    }

    /// <summary>Guards against faults that are too mild. The search starts at a seed that is known to reach the path.</summary>
    [Theory, Trait("Tier", "Slow")]
    [InlineData("raft", nameof(CoreEvent.EntryDiscarded), 3)]
    [InlineData("multi-paxos", nameof(CoreEvent.HoleClosed), 47)]
    public void The_faults_reach_a_rare_recovery_path(string protocol, string note, ulong recordedSeed)
    {
        bool isReached = false;
        for (ulong seed = recordedSeed; !isReached && seed < recordedSeed + 500; seed++)
            Run(protocol, seed, line => isReached |= line.Contains(note, StringComparison.Ordinal));
        Assert.True(isReached, $"no run logged \"{note}\"");
    }

    private static SimOutcome Run(string protocol, ulong seed, Action<string>? trace = null)
    {
        var outcome = SimRun.Run(
            seed,
            new SimOptions
            {
                Varied = true,
                Protocol = protocol,
                Line = trace,
            }
        );
        Assert.True(outcome.Broken is null, outcome.Detail);
        return outcome;
    }
}
