using Quorate.Lessons.Runs;
using Quorate.Simulation.Keyed;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Lessons.Applications;

/// <summary>Writes keys of a partitioned map. It has a session in each partition, so its writes do not wait for each other.</summary>
internal sealed class RoutingClient(SimulatedCluster simulation, PartitionGroup group) : ClientParticipant(simulation, "App")
{
    private readonly List<string> _unconfirmed = [];
    private IReadOnlyList<int> _partitions = [];

    public override IEnumerable<string> OwnActions => _partitions.Count > 0 ? [$"put {Name} ?"] : [];

    protected override MemberState DescribeRunning() =>
        new("client", Tone.Neutral, [("waiting", string.Join(' ', _unconfirmed.Distinct().DefaultIfEmpty(Field.None)))], []);

    public override void Crash()
    {
        base.Crash();
        _unconfirmed.Clear();
        _partitions = [];
    }

    protected override void Run(string verb, Words words) => Begin(Put(words.Value()));

    protected override IEnumerable<Step> Connect()
    {
        var router = new KeyRouter(Caller, PartitionGroup.Name);
        foreach (var step in router.LookUp())
            yield return step;
        _partitions = router.Partitions;
        foreach (int partition in _partitions)
            Caller.CoreOf(partition);
    }

    /// <summary>Starts at a partition's leader, so that the picture needs no forwarding. It learns the other addresses there.</summary>
    protected override IReadOnlyList<string> ServersOf(int partition) =>
        group.ReplicasOf(partition).FirstOrDefault(static r => r.IsLeader) is { } leader ? [leader.Host.ClientAddress] : World.Addresses;

    private IEnumerable<Step> Put(string key)
    {
        int slot = KeySlots.Of(LessonMap.BytesOf(key));
        int partition = _partitions[GroupRow.PartitionOf(slot, _partitions.Count)];
        Report("routed", Tone.Accent, key, slot, ServerOf(partition).Group);
        _unconfirmed.Add(key);
        yield return new Transmission(World, new MessageContent("Set", key), () => (this, ServerOf(partition))).Poll;
        var result = Caller.Change(partition, LessonMap.Name, LessonMap.Set(key, ""));
        yield return result.IsOver;
        yield return new Transmission(World, Replies.To(result, key), () => (ServerOf(partition), this)).Poll;
        _unconfirmed.Remove(key);
    }

    /// <summary>Returns the replica that the client's core uses, or is trying to reach.</summary>
    private PartitionReplica ServerOf(int partition) =>
        group.ReplicasOf(partition).FirstOrDefault(replica => replica.Host.ClientAddress == Caller.CoreOf(partition).Server)
        ?? group.ReplicasOf(partition).First();
}
