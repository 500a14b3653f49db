using Quorate.Simulation.Explore;

namespace Quorate.Simulation.Tests.Explore;

/// <summary>Checks that the partial-order reduction hides no state and no violation.</summary>
[Trait("Tier", "Slow")]
public class ReductionTests
{
    private static readonly Dictionary<string, (List<ExplorationProgress> Depths, Exploration Found)> s_unreduced = [];

    /// <summary>
    /// Gets the cases of this tier. Only ./test --full runs the two that take longest without the reduction.
    /// </summary>
    public static IEnumerable<object[]> Cases =>
        ((IEnumerable<object[]>)AllCases).Where(static w =>
            Amounts.Full || w is not (["duels", _] or [_, ExploreBounds { Protocol: "pbft" }])
        );

    private static TheoryData<string, ExploreBounds> AllCases =>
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
                "duplicated messages",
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
                "PBFT, a Byzantine primary and a view change",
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

    /// <summary>The reduced search reaches every state at the same depth, with fewer steps.</summary>
    [Theory]
    [MemberData(nameof(Cases))]
    public void One_order_of_commuting_steps_reaches_every_state(string name, ExploreBounds bounds)
    {
        var (all, reduced) = (SearchUnreduced(name, bounds).Depths, Depths(bounds with { Reductions = Reductions.Order }).Depths);
        Assert.Equal(all.Select(e => (e.Depth, e.States, e.Frontier)), reduced.Select(e => (e.Depth, e.States, e.Frontier)));
        Assert.True(reduced[^1].Steps < all[^1].Steps, $"{name}: {reduced[^1].Steps} of {all[^1].Steps} steps");
        Assert.Equal(all[^1].Steps, reduced[^1].Steps + reduced[^1].LeftOut);
    }

    /// <summary>Omitting the steps that change nothing yields fewer states and the same result.</summary>
    [Theory]
    [MemberData(nameof(Cases))]
    public void Omitting_steps_without_effect_does_not_change_the_result(string name, ExploreBounds bounds)
    {
        var all = SearchUnreduced(name, bounds).Found;
        var reduced = new Explorer(bounds).Run();
        Assert.Equal((all.Whole, all.Detail), (reduced.Whole, reduced.Detail));
        Assert.True(reduced.Reached.States <= all.Reached.States, name);
        Assert.True(reduced.Reached.Steps < all.Reached.Steps, name);
    }

    /// <summary>Searches without any reduction. Both tests share the result.</summary>
    private static (List<ExplorationProgress> Depths, Exploration Found) SearchUnreduced(string name, ExploreBounds bounds) =>
        s_unreduced.TryGetValue(name, out var all) ? all : s_unreduced[name] = Depths(bounds with { Reductions = Reductions.None });

    private static (List<ExplorationProgress> Depths, Exploration Found) Depths(ExploreBounds bounds)
    {
        var depths = new List<ExplorationProgress>();
        var found = new Explorer(bounds).Run(depths.Add);
        Assert.Null(found.Detail);
        Assert.True(found.Whole);
        return (depths, found);
    }
}
