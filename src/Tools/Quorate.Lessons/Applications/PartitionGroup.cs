using Quorate.Lessons.Runs;
using Quorate.Runtime.Groups;
using Quorate.Simulation.Groups;
using Quorate.Wire;

namespace Quorate.Lessons.Applications;

/// <summary>Creates a Raft group that is partitioned by key, with a replica of each partition on every member.</summary>
internal sealed class PartitionGroup
{
    public const string Name = "orders";

    private const int Partitions = 3;

    private readonly SimulatedCluster _simulation;
    private Participant[] _splitOff = [];

    public PartitionGroup(SimulatedCluster simulation)
    {
        _simulation = simulation;
        var partitions = Create().Partitions;
        Replicas =
        [
            .. partitions.SelectMany((p, i) => simulation.Members.Select(m => new PartitionReplica(simulation, m, p.Number, $"P{i + 1}"))),
        ];
        simulation.SetUpUntil(() => partitions.All(HasPreferredLeader) && Array.TrueForAll(Replicas, static replica => replica.IsServing));
        simulation.Cluster.Network.LinksChanged = FollowLinks;
    }

    public PartitionReplica[] Replicas { get; }

    private Network Network => _simulation.Cluster.Network;

    private GroupRow? Listed =>
        _simulation
            .Members[0]
            .Member.Groups?.Catalog.Groups.FirstOrDefault(static group => group is { Name: Name, State: GroupState.Listed });

    public IEnumerable<PartitionReplica> ReplicasOf(int partition) => Replicas.Where(replica => replica.Partition == partition);

    private bool HasPreferredLeader(GroupPartition partition) =>
        ReplicasOf(partition.Number).Any(replica => replica.IsLeader && replica.Host.Number == Placement.Preferred(partition).Value);

    private GroupRow Create()
    {
        _simulation.SetUpUntil(() =>
            Array.TrueForAll(_simulation.Members, static member => member.Member.Rules.Level >= Since.GroupsByKey)
        );
        var creator = new GroupOperator(_simulation.Fabric, _simulation.Addresses, SimulatedCluster.NewClock());
        creator.Create(Name, "raft", Partitions, _simulation.Members.Length, isByKey: true);
        _simulation.SetUpUntil(() => Listed is not null);
        creator.Leave();
        return Listed!;
    }

    /// <summary>Moves all replicas of a member to the other side of a split when one of them moves, because they share a machine.</summary>
    private void FollowLinks()
    {
        var moved = Replicas.Where(r => _splitOff.Contains(r) != Network.SplitOff.Contains(r)).Select(static r => r.Host).ToHashSet();
        var replicas = Replicas.Where(replica => _splitOff.Contains(replica) != moved.Contains(replica.Host));
        _splitOff = [.. replicas, .. Network.SplitOff.OfType<ClientParticipant>()];
        if (_splitOff.SequenceEqual(Network.SplitOff))
            _simulation.FollowLinks();
        else
            Network.Split(_splitOff);
    }
}
