using Quorate.Primitives.Groups;
using Quorate.Primitives.Tests.RowStores;
using Quorate.Primitives.Tests.RowStores.Groups;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>
/// The row of a primary-backup partition in the catalogue, which is its configuration, too (partitions.md §7). Partition 1 is at members 1
/// to 3, whose directories are their numbers.
/// </summary>
public sealed class PrimaryCatalogueTests
{
    private readonly CatalogueGround _ground = new(CatalogedViews.Instance);

    public PrimaryCatalogueTests()
    {
        _ground.Begin("cache", protocol: GroupRow.PrimaryBackup);
        for (byte m = 1; m <= 3; m++)
            Register(m, m);
        Elect(1);
    }

    private GroupPartition Partition => _ground.Group("cache").Partitions[0];

    private View Row => View.Decode(CatalogRows.View(_ground.Root.Leader.Store.RowsOf(PrimitiveKind.Groups, "groups"u8), 1))!;

    private string Holders => string.Join(' ', Partition.Present.Members.Select(m => $"{m.Id.Value}:{m.Directory}"));

    private static ReplicaIncarnation Seat(int member, int directory = 0) =>
        new(new ReplicaId((byte)member), (ulong)(directory == 0 ? member : directory), 1);

    private AnswerCode Ask(ViewRequest request) =>
        _ground
            .Say(GroupOperation.View, w =>
            {
                w.Int32(1);
                w.Sized(request.Encode().Span);
            })
            .Code;

    private AnswerCode Change(ViewRequestKind kind, ReplicaIncarnation by, ReplicaIncarnation of, params ReplicaIncarnation[] silent) =>
        Ask(
            new ViewRequest(kind, by, of)
            {
                Term = Row.Term,
                Version = Row.Version,
                Silent = silent,
            }
        );

    private void Register(int member, int directory) =>
        Ask(new ViewRequest(ViewRequestKind.Register, Seat(member, directory)) { Version = Row?.Version ?? 1, Well = true });

    private void Elect(int member) => Change(ViewRequestKind.Elect, default, Seat(member), Row.Primary);

    private Answer Move(int coming, int going) => _ground.Say(GroupOperation.Move, w =>
        {
            var newcomer = new ConfiguredMember(new ReplicaId((byte)coming), (ulong)coming, true, $"host{coming}:1");
            w.Int32(1);
            w.Int64(_ground.Group("cache").Version);
            w.Sized((coming == 0 ? ClusterConfiguration.None : new ClusterConfiguration([newcomer])).Encode());
            w.Byte((byte)going);
        });

    [Fact]
    public void Who_comes_learns_first_and_whoever_goes_leaves_when_it_is_in_sync()
    {
        Assert.Equal(AnswerCode.Done, Move(4, 3).Code);
        Assert.Equal("in sync 1 2 3, learns 4", Said());
        Register(4, 4);
        Assert.Equal("in sync 1 2 3, learns 4", Said());
        Change(ViewRequestKind.Add, Seat(1), Seat(4));
        Assert.Equal("in sync 1 2 4, learns ", Said());
        Assert.Equal(("1:1 2:2 4:4", false), (Holders, Partition.IsMoving));
        Assert.True(Partition.HasLeft(new ReplicaId(3), 3));
    }

    [Fact]
    public void A_primary_that_is_to_go_leaves_when_another_one_has_taken_over()
    {
        Move(4, 1);
        Register(4, 4);
        Change(ViewRequestKind.Add, Seat(1), Seat(4));
        Assert.Equal(("in sync 1 2 3 4, learns ", true), (Said(), Partition.IsMoving));
        Change(ViewRequestKind.Resign, Seat(1), Seat(4));
        Assert.Equal(("in sync 2 3 4, learns ", false), (Said(), Partition.IsMoving));
        Assert.Equal(Seat(4), Row.Primary);
    }

    [Fact]
    public void A_move_that_is_called_off_leaves_everything_as_it_was()
    {
        Move(4, 3);
        Register(4, 4);
        Assert.Equal(AnswerCode.Done, Move(0, 4).Code);
        Assert.Equal(("in sync 1 2 3, learns ", "1:1 2:2 3:3", false), (Said(), Holders, Partition.IsMoving));
        Assert.Equal([(new ReplicaId(4), 4ul)], Partition.Left);
    }

