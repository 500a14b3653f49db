using Quorate.Protocols.CasPaxos;

namespace Quorate.Protocols.Tests.CasPaxos;

/// <summary>Changes of the group step by step (paxos.md §8.6, bugs 15 and 16): what an operator sees, and the schedules that lose a chosen state when a rule is left out.</summary>
public class GroupTests
{
    private static string MembersAt(RegisterBench w, int node) =>
        string.Join(' ', w.State(node).Epoch.Configuration.Members.Select(m => m.Id.Value + (m.Voter ? "" : "?")));

    private static string? Answered(RegisterBench w, long proposal, params int[] among)
    {
        w.Pass(2_000_000, among);
        return w.AnswerOf(proposal);
    }

    [Fact]
    public void A_group_grows_from_three_to_five_and_shrinks_to_three()
    {
        var w = new RegisterBench(3, standBy: 2);
        w.Write(1, "a");
        w.Bench.Settle();
        foreach (int newcomer in (int[])[4, 5])
        {
            Assert.Equal("Done", Answered(w, w.Add(1, newcomer)));
            w.Pass(3_000_000); // it catches up and takes its vote
            Assert.True(w.State(newcomer).Votes);
            Assert.True(w.State(newcomer).Registers.ContainsKey("k"));
            Assert.Equal("Done", Answered(w, w.Write(newcomer, "by " + newcomer)));
        }
        Assert.All(Enumerable.Range(1, 5), i => Assert.Equal("1 2 3 4 5", MembersAt(w, i)));
        w.Bench.Crash(1);
        w.Bench.Crash(2);
        Assert.Equal("Done by 5", Answered(w, w.Read(3)));
        w.Start(1);
        w.Start(2);
        Assert.Equal("Done", Answered(w, w.Remove(4, 1)));
        Assert.Equal("Done", Answered(w, w.Remove(3, 2)));
        Assert.Equal("3 4 5", MembersAt(w, 1)); // it was told
        Assert.Equal("Refused", w.AnswerOf(w.Read(1)));
        w.Bench.Crash(3);
        Assert.Equal("Done by 5", Answered(w, w.Read(4)));
    }

    [Fact]
    public void A_member_without_its_disk_comes_back_by_itself()
    {
        var w = new RegisterBench(3);
        w.Write(1, "a");
        w.Bench.Settle();
        w.Bench.Wipe(3, 0xE3);
        w.Bench.Start(3);
        Assert.NotNull(w.State(3).InactiveReason);
        Assert.Equal("Refused", w.AnswerOf(w.Read(3)));
        w.Link(3);
        w.Pass(3_000_000);
        Assert.Equal("1 2 3", MembersAt(w, 1));
        Assert.Equal(2, w.State(1).Epoch.Number); // two changes, never one
        Assert.True(w.State(3).Votes);
        w.Bench.Crash(1);
        Assert.Equal("Done a", Answered(w, w.Read(3)));
        Assert.Equal("Done", Answered(w, w.Write(3, "b")));
    }

    [Fact]
    public void What_cannot_be_is_refused_with_its_reason()
    {
        var w = new RegisterBench(3, standBy: 1);
        string? Reason(long proposal) => w.Bench.Answers.Find(a => a.Proposal == proposal)?.Reason;
        Assert.Contains(
            "one voter",
            Reason(w.Change(1, c => c.Without(new ReplicaId(1)).Without(new ReplicaId(2)))),
            StringComparison.Ordinal
        );
        Assert.Contains("last voter", Reason(w.Change(1, _ => ClusterConfiguration.None)), StringComparison.Ordinal);
        Assert.Contains(
            "cannot be demoted",
            Reason(w.Change(1, c => c.With(c.Members[1] with { Voter = false }))),
            StringComparison.Ordinal
        );
        Assert.Contains("not participating", Reason(w.Change(4, c => c)), StringComparison.Ordinal);
        w.Bench.Crash(3);
        w.Bench.Tell(1, new LinkDown(new ReplicaId(3)));
        Assert.Contains("no majority", Reason(w.Remove(1, 2)), StringComparison.Ordinal);
        long first = w.Remove(1, 3),
            second = w.Add(1, 4);
        Assert.Contains("in progress", Reason(second), StringComparison.Ordinal);
        Assert.Equal("Done", Answered(w, first, 1, 2));
    }

