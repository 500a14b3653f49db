using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Runtime.Tests.Groups;

/// <summary>Tests which replicas move, and to which members (partitions.md §6).</summary>
public class MovesTests
{
    private static ConfiguredMember Member(int id, string? host = null) =>
        new(new ReplicaId((byte)id), (ulong)(1000 + id), true, $"{host ?? "h" + id}:{2000 + id}");

    private static ClusterConfiguration Cluster(int members) => new(Enumerable.Range(1, members).Select(id => Member(id)));

    private static GroupRow Group(string name, int first, params ClusterConfiguration[] partitions) =>
        new()
        {
            Name = name,
            State = GroupState.Listed,
            Protocol = "raft",
            PartitionCount = partitions.Length,
            Replicas = 0,
            Epoch = 1,
            Partitions = [.. partitions.Select((p, i) => new GroupPartition(first + i, p, []))],
        };

    private static MemberAvailability All(ClusterConfiguration root) => new(root, _ => 0);

    /// <summary>Performs moves one at a time until the planner has no more, and returns their number.</summary>
    private static int Run(List<GroupRow> groups, MemberAvailability members)
    {
        int moves = 0;
        while (new MovePlanner(groups, members).Next() is { } move)
        {
            int replicas = move.Partition.Present.VoterCount;
            Change(groups, move.Partition with { Incoming = move.Target, Outgoing = move.Partition.Present.Find(move.Source) });
            Change(groups, End(Find(groups, move.Partition.Number)));
            Assert.Equal(replicas, Find(groups, move.Partition.Number).Present.VoterCount);
            Assert.True(++moves < 2_000, "the planner never stops moving replicas");
        }
        return moves;
    }

    private static GroupPartition End(GroupPartition p) =>
        p with
        {
            Present = p.Wanted,
            PresentAt = p.PresentAt + 1,
            Incoming = null,
            Outgoing = null,
            Left = [.. p.Left, (p.Outgoing!.Id, p.Outgoing.Directory)],
        };

    private static GroupPartition Find(List<GroupRow> groups, int partition) =>
        groups.SelectMany(g => g.Partitions).Single(p => p.Number == partition);

    private static void Change(List<GroupRow> groups, GroupPartition partition)
    {
        int at = groups.FindIndex(g => g.Partitions.Any(p => p.Number == partition.Number));
        groups[at] = groups[at] with { Partitions = [.. groups[at].Partitions.Select(p => p.Number == partition.Number ? partition : p)] };
    }

    private static int LoadOf(List<GroupRow> groups, ConfiguredMember m) =>
        groups.SelectMany(g => g.Partitions).Count(p => p.Present.Find(m.Id) is not null);

    /// <summary>Places groups on 3 to 6 members, adds 1 to 3 members that must get their share, and then drains one member.</summary>
    [Fact]
    public void Random_clusters_are_balanced_and_then_have_a_member_drained()
    {
        int moved = 0,
            emptied = 0;
        int clusters = (int)Amounts.Of(200, 2_000);
        for (ulong seed = 1; seed <= (ulong)clusters; seed++)
        {
            var random = new Prng(seed);
            int before = (int)random.Between(3, 7),
                after = before + (int)random.Between(1, 4);
            var groups = new List<GroupRow>();
            for (int i = 0, next = 1; i < 3; i++, next += groups[^1].PartitionCount)
            {
                var wanted = Group("g" + i, next) with { PartitionCount = (int)random.Between(1, 7), Replicas = (int)random.Between(1, 4) };
                groups.Add(Group(wanted.Name, next, Placement.Of(wanted, Cluster(before), _ => true, groups, next).Partitions));
            }
            var members = All(Cluster(after));
            Assert.Null(new MovePlanner(groups, members).Next()); // balancing was not requested
            for (int i = 0; i < groups.Count; i++)
                groups[i] = groups[i] with { Balances = true };
            moved += Run(groups, members);
            var loads = members.Root.Members.Select(m => LoadOf(groups, m)).ToList();
            Assert.True(loads.Max() - loads.Min() <= 1, $"cluster {seed}: {string.Join(" ", loads)}");
            var leaving = members.Root.Members[random.Below(after)];
            for (int i = 0; i < groups.Count; i++)
                groups[i] = groups[i] with { Balances = false, Drained = [leaving.Id.Value] };
            Run(groups, members);
            bool isStuck = groups.Exists(g => new MovePlanner(groups, members).TroubleOf(g).Length > 0);
            Assert.Equal(isStuck, LoadOf(groups, leaving) > 0);
            if (!isStuck)
                emptied++;
        }
        Assert.True(moved > clusters * 5 / 2 && emptied > clusters * 3 / 4, $"{moved} moved, {emptied} emptied");
    }

