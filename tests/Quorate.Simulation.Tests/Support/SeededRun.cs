namespace Quorate.Simulation.Tests.Support;

/// <summary>Runs one seed of a simulation in a test.</summary>
internal static class SeededRun
{
    /// <summary>Asserts that the run violates no invariant. The failure message has the command that reproduces it.</summary>
    public static SimOutcome AssertPasses(ulong seed, SimOptions options)
    {
        var outcome = SimRun.Run(seed, options);
        if (outcome.Broken is not null)
            Assert.Fail($"{outcome.Broken} was violated. To reproduce it: {CommandOf(seed, options)}\n{outcome.Detail}");
        return outcome;
    }

    /// <summary>Asserts that each of <paramref name="count"/> consecutive seeds passes.</summary>
    public static void AssertAllPass(ulong first, ulong count, SimOptions options)
    {
        for (ulong seed = first; seed < first + count; seed++)
            AssertPasses(seed, options);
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
