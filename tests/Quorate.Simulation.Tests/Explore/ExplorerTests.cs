using Quorate.Simulation.Explore;

namespace Quorate.Simulation.Tests.Explore;

/// <summary>Explores all interleavings of real protocol cores within small bounds.</summary>
[Trait("Tier", "Slow")]
public class ExplorerTests
{
    [Theory]
    [InlineData(3, 0, 0, 1)]
    [InlineData(2, 1, 1, 1)]
    [InlineData(1, 2, 2, 2)]
    public void A_complete_search_finds_no_violation(int members, int proposals, int crashes, int timeouts)
    {
        var found = new Explorer(
            new ExploreBounds
            {
                Members = members,
                Proposals = proposals,
                Crashes = crashes,
                Timeouts = timeouts,
            }
        ).Run();
        Assert.Null(found.Detail);
        Assert.True(found.Whole);
    }

    /// <summary>Gets bounds that cover each feature of each protocol, as large as the time for a test allows.</summary>
    public static TheoryData<string, ExploreBounds> Cases =>
        new()
        {
            {
                "duplicated messages",
                new()
                {
                    Proposals = 0,
                    Timeouts = 1,
                    Doubles = 1,
                }
            },
            {
                "snapshots and crashes",
                new()
                {
                    Led = true,
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 1,
                    Snapshots = 1,
                    Crashes = 1,
                }
            },
            {
                "an installed snapshot",
                new()
                {
                    Led = true,
                    Proposals = 1,
                    Timeouts = 0,
                    Snapshots = 1,
                    Crashes = 1,
                    Beats = 1,
                }
            },
            {
                "reads",
                new()
                {
                    Led = true,
                    Proposals = 1,
                    Timeouts = 1,
                    Reads = 1,
                }
            },
            {
                "membership",
                new()
                {
                    Led = true,
                    Members = 2,
                    Proposals = 0,
                    Timeouts = 1,
                    Changes = 2,
                    Beats = 1,
                }
            },
            {
                "transfers",
                new()
                {
                    Led = true,
                    Proposals = 1,
                    Timeouts = 1,
                    Transfers = 1,
                }
            },
            {
                "Multi-Paxos",
                new()
                {
                    Protocol = "multi-paxos",
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 2,
                    Crashes = 1,
                }
            },
            {
                "Multi-Paxos, snapshots",
                new()
                {
                    Protocol = "multi-paxos",
                    Led = true,
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 1,
                    Snapshots = 1,
                    Crashes = 1,
                }
            },
            {
                "Multi-Paxos, membership",
                new()
                {
                    Protocol = "multi-paxos",
                    Led = true,
                    Members = 2,
                    Proposals = 0,
                    Timeouts = 1,
                    Changes = 2,
                    Beats = 1,
                }
            },
            {
                "Multi-Paxos, reads",
                new()
                {
                    Protocol = "multi-paxos",
                    Led = true,
                    Proposals = 1,
                    Timeouts = 1,
                    Reads = 1,
                }
            },
            {
                "registers",
                new()
                {
                    Protocol = "caspaxos",
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 1,
                    Reads = 1,
                }
            },
            {
                "registers and crashes",
                new()
                {
                    Protocol = "caspaxos",
                    Proposals = 2,
                    Timeouts = 1,
                    Crashes = 1,
                }
            },
            {
                "registers in a changing group",
                new()
                {
                    Protocol = "caspaxos",
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 0,
                    Changes = 1,
                }
            },
            {
                "reset links",
                new()
                {
                    Led = true,
                    Proposals = 0,
                    Timeouts = 1,
                    Resets = 1,
                }
            },
            {
                "ZAB",
                new()
                {
                    Protocol = "zab",
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 2,
                    Crashes = 1,
                }
            },
            {
                "ZAB, reset links",
                new()
                {
                    Protocol = "zab",
                    Led = true,
                    Proposals = 1,
                    Timeouts = 1,
                    Resets = 1,
                }
            },
            {
                "ZAB, snapshots",
                new()
                {
                    Protocol = "zab",
                    Led = true,
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 1,
                    Snapshots = 1,
                    Crashes = 1,
                }
            },
            {
                "ZAB, membership",
                new()
                {
                    Protocol = "zab",
                    Led = true,
                    Members = 2,
                    Proposals = 0,
                    Timeouts = 1,
                    Changes = 2,
                    Beats = 1,
                }
            },
            {
                "Totem, a ring of three that loses its token",
                new()
                {
                    Protocol = "totem",
                    Led = true,
                    Proposals = 0,
                    Timeouts = 1,
                }
            },
            // This search adds only about 1,000 states per step, so it needs a high depth to reach the limit of the full tier.
            {
                "Totem, a ring of two that loses its token",
                new()
                {
                    Protocol = "totem",
                    Led = true,
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 1,
                    Depth = 2_000,
                }
            },
            {
                "Totem, the first ring",
                new()
                {
                    Protocol = "totem",
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 2,
                    Crashes = 1,
                }
            },
            {
                "Totem, snapshots",
                new()
                {
                    Protocol = "totem",
                    Led = true,
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 1,
                    Snapshots = 1,
                    Crashes = 1,
                }
            },
            {
                "Totem, membership",
                new()
                {
                    Protocol = "totem",
                    Led = true,
                    Members = 2,
                    Proposals = 0,
                    Timeouts = 1,
                    Changes = 2,
                    Beats = 1,
                }
            },
            {
                "Totem, reads",
                new()
                {
                    Protocol = "totem",
                    Led = true,
                    Proposals = 1,
                    Timeouts = 1,
                    Reads = 1,
                }
            },
            {
                "Totem, reset links",
                new()
                {
                    Protocol = "totem",
                    Led = true,
                    Proposals = 1,
                    Timeouts = 0,
                    Resets = 1,
                    Beats = 1,
                }
            },
            {
                "PBFT, a Byzantine backup that later becomes the primary",
                new()
                {
                    Protocol = "pbft",
                    Members = 4,
                    Led = true,
                    Proposals = 1,
                    Timeouts = 1,
                }
            },
            {
                "PBFT, one Byzantine member and crashes",
                new()
                {
                    Protocol = "pbft",
                    Members = 4,
                    Proposals = 0,
                    Timeouts = 0,
                    Crashes = 1,
                }
            },
            {
                "PBFT, three correct members",
                new()
                {
                    Protocol = "pbft",
                    Proposals = 1,
                    Timeouts = 1,
                    Crashes = 1,
                }
            },
            {
                "primary-backup, two primaries",
                new()
                {
                    Protocol = "primary-backup",
                    Led = true,
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 1,
                }
            },
            {
                "primary-backup, a crash",
                new()
                {
                    Protocol = "primary-backup",
                    Led = true,
                    Members = 2,
                    Timeouts = 0,
                    Crashes = 1,
                }
            },
            {
                "two-phase commit",
                new()
                {
                    Protocol = "2pc",
                    Members = 2,
                    Proposals = 1,
                    Timeouts = 2,
                    Crashes = 1,
                }
            },
            {
                "primary-backup, reads",
                new()
                {
                    Protocol = "primary-backup",
                    Led = true,
                    Members = 2,
                    Proposals = 0,
                    Timeouts = 1,
                    Reads = 1,
                }
            },
        };

