using Quorate.Protocols.PrimaryBackup;

namespace Quorate.Protocols.Tests.PrimaryBackup;

/// <summary>The root's functions: each schedule with its end, and the planted bug that ends otherwise.</summary>
public class ViewRulesTests
{
    internal static readonly (Func<string> Schedule, string End)[] Schedules =
    [
        (ViewSchedules.A_removal_and_its_copy, "term 1 version 6: n1@1, in sync n1@1 n2@1"),
        (ViewSchedules.An_election_by_an_old_row, "term 3 version 6: n1@1, in sync n1@1 n2@1"),
        (ViewSchedules.A_refusal_and_its_copy, "1"),
        (ViewSchedules.A_word_of_a_lost_directory, "term 2 version 8: n2@1, in sync n2@1, learners n1@1"),
        (ViewSchedules.The_last_one_comes_back_unwell, "term 1 version 6: nobody, learners n1@2 n2@1"),
        (ViewSchedules.The_primary_is_back_at_once, "term 2 version 5: n1@2, in sync n1@2 n2@1"),
        (ViewSchedules.The_namesake_joins, "term 1 version 7: n1@1, in sync n1@1, learners n2@2"),
        (ViewSchedules.Who_leaves_while_enough_stay, "term 1 version 6: n1@1, in sync n1@1 n2@1, learners n3@1"),
        (ViewSchedules.A_replica_moves, "term 1 version 8: n1@1, in sync n1@1 n3@1"),
        (ViewSchedules.Enough_are_in_sync_again, "term 1 version 8: n1@1, in sync n1@1 n3@1, learners n2@1"),
    ];

    [Fact]
    public void Each_schedule_ends_as_it_must() => Assert.All(Schedules, s => Assert.Equal(s.End, s.Schedule()));

    [Fact]
    public void Without_those_in_sync_nobody_takes_over_but_by_name()
    {
        var (one, two) = (new ReplicaIncarnation(new ReplicaId(1), 1, 1), new ReplicaIncarnation(new ReplicaId(2), 2, 1));
        var row = new View
        {
            Term = 3,
            Version = 9,
            Primary = one,
            InSync = [one],
            Learners = [two],
        };
        var watch = new ViewWatch(0, 100);
        watch.Receive(1_000, new ViewRequest(ViewRequestKind.Report, two) { LastTerm = 2, Last = 7 });
        Assert.Null(watch.Next(790, row));
        var vacant = ViewRules.Decide(row, watch.Next(1_010, row)!).View; // 1 was silent for long, and nobody hears it
        Assert.Equal("term 3 version 10: nobody, in sync n1@1, learners n2@1", vacant.ToString());
        Assert.Null(watch.Next(1_020, vacant));
        Assert.Equal(two, watch.MinBehind(1_020, vacant));

        ViewRequest Word(View named, ViewRequestKind kind) =>
            new(kind, Of: two)
            {
                Term = named.Term,
                Version = named.Version,
                Silent = [one],
            };
        Assert.NotNull(ViewRules.Decide(row, Word(row, ViewRequestKind.Elect)).Refusal);
        Assert.NotNull(ViewRules.Decide(row, Word(row, ViewRequestKind.AcceptLoss)).Refusal);
        var accepted = ViewRules.Decide(vacant, Word(vacant, ViewRequestKind.AcceptLoss));
        Assert.Null(accepted.Refusal);
        Assert.Equal("term 4 version 11: n2@1, in sync n2@1, learners n1@1", accepted.View.ToString());
        Assert.Equal(4ul, accepted.View.LossTerm);
        Assert.Equal(1, accepted.View.Losses);
    }

    [Fact]
    public void A_row_and_a_request_read_as_they_were_written()
    {
        var seats = Enumerable.Range(1, 4).Select(i => new ReplicaIncarnation(new ReplicaId((byte)i), 7UL << i, (ulong)i)).ToArray();
        var row = new View
        {
            Term = 5,
            Version = 77,
            Primary = seats[1],
            InSync = [seats[1]],
            Eligible = [seats[0]],
            Learners = [seats[2], seats[3]],
            MinInSync = 2,
            Mode = ReplicationMode.Async,
            Released = true,
            Losses = 3,
            LossTerm = 4,
        };
        Assert.Equal(row, View.Decode(row.Encode().Span));
        var request = new ViewRequest(ViewRequestKind.Elect, seats[0], seats[1])
        {
            Term = 5,
            Version = 77,
            Well = true,
            LastTerm = 4,
            Last = 900,
            Silent = seats,
        };
        Assert.Equal(request.Encode().Span, ViewRequest.Decode(request.Encode().Span)!.Encode().Span);
        for (int length = 0; length < row.Encode().Length; length++)
            Assert.Null(View.Decode(row.Encode().Span[..length]));
        for (int length = 0; length < request.Encode().Length; length++)
            Assert.Null(ViewRequest.Decode(request.Encode().Span[..length]));
    }

#if MUTANTS
    [Theory]
    [Trait("Category", "Mutants")]
    [InlineData(Mutant.ChangeWithoutVersion, nameof(ViewSchedules.A_removal_and_its_copy))]
    [InlineData(Mutant.ElectedByCachedView, nameof(ViewSchedules.An_election_by_an_old_row))]
    [InlineData(Mutant.RefusalKeepsVersion, nameof(ViewSchedules.A_refusal_and_its_copy))]
    [InlineData(Mutant.DirectoryTakenUnversioned, nameof(ViewSchedules.A_word_of_a_lost_directory))]
    [InlineData(Mutant.UncleanStaysInSync, nameof(ViewSchedules.The_last_one_comes_back_unwell))]
    [InlineData(Mutant.TermKeptOverRestart, nameof(ViewSchedules.The_primary_is_back_at_once))]
    [InlineData(Mutant.OldRunJoins, nameof(ViewSchedules.The_namesake_joins))]
    [InlineData(Mutant.RemovedIsEligible, nameof(ViewSchedules.Who_leaves_while_enough_stay))]
    [InlineData(Mutant.EligibleKept, nameof(ViewSchedules.Enough_are_in_sync_again))]
    public void A_planted_bug_ends_otherwise(Mutant mutant, string schedule)
    {
        var (play, end) = Array.Find(Schedules, s => s.Schedule.Method.Name == schedule);
        Mutants.Planted = mutant;
        try
        {
            Assert.NotEqual(end, play());
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }
#endif
}