    /// <summary>Its word that a deleted group is over would else count for nothing, and the name were taken for ever.</summary>
    [Fact]
    public void A_member_that_comes_back_with_another_directory_is_known_by_that()
    {
        Register(3, 33);
        Assert.Equal("1:1 2:2 3:33", Holders);
        Move(4, 3);
        Register(3, 34);
        Register(4, 4);
        Change(ViewRequestKind.Add, Seat(1), Seat(4));
        Assert.True(Partition.HasLeft(new ReplicaId(3), 33) && Partition.HasLeft(new ReplicaId(3), 34));
    }

    /// <summary>Members 2 and 3 are away, and 1 serves alone: that they have ended the partition stops nobody's lock there.</summary>
    [Fact]
    public void The_last_replica_in_sync_must_end_a_deleted_partition()
    {
        Change(ViewRequestKind.Remove, Seat(1), Seat(2));
        Change(ViewRequestKind.Remove, Seat(1), Seat(3));
        _ground.Delete("cache");
        _ground.Over(1, 2, 5);
        _ground.Over(1, 3, 5);
        Assert.Contains("may still serve", _ground.Forget("cache").Reason, StringComparison.Ordinal);
        _ground.Over(1, 1, 5);
        Assert.Equal(AnswerCode.Done, _ground.Forget("cache").Code);
    }

    [Fact]
    public void An_operator_names_a_member_that_lacks_something_when_nobody_else_is_there()
    {
        Change(ViewRequestKind.Remove, Seat(1), Seat(2));
        Assert.Contains("there is a primary", Promote(2).Reason, StringComparison.Ordinal);
        Change(ViewRequestKind.Elect, default, default, Row.InSync);
        Assert.Contains("takes over without a loss", Promote(3).Reason, StringComparison.Ordinal);
        Assert.Contains("does not hold", Promote(4).Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.Done, Promote(2).Code);
        Assert.Equal((Seat(2), Row.Term, 1L), (Row.Primary, Row.LossTerm, Row.Losses));
        Assert.Equal("in sync 2, learns 1 3", Said());
    }

    [Fact]
    public void Where_answers_do_not_wait_a_new_primary_says_that_some_may_be_lost()
    {
        byte[] row = CatalogedViews.Instance.CreateInitial(CatalogueGround.Three, isAsynchronous: true);
        ulong Next(ViewRequestKind kind, ReplicaIncarnation by, ReplicaIncarnation of, params ReplicaIncarnation[] silent)
        {
            var now = View.Decode(row)!;
            var word = new ViewRequest(kind, by, of)
            {
                Term = now.Term,
                Version = now.Version,
                Silent = silent,
            };
            row = CatalogedViews.Instance.Decide(row, word.Encode().Span)!;
            return View.Decode(row)!.LossTerm;
        }
        static ReplicaIncarnation Never(int member) => Seat(member) with { Run = 0 };
        Assert.Equal(0ul, Next(ViewRequestKind.Elect, default, Never(1))); // there was nothing before
        Assert.Equal(0ul, Next(ViewRequestKind.Resign, Never(1), Never(2)));
        Assert.Equal(3ul, Next(ViewRequestKind.Elect, default, Never(3), Never(2)));
    }

    private Answer Promote(int member) => _ground.Say(GroupOperation.Promote, w =>
        {
            w.Text("cache");
            w.Int32(1);
            w.Byte((byte)member);
        });

    [Fact]
    public void No_replica_gives_itself_or_another_one_a_seat()
    {
        var before = Row;
        Assert.Equal(AnswerCode.No, Change(ViewRequestKind.Admit, default, Seat(4)));
        Assert.Equal(AnswerCode.No, Change(ViewRequestKind.Dismiss, default, Seat(3)));
        Assert.Equal(AnswerCode.No, Change(ViewRequestKind.AcceptLoss, default, Seat(3)));
        Assert.Equal(before, Row);
    }

    private string Said() => $"in sync {Text(Row.InSync)}, learns {Text(Row.Learners)}";

    private static string Text(ReplicaIncarnation[] seats) => string.Join(' ', seats.Select(s => s.Id.Value));
}
