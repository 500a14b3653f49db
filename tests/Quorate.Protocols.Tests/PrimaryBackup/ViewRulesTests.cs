using Quorate.Protocols.PrimaryBackup;

namespace Quorate.Protocols.Tests.PrimaryBackup;

/// <summary>Tests the functions that the root applies to the catalog row, without and with planted bugs.</summary>
public class ViewRulesTests
{
    internal static readonly (Func<string> Schedule, string End)[] Schedules =
    [
        (ViewSchedules.A_removal_and_its_copy, "term 1 version 6: n1@1, in sync n1@1 n2@1"),
        (ViewSchedules.An_election_by_an_old_row, "term 3 version 6: n1@1, in sync n1@1 n2@1"),
        (ViewSchedules.A_refusal_and_its_copy, "1"),
        (ViewSchedules.A_registration_of_a_lost_directory, "term 2 version 8: n2@1, in sync n2@1, learners n1@1"),
        (ViewSchedules.The_last_in_sync_replica_returns_with_lost_entries, "term 1 version 6: nobody, learners n1@2 n2@1"),
        (ViewSchedules.The_primary_is_back_at_once, "term 2 version 5: n1@2, in sync n1@2 n2@1"),
        (ViewSchedules.A_replica_restarts_empty_before_it_is_added, "term 1 version 7: n1@1, in sync n1@1, learners n2@2"),
        (ViewSchedules.A_replica_leaves_while_enough_stay, "term 1 version 6: n1@1, in sync n1@1 n2@1, learners n3@1"),
        (ViewSchedules.A_replica_moves, "term 1 version 8: n1@1, in sync n1@1 n3@1"),
        (ViewSchedules.Enough_are_in_sync_again, "term 1 version 8: n1@1, in sync n1@1 n3@1, learners n2@1"),
    ];

    [Fact]
    public void Each_schedule_produces_its_expected_row() => Assert.All(Schedules, s => Assert.Equal(s.End, s.Schedule()));

    [Fact]
    public void Without_an_in_sync_replica_only_an_operator_can_name_a_primary()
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
        var vacant = ViewRules.Decide(row, watch.Next(1_010, row)!).View; // replica 1 has long been silent, and no replica reaches it
        Assert.Equal("term 3 version 10: nobody, in sync n1@1, learners n2@1", vacant.ToString());
        Assert.Null(watch.Next(1_020, vacant));
        Assert.Equal(two, watch.MinBehind(1_020, vacant));

        ViewRequest RequestFor(View named, ViewRequestKind kind) =>
            new(kind, Of: two)
            {
                Term = named.Term,
                Version = named.Version,
                Silent = [one],
            };
        Assert.NotNull(ViewRules.Decide(row, RequestFor(row, ViewRequestKind.Elect)).Refusal);
        Assert.NotNull(ViewRules.Decide(row, RequestFor(row, ViewRequestKind.AcceptLoss)).Refusal);
        var accepted = ViewRules.Decide(vacant, RequestFor(vacant, ViewRequestKind.AcceptLoss));
        Assert.Null(accepted.Refusal);
        Assert.Equal("term 4 version 11: n2@1, in sync n2@1, learners n1@1", accepted.View.ToString());
        Assert.Equal(4ul, accepted.View.LossTerm);
        Assert.Equal(1, accepted.View.Losses);
    }

    [Fact]
    public void A_row_and_a_request_survive_a_round_trip()
    {
        var replicas = Enumerable.Range(1, 4).Select(i => new ReplicaIncarnation(new ReplicaId((byte)i), 7UL << i, (ulong)i)).ToArray();
        var row = new View
        {
            Term = 5,
            Version = 77,
            Primary = replicas[1],
            InSync = [replicas[1]],
            Eligible = [replicas[0]],
            Learners = [replicas[2], replicas[3]],
            MinInSync = 2,
            Mode = ReplicationMode.Async,
            Released = true,
            Losses = 3,
            LossTerm = 4,
        };
        Assert.Equal(row, View.Decode(row.Encode().Span));
        var request = new ViewRequest(ViewRequestKind.Elect, replicas[0], replicas[1])
        {
            Term = 5,
            Version = 77,
            Well = true,
            LastTerm = 4,
            Last = 900,
            Silent = replicas,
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
    [InlineData(Mutant.DirectoryTakenUnversioned, nameof(ViewSchedules.A_registration_of_a_lost_directory))]
    [InlineData(Mutant.UncleanStaysInSync, nameof(ViewSchedules.The_last_in_sync_replica_returns_with_lost_entries))]
    [InlineData(Mutant.TermKeptOverRestart, nameof(ViewSchedules.The_primary_is_back_at_once))]
    [InlineData(Mutant.OldRunJoins, nameof(ViewSchedules.A_replica_restarts_empty_before_it_is_added))]
    [InlineData(Mutant.RemovedIsEligible, nameof(ViewSchedules.A_replica_leaves_while_enough_stay))]
    [InlineData(Mutant.EligibleKept, nameof(ViewSchedules.Enough_are_in_sync_again))]
    public void A_planted_bug_changes_the_result_of_its_schedule(Mutant bug, string schedule)
    {
        var (run, end) = Array.Find(Schedules, s => s.Schedule.Method.Name == schedule);
        Assert.NotEqual(end, PlantedBug.With(bug, run));
    }
#endif
}