    /// <summary>The cases that every tier searches completely. The others are searched breadth first up to the tier's limit.</summary>
    private static readonly string[] s_exhausted =
    [
        "snapshots and crashes",
        "registers",
        "registers in a changing group",
        "ZAB, snapshots",
        "ZAB, reset links",
        "two-phase commit",
        "primary-backup, reads",
        "primary-backup, a crash",
        "primary-backup, two primaries",
    ];

    [Theory]
    [MemberData(nameof(Cases))]
    public void No_invariant_is_violated_within_the_bounds(string what, ExploreBounds bounds)
    {
        bool isExhaustive = s_exhausted.Contains(what);
        long limit = (long)Amounts.Of(isExhaustive ? 75_000u : 4_000u, 1_500_000);
        var found = new Explorer(bounds with { States = limit }).Run();
        Assert.True(found.Detail is null, $"{what}: {found.Detail}\n{string.Join('\n', found.Trace)}");
        if (isExhaustive)
            Assert.True(found.Whole, $"{what}: the search no longer ends within {limit} states");
        else
            Assert.True(found.Reached.States >= (found.Whole ? 75_000 : limit), $"{what}: only {found.Reached.States} states");
    }

    /// <summary>
    /// Any timer may fire in this search, so a timeout does not imply a crash. Three-phase commit assumes that it does
    /// (atomic-commit.md §4.4).
    /// </summary>
    [Fact]
    public void Three_phase_commit_violates_agreement_when_a_member_is_only_slow()
    {
        var found = new Explorer(
            new ExploreBounds
            {
                Protocol = "3pc",
                Members = 2,
                Proposals = 1,
                Timeouts = 3,
                States = 150_000,
            }
        ).Run();
        Assert.StartsWith("Agreement", found.Detail, StringComparison.Ordinal);
    }

