using Quorate.Primitives.Groups;
using Quorate.Primitives.Tests.RowStores;
using Quorate.Primitives.Tests.RowStores.Groups;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>
/// Tests the catalog row of a primary-backup partition, which is also its configuration (partitions.md §7). Partition 1 is on members 1 to
/// 3, whose directory ids equal their member ids.
/// </summary>
public sealed class PrimaryBackupCatalogTests
{
    private readonly TestCatalog _catalog = new(CatalogedViews.Instance);

    public PrimaryBackupCatalogTests()
    {
        _catalog.Begin("cache", protocol: GroupRow.PrimaryBackup);
        for (byte m = 1; m <= 3; m++)
            Register(m, m);
        Elect(1);
    }

    private GroupPartition Partition => _catalog.Group("cache").Partitions[0];

    private View Row => View.Decode(CatalogRows.View(_catalog.Root.Leader.Store.RowsOf(PrimitiveKind.Groups, "groups"u8), 1))!;

    private string Holders => string.Join(' ', Partition.Present.Members.Select(m => $"{m.Id.Value}:{m.Directory}"));

    private static ReplicaIncarnation Replica(int member, int directory = 0) =>
        new(new ReplicaId((byte)member), (ulong)(directory == 0 ? member : directory), 1);

    private AnswerCode Submit(ViewRequest request) =>
        _catalog
            .Send(GroupOperation.View, w =>
            {
                w.Int32(1);
                w.Sized(request.Encode().Span);
            })
            .Code;

    private AnswerCode Change(ViewRequestKind kind, ReplicaIncarnation by, ReplicaIncarnation of, params ReplicaIncarnation[] silent) =>
        Submit(
            new ViewRequest(kind, by, of)
            {
                Term = Row.Term,
                Version = Row.Version,
                Silent = silent,
            }
        );

    private void Register(int member, int directory) =>
        Submit(new ViewRequest(ViewRequestKind.Register, Replica(member, directory)) { Version = Row?.Version ?? 1, Well = true });

    private void Elect(int member) => Change(ViewRequestKind.Elect, default, Replica(member), Row.Primary);

    private Answer Move(int coming, int going) => _catalog.Send(GroupOperation.Move, w =>
        {
            var newcomer = new ConfiguredMember(new ReplicaId((byte)coming), (ulong)coming, true, $"host{coming}:1");
            w.Int32(1);
            w.Int64(_catalog.Group("cache").Version);
            w.Sized((coming == 0 ? ClusterConfiguration.None : new ClusterConfiguration([newcomer])).Encode());
            w.Byte((byte)going);
        });

    [Fact]
    public void A_new_replica_starts_as_a_learner_and_the_old_one_leaves_when_it_is_in_sync()
    {
        Assert.Equal(AnswerCode.Done, Move(4, 3).Code);
        Assert.Equal("in sync: 1 2 3, learners: 4", Membership());
        Register(4, 4);
        Assert.Equal("in sync: 1 2 3, learners: 4", Membership());
        Change(ViewRequestKind.Add, Replica(1), Replica(4));
        Assert.Equal("in sync: 1 2 4, learners: none", Membership());
        Assert.Equal(("1:1 2:2 4:4", false), (Holders, Partition.IsMoving));
        Assert.True(Partition.HasLeft(new ReplicaId(3), 3));
    }

    [Fact]
    public void A_primary_that_is_being_moved_leaves_when_another_has_taken_over()
    {
        Move(4, 1);
        Register(4, 4);
        Change(ViewRequestKind.Add, Replica(1), Replica(4));
        Assert.Equal(("in sync: 1 2 3 4, learners: none", true), (Membership(), Partition.IsMoving));
        Change(ViewRequestKind.Resign, Replica(1), Replica(4));
        Assert.Equal(("in sync: 2 3 4, learners: none", false), (Membership(), Partition.IsMoving));
        Assert.Equal(Replica(4), Row.Primary);
    }

    [Fact]
    public void A_canceled_move_leaves_the_replicas_unchanged()
    {
        Move(4, 3);
        Register(4, 4);
        Assert.Equal(AnswerCode.Done, Move(0, 4).Code);
        Assert.Equal(("in sync: 1 2 3, learners: none", "1:1 2:2 3:3", false), (Membership(), Holders, Partition.IsMoving));
        Assert.Equal([(new ReplicaId(4), 4ul)], Partition.Left);
    }

