namespace Quorate.Simulation.Explore;

/// <summary>
/// A message in flight: its encoded bytes, its body, and their fingerprint. The fingerprint omits the sender and receiver, because members
/// are interchangeable.
/// </summary>
internal sealed class Flying
{
    public ReplicaId From { get; }
    public ReplicaId To { get; }

    /// <summary>As its sender has it: its entries stand in the bytes alone.</summary>
    public ProtocolMessage Message { get; }
    public byte[] Bytes { get; }
    public Snap? Body { get; }
    public ulong Print { get; }

    /// <summary>Its receiver is handed all of one kind at once (<see cref="ExploredProtocol.KindOf"/>); 0: it comes alone.</summary>
    public ulong Kind { get; init; }

    public Flying(ReplicaId from, ReplicaId to, ProtocolMessage message, byte[] bytes, Snap? body, ulong print) => (From, To, Message, Bytes, Body, Print) = (from, to, message, bytes, body, print);

    public ulong Named(ReadOnlySpan<byte> names)
    {
        var print = new Fingerprint();
        print.Add(Print);
        print.Add((ulong)(names[From.Value] << 8 | names[To.Value]));
        return print.Value;
    }

    public bool Same(Flying other) => From == other.From && To == other.To && Print == other.Print;

    public bool ComesWith(Flying other) => Kind != 0 && Kind == other.Kind && To == other.To;
}