    [Fact]
    public void A_member_that_is_unreachable_for_long_is_replaced_if_there_is_a_spare_one()
    {
        List<GroupRow> groups = [Group("orders", 1, Cluster(3))];
        MemberAvailability Away(int members, long micros) => new(Cluster(members), id => id.Value == 2 ? micros : 0);
        Assert.Null(new MovePlanner(groups, Away(4, 599_000_000)).Next());
        Assert.Null(new MovePlanner(groups, Away(3, 700_000_000)).Next());
        var move = new MovePlanner(groups, Away(4, 600_000_000)).Next()!;
        Assert.Equal((4, 2), (move.Target!.Id.Value, move.Source.Value));
    }

    /// <summary>Member 2 is dead and member 3 keeps restarting. During each restart, only one replica is left.</summary>
    [Fact]
    public void A_dead_member_is_replaced_while_another_keeps_restarting()
    {
        var members = new MemberAvailability(Cluster(4), id => id.Value switch
            {
                2 => 600_000_000,
                3 => 1_000_000,
                _ => 0,
            });
        Assert.True(new MovePlanner([Group("orders", 1, Cluster(3))], members).Next() is { Source.Value: 2 });
    }

    [Fact]
    public void The_planner_reports_why_a_member_cannot_be_drained()
    {
        string Why(MemberAvailability members, GroupPartition? partition = null)
        {
            var group = Group("orders", 7, Cluster(3)) with { Drained = [3] };
            if (partition is not null)
                group = group with { Partitions = [partition] };
            return new MovePlanner([group], members).TroubleOf(group);
        }

        Assert.Contains("3 replicas need 3 other members, and there are 2", Why(All(Cluster(3))), StringComparison.Ordinal);
        Assert.Contains("start member 4", Why(new(Cluster(4), id => id.Value == 4 ? 1 : 0)), StringComparison.Ordinal);
        var former = new GroupPartition(7, Cluster(3), []) { Left = [(new ReplicaId(4), 1004)] };
        Assert.Contains("member 4 gave it up before", Why(All(Cluster(4)), former), StringComparison.Ordinal);
        Assert.Equal("", Why(All(Cluster(5)), former));
    }

    /// <summary>
    /// The target, member 4, is unreachable. Either another member could take its place, or it has lost its directory and can never join.
    /// </summary>
    [Fact]
    public void A_move_is_canceled_when_it_cannot_complete()
    {
        var moving = new GroupPartition(1, Cluster(3), []) { Incoming = Member(4), Outgoing = Member(3) };
        List<GroupRow> groups = [Group("orders", 1, Cluster(3)) with { Partitions = [moving] }];
        MemberAvailability Away(int members) => new(Cluster(members), id => id.Value == 4 ? 60_000_000 : 0);
        Assert.Null(new MovePlanner(groups, Away(4)).Next());
        Assert.Contains(
            "member 4 was to take it, and is away",
            new MovePlanner(groups, Away(4)).TroubleOf(groups[0]),
            StringComparison.Ordinal
        );
        Assert.Equal("", new MovePlanner(groups, All(Cluster(4))).TroubleOf(groups[0]));
        Assert.Equal(new Move(moving, null, new ReplicaId(4)), new MovePlanner(groups, Away(5)).Next());
        var wiped = Cluster(4).With(Member(4) with { Directory = 5 });
        Assert.Equal(new Move(moving, null, new ReplicaId(4)), new MovePlanner(groups, All(wiped)).Next());
    }

    private static (MoveStep Step, int Member) Next(
        MoveSequencer sequencer,
        GroupPartition row,
        ClusterConfiguration present,
        int at,
        int self = 2,
        bool isCommitted = true
    )
    {
        var (step, member) = sequencer.Next(row, present, at, isCommitted, new ReplicaId((byte)self), _ => true);
        return (step, member?.Id.Value ?? 0);
    }

    /// <summary>Member 1 is the leader and the source of the move.</summary>
    [Fact]
    public void The_incoming_member_votes_before_the_outgoing_one_is_removed()
    {
        var row = new GroupPartition(1, Cluster(3), [])
        {
            Moves = 1,
            Incoming = Member(4),
            Outgoing = Member(1),
        };
        var (present, sequencer) = (Cluster(3), new MoveSequencer(7) { IsFresh = true });
        Assert.Equal((MoveStep.Add, 4), Next(sequencer, row, present, 0, self: 1));
        present = present.With(Member(4) with { Voter = false });
        Assert.Equal((MoveStep.Promote, 4), Next(sequencer, row, present, 5, self: 1));
        present = present.With(Member(4));
        Assert.Equal((MoveStep.HandOver, 1), Next(sequencer, row, present, 6, self: 1));
        Assert.Equal((MoveStep.Remove, 1), Next(sequencer, row, present, 6));
        present = present.Without(new ReplicaId(1));
        Assert.Equal((MoveStep.Tell, 0), Next(sequencer, row, present, 8));
        row = row with { Present = present, PresentAt = 8, Incoming = null, Outgoing = null };
        Assert.Equal((MoveStep.None, 0), Next(sequencer, row, present, 8));
    }