    /// <summary>Otherwise, its report that a deleted group has ended would be ignored, and the name would stay taken forever.</summary>
    [Fact]
    public void A_member_that_returns_with_another_directory_is_recorded_with_that_directory()
    {
        Register(3, 33);
        Assert.Equal("1:1 2:2 3:33", Holders);
        Move(4, 3);
        Register(3, 34);
        Register(4, 4);
        Change(ViewRequestKind.Add, Replica(1), Replica(4));
        Assert.True(Partition.HasLeft(new ReplicaId(3), 33) && Partition.HasLeft(new ReplicaId(3), 34));
    }

    /// <summary>
    /// Members 2 and 3 are out of sync and member 1 serves alone, so their reports do not show that the partition has stopped serving.
    /// </summary>
    [Fact]
    public void The_last_replica_in_sync_must_end_a_deleted_partition()
    {
        Change(ViewRequestKind.Remove, Replica(1), Replica(2));
        Change(ViewRequestKind.Remove, Replica(1), Replica(3));
        _catalog.Delete("cache");
        _catalog.Over(1, 2, 5);
        _catalog.Over(1, 3, 5);
        Assert.Contains("may still serve", _catalog.Forget("cache").Reason, StringComparison.Ordinal);
        _catalog.Over(1, 1, 5);
        Assert.Equal(AnswerCode.Done, _catalog.Forget("cache").Code);
    }

    [Fact]
    public void An_operator_can_promote_a_stale_replica_only_when_no_replica_is_in_sync()
    {
        Change(ViewRequestKind.Remove, Replica(1), Replica(2));
        Assert.Contains("there is a primary", Promote(2).Reason, StringComparison.Ordinal);
        Change(ViewRequestKind.Elect, default, default, Row.InSync);
        Assert.Contains("takes over without a loss", Promote(3).Reason, StringComparison.Ordinal);
        Assert.Contains("does not hold", Promote(4).Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.Done, Promote(2).Code);
        Assert.Equal((Replica(2), Row.Term, 1L), (Row.Primary, Row.LossTerm, Row.Losses));
        Assert.Equal("in sync: 2, learners: 1 3", Membership());
    }

    [Fact]
    public void With_asynchronous_replication_a_failover_records_a_possible_loss()
    {
        byte[] row = CatalogedViews.Instance.CreateInitial(TestCatalog.Three, isAsynchronous: true);
        ulong Next(ViewRequestKind kind, ReplicaIncarnation by, ReplicaIncarnation of, params ReplicaIncarnation[] silent)
        {
            var now = View.Decode(row)!;
            var request = new ViewRequest(kind, by, of)
            {
                Term = now.Term,
                Version = now.Version,
                Silent = silent,
            };
            row = CatalogedViews.Instance.Decide(row, request.Encode().Span)!;
            return View.Decode(row)!.LossTerm;
        }
        static ReplicaIncarnation NeverStarted(int member) => Replica(member) with { Run = 0 };
        Assert.Equal(0ul, Next(ViewRequestKind.Elect, default, NeverStarted(1))); // the first primary cannot have lost anything
        Assert.Equal(0ul, Next(ViewRequestKind.Resign, NeverStarted(1), NeverStarted(2)));
        Assert.Equal(3ul, Next(ViewRequestKind.Elect, default, NeverStarted(3), NeverStarted(2)));
    }

    private Answer Promote(int member) => _catalog.Send(GroupOperation.Promote, w =>
        {
            w.Text("cache");
            w.Int32(1);
            w.Byte((byte)member);
        });

    [Fact]
    public void A_replica_cannot_admit_or_dismiss_a_replica_or_accept_a_loss()
    {
        var before = Row;
        Assert.Equal(AnswerCode.No, Change(ViewRequestKind.Admit, default, Replica(4)));
        Assert.Equal(AnswerCode.No, Change(ViewRequestKind.Dismiss, default, Replica(3)));
        Assert.Equal(AnswerCode.No, Change(ViewRequestKind.AcceptLoss, default, Replica(3)));
        Assert.Equal(before, Row);
    }

    private string Membership() => $"in sync: {Text(Row.InSync)}, learners: {(Row.Learners.Length == 0 ? "none" : Text(Row.Learners))}";

    private static string Text(ReplicaIncarnation[] replicas) => string.Join(' ', replicas.Select(s => s.Id.Value));
}
