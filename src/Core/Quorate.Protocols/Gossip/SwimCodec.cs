using System.Text;

namespace Quorate.Protocols.Gossip;

/// <summary>Encodes SWIM messages. Malformed or truncated input decodes to null.</summary>
internal static class SwimCodec
{
    private const byte Format = 1;
    private const int RumorBytes = 25;
    private const int SummaryBytes = 17;
    private const int PropertyBytes = 6;

    /// <summary>The message kinds of the wire format.</summary>
    private enum Kind : byte
    {
        Ping = 1,
        PingRequest,
        Ack,
        Gossip,
        SyncAsk,
        SyncDigest,
        SyncRows,
    }

    public static int SizeOf(in Rumor rumor) =>
        RumorBytes
        + (
            rumor.Properties is not { } p
                ? 0
                : PropertyBytes
                    + Encoding.UTF8.GetByteCount(p.Address)
                    + Encoding.UTF8.GetByteCount(p.Version)
                    + Encoding.UTF8.GetByteCount(p.Labels)
                    + Encoding.UTF8.GetByteCount(p.Name)
        );

    public static void Encode(SwimMessage message, ByteWriter into)
    {
        into.Byte(Format);
        switch (message)
        {
            case Ping m:
                Begin(into, Kind.Ping, m);
                into.UInt32(m.Number);
                break;
            case PingRequest m:
                Begin(into, Kind.PingRequest, m);
                into.UInt32(m.Number);
                into.UInt64(m.Target.Value);
                break;
            case Ack m:
                Begin(into, Kind.Ack, m);
                into.UInt32(m.Number);
                into.Bool(m.Answers);
                break;
            case GossipMessage m:
                Begin(into, Kind.Gossip, m);
                break;
            case SyncAsk m:
                Begin(into, Kind.SyncAsk, m);
                into.UInt64(m.Print);
                break;
            case SyncDigest m:
                Begin(into, Kind.SyncDigest, m);
                into.Int32(m.Holdings.Count);
                foreach (var h in m.Holdings)
                {
                    into.UInt64(h.Id.Value);
                    into.Byte((byte)h.State);
                    Write(into, h.Incarnation);
                }
                break;
            case SyncRows m:
                Begin(into, Kind.SyncRows, m);
                WriteRumors(into, m.Rows);
                into.Int32(m.Wanted.Count);
                foreach (var id in m.Wanted)
                    into.UInt64(id.Value);
                break;
            default:
                throw new ArgumentException($"{message.GetType().Name} is not a SWIM message", nameof(message));
        }
    }

    public static SwimMessage? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format)
            return null;
        var kind = (Kind)r.Byte();
        PeerId from = new(r.UInt64());
        PeerId to = new(r.UInt64());
        var rumors = ReadRumors(ref r);
        SwimMessage? message = kind switch
        {
            Kind.Ping => new Ping(from, to, r.UInt32()) { Rumors = rumors },
            Kind.PingRequest => new PingRequest(from, to, r.UInt32(), new PeerId(r.UInt64())) { Rumors = rumors },
            Kind.Ack => new Ack(from, to, r.UInt32(), r.Bool()) { Rumors = rumors },
            Kind.Gossip => new GossipMessage(from, to) { Rumors = rumors },
            Kind.SyncAsk => new SyncAsk(from, to, r.UInt64()) { Rumors = rumors },
            Kind.SyncDigest => new SyncDigest(from, to, ReadSummaries(ref r)) { Rumors = rumors },
            Kind.SyncRows => new SyncRows(from, to, ReadRumors(ref r), ReadIds(ref r)) { Rumors = rumors },
            _ => null,
        };
        return r.Ok && r.AtEnd && !from.IsNone && !to.IsNone ? message : null;
    }

    private static void Begin(ByteWriter into, Kind kind, SwimMessage message)
    {
        into.Byte((byte)kind);
        into.UInt64(message.From.Value);
        into.UInt64(message.To.Value);
        WriteRumors(into, message.Rumors);
    }

    private static void WriteRumors(ByteWriter into, IReadOnlyList<Rumor> rumors)
    {
        into.Int32(rumors.Count);
        foreach (var rumor in rumors)
        {
            into.UInt64(rumor.Id.Value);
            into.Byte((byte)rumor.State);
            Write(into, rumor.Incarnation);
            into.UInt64(rumor.By.Value);
            if (rumor.State != PeerState.Alive)
                continue;
            var p = rumor.Properties!;
            into.Byte((byte)p.Kind);
            into.Byte(p.Load);
            WriteText(into, p.Address);
            WriteText(into, p.Version);
            WriteText(into, p.Labels);
            WriteText(into, p.Name);
        }
    }

    private static void Write(ByteWriter into, Incarnation incarnation)
    {
        into.UInt32(incarnation.Start);
        into.UInt32(incarnation.Counter);
    }

    private static void WriteText(ByteWriter into, string text)
    {
        int bytes = Encoding.UTF8.GetByteCount(text);
        into.Byte((byte)bytes);
        Encoding.UTF8.GetBytes(text, into.Take(bytes));
    }

    private static Rumor[] ReadRumors(ref ByteReader r)
    {
        int count = r.Count(RumorBytes);
        if (count == 0)
            return [];
        var rumors = new Rumor[count];
        for (int i = 0; i < count; i++)
        {
            var id = new PeerId(r.UInt64());
            var state = ReadState(ref r);
            var incarnation = ReadIncarnation(ref r);
            var by = new PeerId(r.UInt64());
            rumors[i] = new Rumor(id, state, incarnation, by, state == PeerState.Alive ? ReadProperties(ref r) : null);
            if (id.IsNone || by.IsNone)
                r.Fail();
        }
        return rumors;
    }

    private static PeerState ReadState(ref ByteReader r)
    {
        var state = (PeerState)r.Byte();
        if (state < PeerState.Alive || state > PeerState.Left)
            r.Fail();
        return state;
    }

    private static Incarnation ReadIncarnation(ref ByteReader r) => new(r.UInt32(), r.UInt32());

    private static PeerProperties ReadProperties(ref ByteReader r)
    {
        var kind = (PeerKind)r.Byte();
        byte load = r.Byte();
        if (kind is not (PeerKind.Member or PeerKind.Client))
            r.Fail();
        return new PeerProperties(kind, ReadText(ref r), ReadText(ref r), ReadText(ref r), load, ReadText(ref r));
    }

    private static string ReadText(ref ByteReader r) => Encoding.UTF8.GetString(r.Bytes(r.Byte()));

    /// <summary>Reads summaries, which must be strictly ascending by ID because the receiver merges them with its table.</summary>
    private static PeerSummary[] ReadSummaries(ref ByteReader r)
    {
        var holdings = new PeerSummary[r.Count(SummaryBytes)];
        for (int i = 0; i < holdings.Length; i++)
        {
            holdings[i] = new PeerSummary(new PeerId(r.UInt64()), ReadState(ref r), ReadIncarnation(ref r));
            if (holdings[i].Id.CompareTo(i == 0 ? PeerId.None : holdings[i - 1].Id) <= 0)
                r.Fail();
        }
        return holdings;
    }

    private static PeerId[] ReadIds(ref ByteReader r)
    {
        var ids = new PeerId[r.Count(8)];
        for (int i = 0; i < ids.Length; i++)
            ids[i] = new PeerId(r.UInt64());
        return ids;
    }
}