    /// <summary>
    /// 1. Member 4 was added and member 1 was removed, and the catalog is being updated.
    /// 2. The next leader has an old catalog, in which an earlier move was canceled.
    /// 3. By that catalog, it would make member 1 a voter again, although that replica is about to end.
    /// </summary>
    [Fact]
    public void A_new_leader_first_reads_the_current_catalog()
    {
        var present = new ClusterConfiguration([Member(2), Member(3), Member(4)]);
        var old = new GroupPartition(1, Cluster(3), []) { Moves = 2, Outgoing = Member(5) };
        var sequencer = new MoveSequencer(8);
        Assert.Equal((MoveStep.Ask, 0), Next(sequencer, old, present, 8));
        sequencer.IsFresh = true;
        Assert.Equal((MoveStep.Tell, 0), Next(sequencer, old with { Moves = 3, Incoming = Member(4), Outgoing = Member(1) }, present, 8));
    }

    /// <summary>Another leader may still truncate that configuration, and then the removed member votes again.</summary>
    [Fact]
    public void An_uncommitted_configuration_does_not_complete_a_move()
    {
        var row = new GroupPartition(1, Cluster(3), [])
        {
            Moves = 1,
            Incoming = Member(4),
            Outgoing = Member(1),
        };
        var (present, sequencer) = (Cluster(4).Without(new ReplicaId(1)), new MoveSequencer(7) { IsFresh = true });
        Assert.Equal((MoveStep.None, 0), Next(sequencer, row, present, 8, isCommitted: false));
        Assert.Equal((MoveStep.Tell, 0), Next(sequencer, row, present, 8));
    }

    /// <summary>
    /// The outgoing member was already removed when the move was canceled. It must vote again before the incoming member is removed.
    /// </summary>
    [Fact]
    public void A_move_that_is_canceled_late_is_undone()
    {
        var row = new GroupPartition(1, Cluster(3), []) { Moves = 2, Outgoing = Member(4) };
        var (present, sequencer) = (new ClusterConfiguration([Member(2), Member(3), Member(4)]), new MoveSequencer(7) { IsFresh = true });
        Assert.Equal((MoveStep.Add, 1), Next(sequencer, row, present, 8));
        present = present.With(Member(1));
        Assert.Equal((MoveStep.Remove, 4), Next(sequencer, row, present, 10));
        Assert.Equal((MoveStep.Tell, 0), Next(sequencer, row, Cluster(3), 11));
    }

    /// <summary>No member was added yet, but a deposed leader could report the same from an outdated configuration.</summary>
    [Fact]
    public void A_move_that_is_canceled_early_ends_only_after_a_new_configuration_is_written()
    {
        var row = new GroupPartition(1, Cluster(3), []) { Moves = 2, Outgoing = Member(4) };
        var sequencer = new MoveSequencer(7) { IsFresh = true };
        Assert.Equal((MoveStep.Write, 0), Next(sequencer, row, Cluster(3), 3));
        Assert.Equal((MoveStep.Tell, 0), Next(sequencer, row, Cluster(3), 4));
    }

    /// <summary>In Multi-Paxos, each configuration begins a new term, so the written configuration belongs to the previous term.</summary>
    [Fact]
    public void A_canceled_move_ends_when_each_configuration_begins_a_term()
    {
        var row = new GroupPartition(1, Cluster(3), []) { Moves = 2, Outgoing = Member(4) };
        var first = new MoveSequencer(7) { IsFresh = true };
        Assert.Equal((MoveStep.Write, 0), Next(first, row, Cluster(3), 3));
        var second = new MoveSequencer(8, first);
        Assert.Equal((MoveStep.Ask, 0), Next(second, row, Cluster(3), 4));
        second.IsFresh = true;
        Assert.Equal((MoveStep.Tell, 0), Next(second, row, Cluster(3), 4));
        Assert.Equal((MoveStep.Write, 0), Next(second, row with { Moves = 4 }, Cluster(3), 4)); // another move, which is also canceled
    }
}
