using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.CasPaxos;

/// <summary>
/// Encodes CASPaxos messages. Format 1 is a format byte, a kind byte, the key and the little-endian fields. A state carries the checksum
/// computed by its proposer.
/// </summary>
internal sealed class CasPaxosCodec : IProtocolCodec
{
    public const byte Format = 1;

    /// <summary>The maximum size of a state: the largest value plus its metadata.</summary>
    private const int MaxStateBytes = Limits.MaxRegisterBytes + 64 * 1024;

    /// <summary>The message kinds of the wire format.</summary>
    private enum Kind : byte
    {
        Prepare = 1,
        Promise,
        Accept,
        Vote,
        Conflict,
        Query,
        Report,
        CollectRequest,
        CollectReply,
        EpochTold,
        RescanRequest,
        RescanReply,
    }

    public EntryRead Encode(ProtocolMessage message, IEntrySource entries, ByteWriter into)
    {
        into.Byte(Format);
        switch (message)
        {
            case RegisterPrepare m:
                Begin(into, Kind.Prepare, m.Key);
                m.Ballot.Write(into);
                into.Int64(m.Age);
                break;
            case RegisterPromise m:
                Begin(into, Kind.Promise, m.Key);
                m.Ballot.Write(into);
                m.Accepted.Write(into);
                Write(into, m.State);
                break;
            case RegisterAccept m:
                Begin(into, Kind.Accept, m.Key);
                m.Ballot.Write(into);
                m.Next.Write(into);
                into.Int64(m.Age);
                Write(into, m.State);
                break;
            case RegisterVote m:
                Begin(into, Kind.Vote, m.Key);
                m.Ballot.Write(into);
                break;
            case RegisterConflict m:
                Begin(into, Kind.Conflict, m.Key);
                m.Ballot.Write(into);
                m.Promised.Write(into);
                break;
            case RegisterQuery m:
                Begin(into, Kind.Query, m.Key);
                into.Int64(m.Epoch);
                into.Int64(m.Token);
                break;
            case RegisterReport m:
                Begin(into, Kind.Report, m.Key);
                into.Int64(m.Token);
                m.Accepted.Write(into);
                Write(into, m.State);
                break;
            case CollectRequest m:
                Begin(into, Kind.CollectRequest, m.Key);
                into.Int64(m.Epoch);
                into.Int64(m.Token);
                into.Byte((byte)m.Step);
                m.Confirmed.Write(into);
                new RegisterAges(0, 0, 0, m.Ages).Write(into);
                break;
            case CollectReply m:
                Begin(into, Kind.CollectReply, m.Key);
                into.Int64(m.Token);
                into.Byte((byte)m.Step);
                into.Int64(m.Age);
                break;
            case EpochTold m:
                Begin(into, Kind.EpochTold, m.Key);
                m.Epoch.Write(into);
                break;
            case RescanRequest m:
                Begin(into, Kind.RescanRequest, m.Key);
                into.Int64(m.Epoch);
                into.Int64(m.Token);
                into.Text(m.After);
                break;
            case RescanReply m:
                Begin(into, Kind.RescanReply, m.Key);
                into.Int64(m.Token);
                into.Bool(m.More);
                into.Int32(m.Held.Length);
                foreach (var (key, accepted) in m.Held)
                {
                    into.Text(key);
                    accepted.Write(into);
                }
                break;
            default:
                throw new ArgumentException($"{message.GetType().Name} is not a CASPaxos message", nameof(message));
        }
        return EntryRead.Here;
    }

    public ProtocolMessage? Decode(ReadOnlySpan<byte> bytes, PayloadChunks chunks, BodyHandle body)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format)
            return null;
        var kind = (Kind)r.Byte();
        string key = r.Text();
        if (r.Failed || key.Length == 0)
            return null;
        ProtocolMessage? message = kind switch
        {
            Kind.Prepare => new RegisterPrepare(key, Ballot.Read(ref r), r.Int64()),
            Kind.Promise => new RegisterPromise(key, Ballot.Read(ref r), Ballot.Read(ref r), Read(ref r, chunks)),
            Kind.Accept => ReadAccept(key, ref r, chunks),
            Kind.Vote => new RegisterVote(key, Ballot.Read(ref r)),
            Kind.Conflict => new RegisterConflict(key, Ballot.Read(ref r), Ballot.Read(ref r)),
            Kind.Query => new RegisterQuery(key, r.Int64(), r.Int64()),
            Kind.Report => new RegisterReport(key, r.Int64(), Ballot.Read(ref r), Read(ref r, chunks)),
            Kind.CollectRequest => ReadCollect(key, ref r),
            Kind.CollectReply => new CollectReply(key, r.Int64(), (CollectStep)r.Byte(), r.Int64()),
            Kind.EpochTold when Epoch.Read(ref r) is { } epoch => new EpochTold(epoch),
            Kind.RescanRequest => new RescanRequest(r.Int64(), r.Int64(), r.Text()),
            Kind.RescanReply => ReadRescan(ref r),
            _ => null,
        };
        return r.Ok && r.AtEnd ? message : null;
    }

    private static RegisterAccept ReadAccept(string key, ref ByteReader r, PayloadChunks chunks)
    {
        var ballot = Ballot.Read(ref r);
        var next = Ballot.Read(ref r);
        long age = r.Int64();
        var state = Read(ref r, chunks);
        if (ballot.IsNone || (!next.IsNone && (next <= ballot || next.Owner != ballot.Owner)))
            r.Fail();
        return new RegisterAccept(key, ballot, state, next, age);
    }

    private static CollectRequest ReadCollect(string key, ref ByteReader r)
    {
        long epoch = r.Int64();
        long token = r.Int64();
        var step = (CollectStep)r.Byte();
        var confirmed = Ballot.Read(ref r);
        var ages = RegisterAges.Read(ref r);
        if (step is < CollectStep.Ask or > CollectStep.Erase)
            r.Fail();
        return new CollectRequest(key, epoch, token, step, confirmed, ages.Min);
    }

    private static RescanReply ReadRescan(ref ByteReader r)
    {
        long token = r.Int64();
        bool more = r.Bool();
        var held = new (string, Ballot)[r.Count(13)];
        for (int i = 0; i < held.Length; i++)
            held[i] = (r.Text(), Ballot.Read(ref r));
        if (more && held.Length == 0)
            r.Fail();
        return new RescanReply(token, held, more);
    }

    private static void Begin(ByteWriter w, Kind kind, string key)
    {
        w.Byte((byte)kind);
        w.Text(key);
    }

    private static void Write(ByteWriter w, in Payload state)
    {
        w.UInt32(state.Checksum);
        w.Sized(state.Span);
    }

    private static Payload Read(ref ByteReader r, PayloadChunks chunks)
    {
        uint checksum = r.UInt32();
        var span = r.Sized();
        if (span.Length > MaxStateBytes || Crc32C.Of(span) != checksum)
            r.Fail();
        return r.Failed || span.Length == 0 ? Payload.Empty : chunks.Copy(span, checksum);
    }
}
