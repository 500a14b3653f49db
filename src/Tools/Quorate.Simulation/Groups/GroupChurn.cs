using Quorate.Runtime.Groups;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>An operator that repeatedly creates and deletes groups during faults and load.</summary>
internal sealed class GroupChurn
{
    private static readonly string[] s_protocols = ["raft", "primary-backup", "zab", "multi-paxos"];

    private readonly ServedWorld _world;
    private readonly GroupOperator _operator;
    private Prng _random;
    private int _created,
        _deleted;

    public GroupChurn(ServedWorld world, GroupOperator groupOperator, ulong seed)
    {
        (_world, _operator, _random) = (world, groupOperator, new Prng(seed ^ 0x9A55));
        Pause();
    }

    /// <summary>Whether the load has ended and every command was answered.</summary>
    public bool AreOver => !_world.Loaded && _operator.Open == 0;

    public string Status => $"; {_created} groups created, {_deleted} deleted, {_operator.Open} commands pending; ";

    /// <summary>Determines whether a member reports that a lost disk has stopped a partition until an operator acts.</summary>
    public static bool HasLostQuorum(SimMember member, int partition) =>
        member.Member.Groups!.Catalog.Groups.Any(group =>
            group.Partitions.Any(p => p.Number == partition && IsFragile(p) && member.Member.Health.Survey.Of(group, p).HasLostQuorum)
        );

    /// <summary>Forces a deletion when the cluster asks for it (partitions.md §4.8).</summary>
    public void ForceStuckDeletions(ICatalog catalog)
    {
        if (_operator.Open > 0)
            return;
        foreach (var group in catalog.Groups)
        {
            if (
                group is { State: GroupState.Leaving, IsForced: false }
                && group.Partitions.Any(IsFragile)
                && group.Trouble.Contains("lost their data", StringComparison.Ordinal)
            )
                _operator.ForceDelete(group.Name);
        }
    }

    /// <summary>Determines whether one lost disk can take a partition's majority. In any other partition, that is a failure.</summary>
    private static bool IsFragile(GroupPartition partition) => partition.Present.Members.Length < 3;

    private void Pause() => _world.Schedule.After(_random.Between(300_000, 1_500_000), Act);

    /// <summary>Keeps at most two groups. A group may be deleted while it is still forming, and names are not reused.</summary>
    private void Act()
    {
        if (!_world.Loaded)
            return;
        if (_created - _deleted == 2 || (_created > _deleted && _random.Chance(0.4)))
            _operator.Delete("passing" + ++_deleted);
        else
            _operator.Create("passing" + ++_created, s_protocols[_random.Below(4)], 1 + (int)_random.Below(2), (int)_random.Below(4));
        Pause();
    }
}
