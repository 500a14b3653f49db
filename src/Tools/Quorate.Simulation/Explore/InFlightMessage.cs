namespace Quorate.Simulation.Explore;

/// <summary>
/// A message in flight. <paramref name="Message"/> is the sender's object, whose entries exist only in <paramref name="Bytes"/>. The
/// fingerprint omits the sender and receiver, because members may be interchangeable.
/// </summary>
internal sealed record InFlightMessage(
    ReplicaId From,
    ReplicaId To,
    ProtocolMessage Message,
    byte[] Bytes,
    ExploredSnapshot? Body,
    ulong Fingerprint
)
{
    /// <summary>The group with which the message is delivered (<see cref="ExploredProtocol.KindOf"/>), or 0 for none.</summary>
    public ulong Kind { get; init; }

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
