namespace Quorate.Simulation.Explore;

/// <summary>
/// A message in flight: its encoded bytes, its body, and their fingerprint. The fingerprint omits the sender and receiver, because members
/// are interchangeable.
/// </summary>
internal sealed class InFlightMessage
{
    public ReplicaId From { get; }
    public ReplicaId To { get; }

    /// <summary>As its sender has it: its entries stand in the bytes alone.</summary>
    public ProtocolMessage Message { get; }
    public byte[] Bytes { get; }
    public ExploredSnapshot? Body { get; }
    public ulong Fingerprint { get; }

    /// <summary>Its receiver is handed all of one kind at once (<see cref="ExploredProtocol.KindOf"/>); 0: it comes alone.</summary>
    public ulong Kind { get; init; }

    public InFlightMessage(ReplicaId from, ReplicaId to, ProtocolMessage message, byte[] bytes, ExploredSnapshot? body, ulong print) => (From, To, Message, Bytes, Body, Fingerprint) = (from, to, message, bytes, body, print);

    public ulong Named(ReadOnlySpan<byte> names)
    {
        var print = new Fingerprint();
        print.Add(Fingerprint);
        print.Add((ulong)(names[From.Value] << 8 | names[To.Value]));
        return print.Value;
    }

    public bool Same(InFlightMessage other) => From == other.From && To == other.To && Fingerprint == other.Fingerprint;

    public bool ComesWith(InFlightMessage other) => Kind != 0 && Kind == other.Kind && To == other.To;
}
