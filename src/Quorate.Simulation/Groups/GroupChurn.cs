using Quorate.Simulation.Served;

namespace Quorate.Simulation.Groups;

/// <summary>An operator that repeatedly creates and deletes groups during faults and load.</summary>
internal sealed class GroupChurn
{
    private static readonly string[] s_protocols = ["raft", "primary-backup", "zab", "multi-paxos"];

    private readonly ServedWorld _world;
    private readonly GroupOperator _operator;
    private Prng _random;
    private int _created, _deleted;

    public GroupChurn(ServedWorld world, GroupOperator founder, ulong seed)
    {
        (_world, _operator, _random) = (world, founder, new Prng(seed ^ 0x9A55));
        Pause();
    }

    /// <summary>Every word was answered.</summary>
    public bool AreOver => !_world.Loaded && _operator.Open == 0;

    public string Status => $"; {_created} groups came, {_deleted} went, {_operator.Open} words are open; ";

    private void Pause() => _world.Schedule.After(_random.Between(300_000, 1_500_000), Act);

    /// <summary>At most two at once. What is deleted may still be forming; its name is not used again.</summary>
    private void Act()
    {
        if (!_world.Loaded) return;
        if (_created - _deleted == 2 || (_created > _deleted && _random.Chance(0.4))) _operator.Delete("passing" + ++_deleted);
        else _operator.Create("passing" + ++_created, s_protocols[_random.Below(4)], 1 + (int)_random.Below(2), (int)_random.Below(4));
        Pause();
    }
}
