using Quorate.Simulation.Explore;

namespace Quorate.Simulation.Tests.Explore;

/// <summary>What the partial-order reduction leaves out hides nothing.</summary>
[Trait("Tier", "Slow")]
public class ReductionTests
{
    private static readonly Dictionary<string, (List<ExplorationProgress> Depths, Exploration Found)> s_all = [];

    /// <summary>Without the reduction PBFT's world takes half a minute: ./test --full has it.</summary>
    public static IEnumerable<object[]> Worlds =>
        ((IEnumerable<object[]>)Every).Where(static w => Amounts.Full || ((ExploreBounds)w[1]).Protocol != "pbft");

    private static TheoryData<string, ExploreBounds> Every =>
        new()
        {
            {
                "elections",
                new() { Proposals = 0, Timeouts = 1 }
            },
            {
                "crashes",
                new()
                {
                    Members = 2,
                    Proposals = 1,
                    Crashes = 1,
                    Timeouts = 1,
                }
            },
            {
                "duels",
                new()
                {
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 2,
                }
            },
            {
                "doubled messages",
                new()
                {
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 1,
                    Doubles = 1,
                }
            },
            {
                "snapshots",
                new()
                {
                    Led = true,
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 0,
                    Snapshots = 1,
                    Crashes = 1,
                }
            },
            {
                "reads",
                new()
                {
                    Led = true,
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 0,
                    Reads = 1,
                    Beats = 1,
                }
            },
            {
                "registers",
                new()
                {
                    Protocol = "caspaxos",
                    Members = 2,
                    Proposals = 2,
                    Timeouts = 0,
                }
            },
            {
                "registers in a changing group",
                new()
                {
                    Protocol = "caspaxos",
                    Members = 1,
                    Proposals = 1,
                    Timeouts = 1,
                    Changes = 1,
                }
            },
            {
                "Totem, crashes",
                new()
                {
                    Protocol = "totem",
                    Led = true,
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 0,
                    Crashes = 1,
                }
            },
            {
                "PBFT, a lying primary and a view change",
                new()
                {
                    Protocol = "pbft",
                    Members = 4,
                    Proposals = 0,
                    Timeouts = 0,
                }
            },
            {
                "membership",
                new()
                {
                    Led = true,
                    Members = 1,
                    Proposals = 0,
                    Timeouts = 0,
                    Changes = 2,
                }
            },
        };

    /// <summary>Every state is reached, at the same depth, by fewer steps.</summary>
    [Theory]
    [MemberData(nameof(Worlds))]
    public void One_order_of_commuting_steps_reaches_every_state(string world, ExploreBounds bounds)
    {
        var (all, reduced) = (All(world, bounds).Depths, Depths(bounds with { Reductions = Reductions.Order }).Depths);
        Assert.Equal(all.Select(e => (e.Depth, e.States, e.Frontier)), reduced.Select(e => (e.Depth, e.States, e.Frontier)));
        Assert.True(reduced[^1].Steps < all[^1].Steps, $"{world}: {reduced[^1].Steps} of {all[^1].Steps} steps");
        Assert.Equal(all[^1].Steps, reduced[^1].Steps + reduced[^1].LeftOut);
    }

    /// <summary>Without the steps that change nothing there are fewer states, and the search ends with the same verdict.</summary>
    [Theory]
    [MemberData(nameof(Worlds))]
    public void Steps_that_change_nothing_are_not_missed(string world, ExploreBounds bounds)
    {
        var all = All(world, bounds).Found;
        var reduced = new Explorer(bounds).Run();
        Assert.Equal((all.Whole, all.Detail), (reduced.Whole, reduced.Detail));
        Assert.True(reduced.Reached.States <= all.Reached.States, world);
        Assert.True(reduced.Reached.Steps < all.Reached.Steps, world);
    }

    /// <summary>Every step in every order, searched once for both tests.</summary>
    private static (List<ExplorationProgress> Depths, Exploration Found) All(string world, ExploreBounds bounds) =>
        s_all.TryGetValue(world, out var all) ? all : s_all[world] = Depths(bounds with { Reductions = Reductions.None });

    private static (List<ExplorationProgress> Depths, Exploration Found) Depths(ExploreBounds bounds)
    {
        var depths = new List<ExplorationProgress>();
        var found = new Explorer(bounds).Run(depths.Add);
        Assert.Null(found.Detail);
        Assert.True(found.Whole);
        return (depths, found);
    }
}
