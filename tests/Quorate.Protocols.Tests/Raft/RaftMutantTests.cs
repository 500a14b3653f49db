#if MUTANTS
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Quorate.Protocols.Tests.Raft;

/// <summary>
/// A world that finds nothing proves nothing: each planted bug (raft.md §20) must be caught within so many seeds, and the true core must pass the very seed that catches it. Run with -p:Mutants=true.
/// </summary>
[Trait("Category", "Mutants")]
public class RaftMutantTests(ITestOutputHelper output)
{
    private const ulong Bound = 6_000;

    public static TheoryData<Mutant> Planted =>
        new(
            Enum.GetValues<Mutant>()
                .Where(m => m is >= Mutant.CountSelfAtAppend and <= Mutant.KeepTailOnInstall and not Mutant.DurableByIndexNotTicket)
        );

    [Theory, MemberData(nameof(Planted))]
    public void Is_caught_by_a_world(Mutant mutant)
    {
        for (ulong seed = 0; seed < Bound; seed++)
        {
            if (Failure(mutant, seed) is not { } how)
                continue;
            Assert.Null(Failure(Mutant.None, seed));
            output.WriteLine($"{mutant}: seed {seed}: {how}");
            return;
        }
        Assert.Fail($"{mutant} survived {Bound} seeds");
    }

    /// <summary>Rules that a script plays, beside what worlds meet: the schedule of the first (cut and written again while one disk sleeps through two elections) did not come up in 6,000 seeds.</summary>
    private static readonly Dictionary<Mutant, Action> s_stories = new()
    {
        [Mutant.DurableByIndexNotTicket] = () => new RaftPaperTests().Aba(),
        [Mutant.MatchKeptAcrossTerms] = () => new RaftPaperTests().MatchOfAnEarlierTerm(),
        [Mutant.WipedMemberVotes] = () => new RaftPaperTests().StrangeVotes(),
    };

    public static TheoryData<Mutant> Told => [.. s_stories.Keys];

    [Theory, MemberData(nameof(Told))]
    public void Is_caught_by_a_story(Mutant mutant)
    {
        s_stories[mutant]();
        Mutants.Planted = mutant;
        try
        {
            Assert.ThrowsAny<XunitException>(s_stories[mutant]);
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }

    private static string? Failure(Mutant mutant, ulong seed)
    {
        Mutants.Planted = mutant;
        try
        {
            RaftWorld.Run(seed, Shape(mutant, seed));
            return null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return e.Message.Split('\n')[0];
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }

    /// <summary>One bug needs a rare kind of weather: many elections whose votes come late.</summary>
    private static WorldShape Shape(Mutant mutant, ulong seed) =>
        mutant switch
        {
            Mutant.StaleVoteCounted => WorldShape.Of(seed) with
            {
                Members = 5,
                Spares = 0,
                Membership = false,
                Straggle = 0.3,
                Loss = 0.1,
                FaultMicros = 60_000,
            },
            _ => WorldShape.Of(seed),
        };
}
#endif
