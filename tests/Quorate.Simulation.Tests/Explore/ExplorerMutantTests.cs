#if MUTANTS
using Quorate.Simulation.Explore;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Explore;

/// <summary>
/// Checks that the explorer finds the shortest path to each planted bug. Without the bug, a search to the same depth finds nothing.
/// </summary>
[Trait("Category", "Mutants")]
public class ExplorerMutantTests(ITestOutputHelper output)
{
    private static ExploreBounds Backups =>
        new()
        {
            Protocol = "primary-backup",
            Led = true,
            Members = 2,
            Timeouts = 0,
        };

    public static TheoryData<Mutant, string, ExploreBounds> Planted =>
        new()
        {
            {
                Mutant.CountSelfAtAppend,
                "QuorumDurable",
                new() { Proposals = 0, Timeouts = 1 }
            },
            {
                Mutant.AckUngated,
                "AckDurable",
                new() { Proposals = 0, Timeouts = 1 }
            },
            {
                Mutant.VoteForgottenInTerm,
                "VoteOncePerTerm",
                new() { Proposals = 0, Timeouts = 2 }
            },
            {
                Mutant.StaleVoteCounted,
                "ElectionSafety",
                new() { Proposals = 0, Timeouts = 2 }
            },
            {
                Mutant.VoteRequestUngated,
                "ClaimedLogDurable",
                new() { Proposals = 0, Timeouts = 2 }
            },
            {
                Mutant.TruncateUnconditionally,
                "QuorumDurable",
                new() { Proposals = 1, Timeouts = 1 }
            },
            {
                Mutant.StaleRejectionUsed,
                "MatchBelowNext",
                new() { Proposals = 1, Timeouts = 1 }
            },
            {
                Mutant.ReadIndexBeforeOwnTerm,
                "ReadIndexFresh",
                new()
                {
                    Members = 1,
                    Proposals = 0,
                    Crashes = 1,
                    Timeouts = 2,
                    Reads = 1,
                }
            },
            {
                Mutant.ConfigurationBeforeOwnTerm,
                "ChangeAfterOwnTerm",
                new()
                {
                    Members = 2,
                    Proposals = 0,
                    Timeouts = 1,
                    Changes = 1,
                }
            },
            {
                Mutant.ReceivedCountsAsHeld,
                "DurableAruNotAboveDurable",
                new()
                {
                    Protocol = "totem",
                    Members = 2,
                    Proposals = 0,
                    Timeouts = 1,
                }
            },
            {
                Mutant.OneHolderDecides,
                "DecidedIsDurableAtMajority",
                new()
                {
                    Protocol = "totem",
                    Members = 2,
                    Proposals = 0,
                    Timeouts = 1,
                }
            },
            {
                Mutant.WordUngated,
                "RingSeqGrowsAndIsDurable",
                new()
                {
                    Protocol = "totem",
                    Members = 2,
                    Proposals = 0,
                    Timeouts = 1,
                }
            },
            {
                Mutant.ReadAnsweredLocally,
                "ReadIndexFresh",
                new()
                {
                    Protocol = "totem",
                    Led = true,
                    Proposals = 1,
                    Timeouts = 0,
                    Reads = 1,
                }
            },
            { Mutant.BackupAckUngated, "AckIsDurable", Backups with { Led = false, Proposals = 0, Timeouts = 1 } },
            { Mutant.PrimaryCountsUnsynced, "InSyncHasCommitted", Backups },
            { Mutant.CommitsOldTerm, "CommitsOwnTerm", Backups with { Timeouts = 1 } },
            { Mutant.TermKeptOverRestart, "OnePrimaryPerTerm", Backups with { Crashes = 1 } },
            {
                Mutant.PbftTakesSecondOrder,
                "OnePrePreparePerViewAndSlot",
                new()
                {
                    Protocol = "pbft",
                    Members = 4,
                    Proposals = 0,
                    Timeouts = 0,
                }
            },
            {
                Mutant.PbftForgetsPrepared,
                "PKeepsHighestViewPerSlot",
                new()
                {
                    Protocol = "pbft",
                    Members = 4,
                    Proposals = 0,
                    Timeouts = 0,
                }
            },
            {
                Mutant.PbftCommitsBeforeDisk,
                "CommitSentOnlyIfPreparedDurable",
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
                Mutant.PbftPreparesBeforeDisk,
                "PrepareSentOnlyIfPrePrepareDurable",
                new()
                {
                    Protocol = "pbft",
                    Members = 4,
                    Proposals = 0,
                    Timeouts = 0,
                    Crashes = 1,
                }
            },
        };

    [Theory]
    [MemberData(nameof(Planted))]
    public void The_shortest_path_to_a_planted_bug_is_found(Mutant mutant, string invariant, ExploreBounds bounds)
    {
        bounds = bounds with { States = 400_000 };
        var found = new Explorer(bounds) { Mutant = mutant }.Run();
        foreach (string line in found.Trace)
            output.WriteLine(line);
        Assert.Equal(invariant, found.Broken);
        Assert.Equal(found.Reached.Depth, found.Trace.Count);

        // The reduction omits no shorter path. In the other tiers, ReductionTests check the reduction without planted bugs.
        if (Amounts.Full)
        {
            var whole = new Explorer(bounds with { Reductions = Reductions.None, States = long.MaxValue }) { Mutant = mutant }.Run();
            Assert.Equal(found.Trace.Count, whole.Trace.Count);
            Assert.True(found.Reached.Steps <= whole.Reached.Steps);
        }

        // Replaying the path from its file reproduces the violation.
        var replayed = PlantedBug.With(mutant, () => ExploredPath.Replay(ExploredPath.Write(bounds, found.Trace)));
        Assert.Equal(invariant, replayed.Broken);

        if (Amounts.Full)
            Assert.Null(new Explorer(bounds with { Depth = found.Reached.Depth }).Run().Detail); // without the bug
    }
}
#endif
