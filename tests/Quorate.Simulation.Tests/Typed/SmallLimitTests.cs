using Quorate.Simulation.SmallLimits;

namespace Quorate.Simulation.Tests.Typed;

/// <summary>Checks that ordinary seeds choose small limits and reach them, under the usual faults and load of their simulation.</summary>
[Trait("Tier", "Slow")]
public class SmallLimitTests
{
    [Fact]
    public void Ordinary_seeds_reach_every_kind_of_limit()
    {
        var reached = Run(WorldKind.Groups, "raft", 7) | Run(WorldKind.Queues, "raft", 7) | Run(WorldKind.Typed, "raft", 14);
        Assert.All(Enum.GetValues<LimitKinds>(), limit => Assert.True(reached.HasFlag(limit), $"{limit} was not reached"));
    }

    [Theory, InlineData(WorldKind.Typed, "zab"), FullData(WorldKind.Typed, "pbft"), InlineData(WorldKind.Queues, "totem")]
    public void Members_become_full_and_recover(WorldKind world, string protocol) =>
        SeedRange.Run(3, 1, 100, i => Assert.True(Run(world, protocol, 7 * i).HasFlag(LimitKinds.Memory)));

    internal static LimitKinds Run(WorldKind world, string protocol, ulong seed)
    {
        var options = new SimOptions { World = world, Protocol = protocol };
#if MUTANTS
        options = options with { Mutant = Mutants.Planted };
#endif
        var outcome = SimRun.Run(seed, options);
        return outcome.Broken is null
            ? outcome.Reached
            : throw new BreachException(outcome.Broken, $"--world {world} --protocol {protocol} --seed {seed}: {outcome.Detail}");
    }
}
