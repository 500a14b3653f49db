using Quorate.Runtime.Groups;
using Quorate.Runtime.Health;
using Quorate.Wire;

namespace Quorate.Runtime.Joining;

/// <summary>
/// Finds the votes and replicas that must move before another member may stop (joining.md §5.2). It uses the planners of the leader, so it
/// finds only steps that the running members make possible.
/// </summary>
internal sealed class PendingRepairs
{
    private readonly ManagedPeers _peers;
    private readonly GroupHost _groups;
    private readonly ClusterSurvey _survey;
    private readonly ClusterConfiguration _root;

    public PendingRepairs(ClusterConfiguration root, ManagedPeers peers, PeerLinks links, GroupHost groups, ClusterSurvey survey)
    {
        (_root, _peers, _groups, _survey) = (root, peers, groups, survey);
        Absent = [.. _root.Members.Select(static m => m.Id).Where(id => id != peers.Self && !links.IsAlive(id))];
        Leaving = [.. _root.Members.Where(m => Absent.Contains(m.Id) || peers.IsDeparting(m) || IsStopping(m)).Select(static m => m.Id)];
    }

    /// <summary>Gets the members that are linked with no member.</summary>
    public ReplicaId[] Absent { get; }

    /// <summary>Gets the members that are absent, departing or stopping.</summary>
    public ReplicaId[] Leaving { get; }

    /// <summary>Gets the serving partitions of all groups.</summary>
    public IEnumerable<(GroupRow Group, GroupPartition Partition)> Partitions =>
        from row in _groups.Catalog.Groups
        from partition in row.Partitions
        where partition.StateIn(row) == GroupState.Listed
        select (row, partition);

    /// <summary>Determines whether a vote in the root has yet to move.</summary>
    public bool HasVotesToMove(int target) => new Autopilot(Array.ConvertAll(_root.Members, Observe), target).HasVotesToMove;

    /// <summary>Returns the partitions in which a replica has yet to move or to be added.</summary>
    public int[] FindReplicasToMove()
    {
        var planner = new MovePlanner(_groups.Catalog.Groups, _groups.Planner.Members(id => Leaving.Contains(id) ? 1 : 0));
        return
        [
            .. Partitions
                .Where(of => planner.IsRepairable(of.Group, of.Partition) && CanMove(of.Group, of.Partition))
                .Select(static of => of.Partition.Number),
        ];
    }

    /// <summary>Finds a group with a partition whose quorum is absent, so that a further replacement may delete its last copy.</summary>
    public GroupRow? FindEndangeredGroup() =>
        Partitions
            .FirstOrDefault(of =>
                !of.Group.IsVolatile
                && Array.Exists(Absent, of.Partition.Names)
                && _survey.Of(of.Group, of.Partition) is { CanElect: false, AvailableVoters: > 0 }
            )
            .Group;

    /// <summary>Returns the partitions that cannot elect a leader.</summary>
    public int[] FindStalled() => [.. Partitions.Where(of => !CanMove(of.Group, of.Partition)).Select(static of => of.Partition.Number)];

    /// <summary>Finds an absent member that has a vote or replicas, and without which all of its partitions can elect a leader.</summary>
    public ReplicaId FindRemovable() => Array.Find(Absent, id =>
        {
            var held = Partitions.Where(of => of.Partition.Names(id)).ToList();
            return (held.Count > 0 || _root.Find(id)!.Voter) && held.TrueForAll(of => CanMove(of.Group, of.Partition));
        });

    private bool CanMove(GroupRow group, GroupPartition partition)
    {
        bool canMove = _survey.Of(group, partition).CanElect;
        Mutants.Swap(Mutant.ReadyAwaitsImpossibleRepair, ref canMove, true);
        return canMove;
    }

    private bool IsStopping(ConfiguredMember m)
    {
        bool isStopping = _peers.IsStopping(m.Id);
        Mutants.Swap(Mutant.ReadyBesideStoppingMember, ref isStopping, false);
        return isStopping;
    }

    private ObservedMember Observe(ConfiguredMember m)
    {
        var condition =
            Leaving.Contains(m.Id) ? MemberCondition.Lost
            : m.Id != _peers.Self && _survey.IsBehindInRoot(m.Id) ? MemberCondition.Behind
            : MemberCondition.Healthy;
        return new ObservedMember(m.Id, m.Voter, condition) { IsDeparting = _peers.IsDeparting(m) };
    }
}