    /// <summary>
    /// Explores one PBFT slot with four members. A Byzantine primary may send a different batch to each backup and vote for any of them. A
    /// backup that sees two batches starts a view change. Only ./test --full completes this search.
    /// </summary>
    [Fact]
    public void A_Byzantine_primary_and_a_view_change_violate_no_invariant()
    {
        var bounds = new ExploreBounds
        {
            Protocol = "pbft",
            Members = 4,
            Proposals = 1,
            Timeouts = 0,
        };
        long limit = (long)Amounts.Of(8_000, 1_500_000);
        var found = new Explorer(bounds with { States = limit }).Run();
        Assert.True(found.Detail is null, $"{found.Detail}\n{string.Join('\n', found.Trace)}");
        Assert.Equal(Amounts.Full, found.Whole);
        Assert.InRange(found.Reached.States, Math.Min(limit, 150_000), 1_000_000);
    }

    [Fact]
    public void The_same_bounds_produce_the_same_search()
    {
        var bounds = new ExploreBounds
        {
            Proposals = 1,
            Crashes = 1,
            Timeouts = 2,
            Depth = (int)Amounts.Of(8, 12),
        };
        var (one, other) = (new Explorer(bounds).Run(), new Explorer(bounds).Run());
        Assert.Equal(one.Reached, other.Reached);
        Assert.Equal(bounds.Depth, one.Reached.Depth);
        Assert.False(one.Whole);
    }

    /// <summary>Whichever of three members times out first, the resulting states differ only in the members' names.</summary>
    [Fact]
    public void Members_are_interchangeable()
    {
        var begun = new Explorer(new ExploreBounds { Proposals = 0, Depth = 1 }).Run();
        Assert.Equal(2, begun.Reached.States);
        Assert.Equal(3, begun.Reached.Steps + begun.Reached.LeftOut);
    }

    [Fact]
    public void The_search_stops_at_its_state_limit()
    {
        var found = new Explorer(new ExploreBounds { States = 100 }).Run();
        Assert.False(found.Whole);
        Assert.InRange(found.Reached.States, 100, 120);
    }

    /// <summary>
    /// Member 1 is the established leader of the first term, and no message is in flight. The possible steps are a proposal by the leader,
    /// and the expiry of its lease at either follower.
    /// </summary>
    [Fact]
    public void A_search_can_start_with_an_established_leader()
    {
        var found = new Explorer(
            new ExploreBounds
            {
                Led = true,
                Proposals = 1,
                Timeouts = 0,
                Depth = 1,
            }
        ).Run();
        Assert.Null(found.Detail);
        Assert.Equal(3, found.Reached.Steps);
        Assert.Equal(3, found.Reached.States);
    }
}