    // Nobody hears of the decision but those who voted for it: they find out.
    [Fact]
    public void A_change_whose_driver_is_gone_comes_about()
    {
        var w = new RegisterBench(3, standBy: 1);
        long added = w.Add(1, 4);
        while (w.State(1).Epoch.Number == 0)
        {
            for (int i = 1; i <= 3; i++)
                w.Bench.Complete(i);
            if (w.Bench.Flying.FirstOrDefault(f => f.Message is not EpochTold) is { } next)
                w.Bench.Arrive(next);
        }
        Assert.Equal("Done", w.AnswerOf(added));
        w.Bench.Crash(1);
        w.Bench.Drop(f => f.Message is EpochTold);
        Assert.All([2, 3], i => Assert.Equal(0, w.State(i).Epoch.Number));
        w.Pass(4_000_000, 2, 3, 4);
        Assert.All([2, 3, 4], i => Assert.Equal("1 2 3 4", MembersAt(w, i)));
    }

    [Fact]
    public void A_change_begun_by_one_is_ended_by_another()
    {
        var w = new RegisterBench(3);
        w.Bench.Wipe(3, 0xE3);
        w.Start(3);
        while (w.State(1).Change is null && w.State(2).Change is null)
        {
            w.Bench.NowMicros += 1_000;
            w.Bench.Wake(1);
            w.Bench.Wake(2);
        }
        int driver = w.State(1).Change is null ? 2 : 1;
        w.Bench.Crash(driver);
        w.Bench.Flying.Clear();
        w.Pass(1_000_000);
        w.Start(driver);
        w.Pass(4_000_000);
        Assert.All([1, 2, 3], i => Assert.True(w.State(i).Votes));
    }

    [Fact]
    public void Twice_grown() => Assert.Equal("Done v", GroupSchedules.Twice_grown());

    [Fact]
    public void A_proposer_that_is_behind() => Assert.Equal("Done new", GroupSchedules.A_proposer_that_is_behind());

    [Fact]
    public void A_lost_disk_under_its_old_name() => Assert.Equal("Done w", GroupSchedules.A_lost_disk_under_its_old_name()); // which was made on top of v

    [Fact]
    public void A_disk_that_comes_back() => Assert.Equal("Done", GroupSchedules.A_disk_that_comes_back());

    [Fact]
    public void A_fence_that_a_crash_takes_away() => Assert.Equal("Done x", GroupSchedules.A_fence_that_a_crash_takes_away());

    [Fact]
    public void A_member_that_was_away() => Assert.Equal("NotFound", GroupSchedules.A_member_that_was_away());

    [Fact]
    public void A_refusal_that_somebody_does_not_know() => Assert.Equal("NotFound", GroupSchedules.A_refusal_that_somebody_does_not_know());
}

#if MUTANTS
/// <summary>The same schedules without the rule that each is about: a promise breaks, or a reader sees what must not be.</summary>
[Trait("Category", "Mutants")]
public class GroupMutantTests
{
    [Theory]
    [InlineData(Mutant.RegisterRescanSkipped, nameof(GroupSchedules.Twice_grown))]
    [InlineData(Mutant.RegisterOlderEpochAnswered, nameof(GroupSchedules.A_proposer_that_is_behind))]
    [InlineData(Mutant.RegisterWipedCounts, nameof(GroupSchedules.A_lost_disk_under_its_old_name))]
    [InlineData(Mutant.RegisterReplacedInOneChange, nameof(GroupSchedules.A_disk_that_comes_back))]
    [InlineData(Mutant.RegisterRescanUngated, nameof(GroupSchedules.A_fence_that_a_crash_takes_away))]
    [InlineData(Mutant.RegisterNewcomerKeepsState, nameof(GroupSchedules.A_member_that_was_away))]
    [InlineData(Mutant.RegisterRefusalForgotten, nameof(GroupSchedules.A_refusal_that_somebody_does_not_know))]
    public void A_planted_bug_breaks_its_schedule(Mutant mutant, string schedule)
    {
        var play = typeof(GroupSchedules).GetMethod(schedule)!.CreateDelegate<Func<string?>>();
        string? honest = play();
        Mutants.Planted = mutant;
        string? seen;
        try
        {
            seen = play();
        }
        catch (InvariantException broken)
        {
            seen = broken.Name;
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
        Assert.NotEqual(honest, seen);
    }
}
#endif
