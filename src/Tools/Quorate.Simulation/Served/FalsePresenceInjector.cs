using Quorate.Protocols.Gossip;

namespace Quorate.Simulation.Served;

/// <summary>
/// Sends a member false presence updates ten times per second, claiming that peers have left, returned or changed. The member accepts many
/// of them and notifies its clients, but no other feature may be affected (protocols/gossip.md, M6).
/// </summary>
internal sealed class FalsePresenceInjector(IReadOnlyList<SimMember> members, ulong seed)
{
    private const long PauseMicros = 100_000;
    private readonly ByteWriter _bytes = new();
    private Prng _prng = new(seed);
    private long _next,
        _accepted;

    /// <summary>Runs after each turn of a member.</summary>
    public void Inject(SimMember member, long now)
    {
        if (now < _next || member.Member.Peers is not { HasBegun: true } peers)
            return;
        _next = now + PauseMicros;
        var from = members[(int)_prng.Below(members.Count)];
        if (from == member)
            return;
        var (me, other) = (new PeerId((ulong)member.Number), new PeerId((ulong)from.Number));
        var rumours = new Rumor[3];
        for (int i = 0; i < rumours.Length; i++)
            rumours[i] = CreateFalseUpdate(peers.StateOfAll);
        _bytes.Clear();
        SwimCodec.Encode(new GossipMessage(other, me) { Rumors = rumours }, _bytes);
        long before = peers.Version;
        peers.OnFrame(member.Now, new Sender(new ReplicaId((byte)from.Number)), _bytes.Written);
        if (peers.Version != before)
            _accepted++;
    }

    public void Check()
    {
        if (_accepted == 0 && members.Count > 1)
            throw new BreachException("LiesAreBelieved", "no member accepted a false presence update, so this run proves nothing");
    }

    private Rumor CreateFalseUpdate(IReadOnlyList<SwimPeer> known)
    {
        var about = known[(int)_prng.Below(known.Count)];
        var state = (PeerState)_prng.Between(1, 5);
        var incarnation = new Incarnation(about.Incarnation.Start + (uint)_prng.Below(2), about.Incarnation.Counter + (uint)_prng.Below(3));
        var by = known[(int)_prng.Below(known.Count)].Id;
        return new Rumor(
            about.Id,
            state,
            incarnation,
            by,
            state == PeerState.Alive ? new PeerProperties(PeerKind.Client, "nowhere", Load: (byte)_prng.Below(256)) : null
        );
    }
}
