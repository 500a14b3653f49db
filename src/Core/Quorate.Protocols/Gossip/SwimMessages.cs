namespace Quorate.Protocols.Gossip;

/// <summary>
/// An update about one peer. By is its originator: the peer itself or its member, an accuser, or the peer that declared it dead. Properties
/// are set only for <see cref="PeerState.Alive"/>.
/// </summary>
internal readonly record struct Rumor(PeerId Id, PeerState State, Incarnation Incarnation, PeerId By, PeerProperties? Properties = null);

/// <summary>A row of the peer table: its state, and the incarnation of its newest properties or of its death or departure.</summary>
internal readonly record struct PeerSummary(PeerId Id, PeerState State, Incarnation Incarnation);

/// <summary>
/// The base class of SWIM messages. Each names its sender and receiver, because addresses can be reassigned (rule 5), and can carry
/// piggybacked rumors.
/// </summary>
internal abstract class SwimMessage(PeerId from, PeerId to) : ProtocolMessage
{
    public PeerId From { get; } = from;
    public PeerId To { get; } = to;
    public IReadOnlyList<Rumor> Rumors { get; init; } = [];
}

/// <summary>Probes a peer directly.</summary>
internal sealed class Ping(PeerId from, PeerId to, uint number) : SwimMessage(from, to)
{
    public uint Number { get; } = number;
}

/// <summary>Asks the receiver to probe a target on the sender's behalf.</summary>
internal sealed class PingRequest(PeerId from, PeerId to, uint number, PeerId target) : SwimMessage(from, to)
{
    public uint Number { get; } = number;
    public PeerId Target { get; } = target;
}

/// <summary>Replies to a probe. If Answers is false, it is a nack: the intermediary is alive, but the target did not reply.</summary>
internal sealed class Ack(PeerId from, PeerId to, uint number, bool answers) : SwimMessage(from, to)
{
    public uint Number { get; } = number;
    public bool Answers { get; } = answers;
}

/// <summary>Carries only rumors.</summary>
internal sealed class GossipMessage(PeerId from, PeerId to) : SwimMessage(from, to);

/// <summary>Carries the sender's table fingerprint. A receiver whose table differs replies with a <see cref="SyncDigest"/>.</summary>
internal sealed class SyncAsk(PeerId from, PeerId to, ulong print) : SwimMessage(from, to)
{
    public ulong Print { get; } = print;
}

/// <summary>Summarizes the sender's table.</summary>
internal sealed class SyncDigest(PeerId from, PeerId to, IReadOnlyList<PeerSummary> holdings) : SwimMessage(from, to)
{
    public IReadOnlyList<PeerSummary> Holdings { get; } = holdings;
}

/// <summary>Carries the rows that the receiver lacks and lists those that the sender needs.</summary>
internal sealed class SyncRows(PeerId from, PeerId to, IReadOnlyList<Rumor> rows, IReadOnlyList<PeerId> wanted) : SwimMessage(from, to)
{
    public IReadOnlyList<Rumor> Rows { get; } = rows;
    public IReadOnlyList<PeerId> Wanted { get; } = wanted;
}
