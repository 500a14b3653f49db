using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Pbft;

/// <summary>
/// Unordered reads (pbft.md §7.5). A client reads the position of some client's last operation, which acts as a register with unique
/// values. A Byzantine member returns the stale response that a lagging member would give.
/// </summary>
internal sealed partial class PbftWorld
{
    private readonly Dictionary<ulong, SortedSet<long>> _places = []; // the positions of each origin's executed requests

    /// <summary>The number of reads answered without ordering.</summary>
    public int FastReads { get; private set; }

    private SortedSet<long> PlacesOf(ulong origin)
    {
        if (!_places.TryGetValue(origin, out var places))
            _places.Add(origin, places = []);
        return places;
    }

    private void SendUnorderedRead(WorldClient client)
    {
        client.Reads = _clients[(int)_random.Below(_clients.Count)].Origin;
        client.Core.Submit(new Instant(Schedule.NowMicros, 0), ++_nextId, BitConverter.GetBytes(client.Reads), client.Outbox, reads: true);
    }

    private void ToMember(WorldClient client, ReplicaId to, ClientRead read)
    {
        if (!_healed && _random.Chance(Plan.Loss))
            return;
        foreach (var node in _nodes)
            if (node.Id == to)
                After(50 + _random.Below(800), () => Answer(node, client, read));
    }

    private void Answer(PbftNode node, WorldClient client, ClientRead read)
    {
        if (!node.Alive)
            return;
        var machine = node.Machine;
        uint? configuration = node.Core.ReadsIn(machine.Membership, machine.Slot);
        if (_filters.TryGetValue(node.Id, out var filter) && filter.Does(ByzantineBehavior.LiesToClients))
        {
            var whose = _nodes[(int)_random.Below(_nodes.Count)];
            if (whose.Alive)
                machine = whose.Machine;
            configuration ??= machine.Membership.ElectorateAt(machine.Slot)?.Number;
        }
        byte[] bytes = BitConverter.GetBytes(machine.LastOf(BitConverter.ToUInt64(read.Query.Span)).Result);
        Send(
            node,
            client,
            configuration is { } number
                ? new Reply(read.Number, Digest.Of(bytes), bytes, configuration: number)
                : new Reply(read.Number, default, null, configuration: machine.Membership.ElectorateAt(machine.Slot)?.Number ?? 0)
        );
    }

    /// <summary>Checks that a read reflects every write up to the highest position answered before the read began.</summary>
    private void OnRead(WorldClient client, long place)
    {
        FastReads++;
        var places = PlacesOf(client.Reads);
        Invariant.That(
            place == 0 || places.Contains(place),
            "ClientsAreToldTheTruth",
            $"client {client.Origin} read position {place} of origin {client.Reads}, which has no request there"
        );
        long known = places.GetViewBetween(0, client.PlaceBefore).Max;
        Invariant.That(
            place >= known,
            "Linearizable",
            $"client {client.Origin} read position {place} of origin {client.Reads}, but {known} was decided before the read began"
        );
        if (place == 0)
            return;
        _answeredPlace = Math.Max(_answeredPlace, place);
        _answeredSlot = Math.Max(_answeredSlot, _slots[place]);
    }

    /// <summary>Gives a client the current electorate, as its operator would.</summary>
    private void Follow(WorldClient client)
    {
        var latest = Honest.Where(n => n.Alive).Select(n => n.Machine.Membership.ElectorateAt(n.Machine.Slot)).MaxBy(e => e?.Number ?? 0);
        if (latest is null)
            return;
        client.Core.Follow(new Instant(Schedule.NowMicros, 0), latest, client.Outbox);
        Process(client);
    }
}
