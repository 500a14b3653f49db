#if MUTANTS
using Quorate.Protocols.Zab;
using Xunit.Sdk;

namespace Quorate.Protocols.Tests.Zab;

/// <summary>Each planted bug (zab.md §6, §9) is caught by a schedule that the true code plays whole: a transcript, a seed of the world, or a story of the elections. Run with -p:Mutants=true.</summary>
[Trait("Category", "Mutants")]
public class ZabMutantTests
{
    [Theory]
    [InlineData(Mutant.ZabAcceptedForgotten, "promised-before-the-crash", "Z-LEADER-ONE")]
    [InlineData(Mutant.ZabAckEpochUngated, "cascade", "Z-EPOCH-ONE")]
    [InlineData(Mutant.ZabAckGatedOnTheWriteBefore, "latecomer-under-load", "Z-ACK-DURABLE")]
    [InlineData(Mutant.ZabAckUngated, "latecomer-under-load", "Z-ACK-DURABLE")]
    [InlineData(Mutant.ZabCounterOverflows, "counter-used-up", "Z-CTR-LIMIT")]
    [InlineData(Mutant.ZabDeliversWhileSyncing, "leader-dies-established-alone", "expected delivered")]
    [InlineData(Mutant.ZabLeadsFromBehind, "leader-dies-established-alone", "Z-ELECT-BEST")]
    [InlineData(Mutant.ZabMarkedStands, "marked-promises-nothing", "Z-MARK")]
    [InlineData(Mutant.ZabMarkPromises, "marked-promises-nothing", "Z-ELECT-BEST")]
    [InlineData(Mutant.ZabNewEpochUngated, "cascade", "Z-FOLLOW-ONE")]
    [InlineData(Mutant.ZabOldAckTaken, "acknowledged-in-an-older-epoch", "Z-COMMIT-SAFE")]
    [InlineData(Mutant.ZabProposesEarly, "latecomer-under-load", "Z-ZXID")]
    [InlineData(Mutant.ZabRemovedLeaderStays, "reconfigure-leader-out", "expected leader")]
    [InlineData(Mutant.ZabSelfAcksEarly, "latecomer-under-load", "Z-COMMIT-SAFE")]
    [InlineData(Mutant.ZabSyncLooksForward, "rank-by-epoch", "Z-INTEGRITY")]
    [InlineData(Mutant.ZabUncountedAckCounted, "two-leaders-of-one-epoch", "Z-EPOCH-ONE")]
    public void Is_caught_by_a_transcript(Mutant mutant, string scenario, string how)
    {
        ZabScenarioTests.PlayWhole(scenario);
        var broken = Assert.Throws<InvalidOperationException>(() => With(mutant, () => ZabScenarioTests.PlayWhole(scenario)));
        Assert.Contains(how, broken.Message, StringComparison.Ordinal);
    }

    /// <summary>The number is a seed that was seen to catch it; worlds change, so some hundred after it are tried as well.</summary>
    [Theory]
    [InlineData(Mutant.ZabAttemptIgnored, 815)]
    [InlineData(Mutant.ZabClaimsWhatItApplied, 215)]
    [InlineData(Mutant.ZabCommitsPastItsStream, 70)]
    [InlineData(Mutant.ZabConfigurationNotRolledBack, 170)]
    [InlineData(Mutant.ZabNewQuorumAlone, 0)]
    [InlineData(Mutant.ZabOldEpochFollowed, 2_900)]
    [InlineData(Mutant.ZabOldQuorumAlone, 0)]
    [InlineData(Mutant.ZabReadsBeforeEstablished, 0)]
    public void Is_caught_by_a_world(Mutant mutant, int from)
    {
        for (ulong seed = (ulong)from; seed < (ulong)from + 2_000; seed++)
        {
            if (Record.Exception(() => With(mutant, () => ZabWorld.Run(seed))) is null)
                continue;
            ZabWorld.Run(seed); // and the true code passes
            return;
        }
        Assert.Fail($"{mutant} survived 2,000 seeds");
    }

    /// <summary>Bugs of an oracle break no promise of safety: what they break is progress.</summary>
    private static readonly Dictionary<Mutant, Action> s_stories = new()
    {
        [Mutant.ElectionChallengeUnchecked] = () => new ElectionTests().A_vote_that_shows_no_challenge_is_not_believed(),
        [Mutant.ElectionLeaderUnasked] = () => new ElectionTests().A_leader_that_does_not_say_so_itself_is_none(),
        [Mutant.ElectionStrangersCounted] = () => new ElectionTests().A_stranger_is_not_counted(),
        [Mutant.ElectionVoteKept] = () => new ElectionTests().A_candidate_that_dies_is_forgotten(ElectionKind.Leader),
        [Mutant.ElectionWholeVotesCompared] = () => new ElectionTests().Members_need_not_have_voted_alike(),
        [Mutant.ZabRankedByLength] = () => new ElectionTests().The_most_recent_history_wins(ElectionKind.Fast, nasty: false),
    };

    public static TheoryData<Mutant> Told => [.. s_stories.Keys];

    [Theory, MemberData(nameof(Told))]
    public void Is_caught_by_an_election(Mutant mutant)
    {
        s_stories[mutant]();
        Assert.ThrowsAny<XunitException>(() => With(mutant, s_stories[mutant]));
    }

    private static void With(Mutant mutant, Action play)
    {
        Mutants.Planted = mutant;
        try
        {
            play();
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }
}
#endif
