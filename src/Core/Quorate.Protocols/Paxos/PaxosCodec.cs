namespace Quorate.Protocols.Paxos;

/// <summary>Encodes Paxos messages. Format 1 is a format byte, a kind byte, the ballot and the little-endian fields.</summary>
internal sealed class PaxosCodec(int maxValueBytes = Limits.MaxRegisterBytes) : IProtocolCodec
{
    public const byte Format = 1;

    /// <summary>The message kinds of the wire format.</summary>
    private enum Kind : byte
    {
        Prepare = 1,
        Promised,
        Accept,
        Accepted,
        Rejected,
        Chosen,
        Learn,
    }

    public EntryRead Encode(ProtocolMessage message, IEntrySource entries, ByteWriter into)
    {
        var (kind, value) = message switch
        {
            Prepare => (Kind.Prepare, Payload.Empty),
            Promised m => (Kind.Promised, m.Value),
            Accept m => (Kind.Accept, m.Value),
            Accepted => (Kind.Accepted, Payload.Empty),
            Rejected => (Kind.Rejected, Payload.Empty),
            Chosen m => (Kind.Chosen, m.Value),
            Learn => (Kind.Learn, Payload.Empty),
            _ => throw new ArgumentException($"{message.GetType().Name} is not a Paxos message", nameof(message)),
        };
        into.Byte(Format);
        into.Byte((byte)kind);
        ((PaxosMessage)message).Ballot.Write(into);
        if (message is Promised p)
            p.Accepted.Write(into);
        if (message is Rejected r)
            r.Promised.Write(into);
        into.UInt32(value.Checksum);
        into.Sized(value.Span);
        return EntryRead.Here;
    }

    public ProtocolMessage? Decode(ReadOnlySpan<byte> bytes, PayloadChunks chunks, BodyHandle body)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format)
            return null;
        var kind = (Kind)r.Byte();
        var ballot = Ballot.Read(ref r);
        var second = kind is Kind.Promised or Kind.Rejected ? Ballot.Read(ref r) : Ballot.None;
        uint checksum = r.UInt32();
        var span = r.Sized();
        if (!r.Ok || !r.AtEnd || span.Length > maxValueBytes || Crc32C.Of(span) != checksum)
            return null;
        var value = span.Length == 0 ? Payload.Empty : chunks.Copy(span, checksum);
        return kind switch
        {
            Kind.Prepare => new Prepare(ballot),
            Kind.Promised => new Promised(ballot, second, value),
            Kind.Accept => new Accept(ballot, value),
            Kind.Accepted => new Accepted(ballot),
            Kind.Rejected => new Rejected(ballot, second),
            Kind.Chosen => new Chosen(ballot, value),
            Kind.Learn => new Learn(),
            _ => null,
        };
    }
}
