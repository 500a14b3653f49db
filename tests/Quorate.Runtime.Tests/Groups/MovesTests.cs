using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Runtime.Tests.Groups;

/// <summary>Which replicas move, and where (partitions.md §6).</summary>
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

    /// <summary>Until nothing is left to do; each move is over before the next is asked for.</summary>
    private static int Run(List<GroupRow> groups, MemberAvailability members)
    {
        int moves = 0;
        while (new MovePlanner(groups, members).Next() is { } move)
        {
            int replicas = move.Partition.Present.VoterCount;
            Change(groups, move.Partition with { Incoming = move.Target, Outgoing = move.Partition.Present.Find(move.Source) });
            Change(groups, End(Find(groups, move.Partition.Number)));
            Assert.Equal(replicas, Find(groups, move.Partition.Number).Present.VoterCount);
            Assert.True(++moves < 2_000, "it never ends");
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

    /// <summary>Groups on 3 to 6 members; 1 to 3 members are added and get their share; then one is emptied.</summary>
    [Fact]
    public void Two_thousand_clusters_are_balanced_and_then_have_a_member_emptied()
    {
        int moved = 0,
            emptied = 0;
        for (ulong seed = 1; seed <= 2_000; seed++)
        {
            var chance = new Prng(seed);
            int before = (int)chance.Between(3, 7),
                after = before + (int)chance.Between(1, 4);
            var groups = new List<GroupRow>();
            for (int i = 0, next = 1; i < 3; i++, next += groups[^1].PartitionCount)
            {
                var wanted = Group("g" + i, next) with { PartitionCount = (int)chance.Between(1, 7), Replicas = (int)chance.Between(1, 4) };
                groups.Add(Group(wanted.Name, next, Placement.Of(wanted, Cluster(before), _ => true, groups, next).Partitions));
            }
            var members = All(Cluster(after));
            Assert.Null(new MovePlanner(groups, members).Next()); // nobody asked for it
            for (int i = 0; i < groups.Count; i++)
                groups[i] = groups[i] with { Balances = true };
            moved += Run(groups, members);
            var loads = members.Root.Members.Select(m => LoadOf(groups, m)).ToList();
            Assert.True(loads.Max() - loads.Min() <= 1, $"cluster {seed}: {string.Join(" ", loads)}");
            var leaving = members.Root.Members[chance.Below(after)];
            for (int i = 0; i < groups.Count; i++)
                groups[i] = groups[i] with { Balances = false, Drained = [leaving.Id.Value] };
            Run(groups, members);
            bool isStuck = groups.Exists(g => new MovePlanner(groups, members).TroubleOf(g).Length > 0);
            Assert.Equal(isStuck, LoadOf(groups, leaving) > 0);
            if (!isStuck)
                emptied++;
        }
        Assert.True(moved > 5_000 && emptied > 1_500, $"{moved} moved, {emptied} emptied");
    }

    [Fact]
    public void A_member_that_is_away_for_long_is_replaced_if_another_one_can()
    {
        List<GroupRow> groups = [Group("orders", 1, Cluster(3))];
        MemberAvailability Away(int members, long micros) => new(Cluster(members), id => id.Value == 2 ? micros : 0);
        Assert.Null(new MovePlanner(groups, Away(4, 599_000_000)).Next());
        Assert.Null(new MovePlanner(groups, Away(3, 700_000_000)).Next());
        var move = new MovePlanner(groups, Away(4, 600_000_000)).Next()!;
        Assert.Equal((4, 2), (move.Target!.Id.Value, move.Source.Value));
    }

    /// <summary>Member 2 is dead, and member 3 restarts all the time: each time one replica alone is left.</summary>
    [Fact]
    public void Who_is_dead_is_replaced_while_another_one_comes_and_goes()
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
    public void One_line_says_why_a_member_is_not_emptied()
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

    /// <summary>Member 4 was to come, and is away. Another one could come; or its directory is lost, so that it never comes.</summary>
    [Fact]
    public void A_move_is_called_off_when_it_cannot_end()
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
        MoveSequencer office,
        GroupPartition row,
        ClusterConfiguration present,
        int at,
        int self = 2,
        bool isCommitted = true
    )
    {
        var (step, member) = office.Next(row, present, at, isCommitted, new ReplicaId((byte)self), _ => true);
        return (step, member?.Id.Value ?? 0);
    }

    /// <summary>Member 1 leads, and is the one that goes.</summary>
    [Fact]
    public void Who_comes_votes_before_anybody_goes()
    {
        var row = new GroupPartition(1, Cluster(3), [])
        {
            Moves = 1,
            Incoming = Member(4),
            Outgoing = Member(1),
        };
        var (present, office) = (Cluster(3), new MoveSequencer(7) { IsFresh = true });
        Assert.Equal((MoveStep.Add, 4), Next(office, row, present, 0, self: 1));
        present = present.With(Member(4) with { Voter = false });
        Assert.Equal((MoveStep.Promote, 4), Next(office, row, present, 5, self: 1));
        present = present.With(Member(4));
        Assert.Equal((MoveStep.HandOver, 1), Next(office, row, present, 6, self: 1));
        Assert.Equal((MoveStep.Remove, 1), Next(office, row, present, 6));
        present = present.Without(new ReplicaId(1));
        Assert.Equal((MoveStep.Tell, 0), Next(office, row, present, 8));
        row = row with { Present = present, PresentAt = 8, Incoming = null, Outgoing = null };
        Assert.Equal((MoveStep.None, 0), Next(office, row, present, 8));
    }

    /// <summary>
    /// 1 Member 4 has come and member 1 has gone, which the catalogue is just being told. 2 The next leader has the catalogue as it was
    /// when an earlier move was called off: by that it would let member 1 vote again, whose replica is about to end.
    /// </summary>
    [Fact]
    public void A_new_leader_first_learns_what_the_catalogue_knows()
    {
        var present = new ClusterConfiguration([Member(2), Member(3), Member(4)]);
        var old = new GroupPartition(1, Cluster(3), []) { Moves = 2, Outgoing = Member(5) };
        var office = new MoveSequencer(8);
        Assert.Equal((MoveStep.Ask, 0), Next(office, old, present, 8));
        office.IsFresh = true;
        Assert.Equal((MoveStep.Tell, 0), Next(office, old with { Moves = 3, Incoming = Member(4), Outgoing = Member(1) }, present, 8));
    }

    /// <summary>Another leader may still cut it off, and then the one that went votes again.</summary>
    [Fact]
    public void A_configuration_that_is_not_committed_ends_nothing()
    {
        var row = new GroupPartition(1, Cluster(3), [])
        {
            Moves = 1,
            Incoming = Member(4),
            Outgoing = Member(1),
        };
        var (present, office) = (Cluster(4).Without(new ReplicaId(1)), new MoveSequencer(7) { IsFresh = true });
        Assert.Equal((MoveStep.None, 0), Next(office, row, present, 8, isCommitted: false));
        Assert.Equal((MoveStep.Tell, 0), Next(office, row, present, 8));
    }

    /// <summary>The old one had gone already when the move was called off: it votes again before the new one goes.</summary>
    [Fact]
    public void A_move_that_is_called_off_late_is_undone()
    {
        var row = new GroupPartition(1, Cluster(3), []) { Moves = 2, Outgoing = Member(4) };
        var (present, office) = (new ClusterConfiguration([Member(2), Member(3), Member(4)]), new MoveSequencer(7) { IsFresh = true });
        Assert.Equal((MoveStep.Add, 1), Next(office, row, present, 8));
        present = present.With(Member(1));
        Assert.Equal((MoveStep.Remove, 4), Next(office, row, present, 10));
        Assert.Equal((MoveStep.Tell, 0), Next(office, row, Cluster(3), 11));
    }

    /// <summary>Nobody was added yet. A deposed leader could say the same of a configuration that is not the newest any more.</summary>
    [Fact]
    public void A_move_that_is_called_off_early_ends_by_a_configuration_that_was_written_since()
    {
        var row = new GroupPartition(1, Cluster(3), []) { Moves = 2, Outgoing = Member(4) };
        var office = new MoveSequencer(7) { IsFresh = true };
        Assert.Equal((MoveStep.Write, 0), Next(office, row, Cluster(3), 3));
        Assert.Equal((MoveStep.Tell, 0), Next(office, row, Cluster(3), 4));
    }

    /// <summary>By Multi-Paxos each configuration begins a new term, and the one that was written stands in the term before.</summary>
    [Fact]
    public void A_move_that_is_called_off_ends_where_each_configuration_begins_a_term()
    {
        var row = new GroupPartition(1, Cluster(3), []) { Moves = 2, Outgoing = Member(4) };
        var first = new MoveSequencer(7) { IsFresh = true };
        Assert.Equal((MoveStep.Write, 0), Next(first, row, Cluster(3), 3));
        var second = new MoveSequencer(8, first);
        Assert.Equal((MoveStep.Ask, 0), Next(second, row, Cluster(3), 4));
        second.IsFresh = true;
        Assert.Equal((MoveStep.Tell, 0), Next(second, row, Cluster(3), 4));
        Assert.Equal((MoveStep.Write, 0), Next(second, row with { Moves = 4 }, Cluster(3), 4)); // another move, called off as well
    }
}
