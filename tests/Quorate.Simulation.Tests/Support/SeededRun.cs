namespace Quorate.Simulation.Tests.Support;

/// <summary>Runs one seed of a simulation in a test.</summary>
internal static class SeededRun
{
    /// <summary>Asserts that the run violates no invariant. The failure message has the command that reproduces it.</summary>
    public static SimOutcome AssertPasses(ulong seed, SimOptions options) => AssertAllPass(seed, 1, options)[0];

    /// <summary>Asserts that each of <paramref name="count"/> consecutive seeds passes. The message lists all that fail.</summary>
    public static List<SimOutcome> AssertAllPass(ulong first, ulong count, SimOptions options)
    {
        List<SimOutcome> outcomes = [];
        List<string> failures = [];
        for (ulong seed = first; seed < first + count; seed++)
        {
            var outcome = SimRun.Run(seed, options);
            outcomes.Add(outcome);
            if (outcome.Broken is not null)
                failures.Add($"{outcome.Broken} was violated. To reproduce it: {CommandOf(seed, options)}\n{outcome.Detail}");
        }
        Assert.True(failures.Count == 0, string.Join('\n', failures));
        return outcomes;
    }

    private static string CommandOf(ulong seed, SimOptions options)
    {
        string flags = options.World switch
        {
            WorldKind.Cas => "--protocol caspaxos",
            WorldKind.Pbft => "--protocol pbft",
            WorldKind.Swim => "--protocol swim",
            WorldKind.Convergent => "--protocol gossip",
            WorldKind.Commit => $"--protocol {options.Protocol}",
            WorldKind.Tree => "--world tree",
            WorldKind.Scale => $"--world scale --partitions {options.Partitions}",
            _ => $"--protocol {options.Protocol} --world {options.World.ToString().ToLowerInvariant()}",
        };
        if (options.Members > 0)
            flags += $" --members {options.Members}";
        return $"./quorate sim {flags} --seed {seed} --fault-seconds {options.FaultMicros / 1e6}";
    }
}
