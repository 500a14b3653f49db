namespace Quorate.Protocols.AtomicCommit;

/// <summary>Encodes atomic commit messages. Format 1 is a format byte, a kind byte, the transaction ID and the fields.</summary>
internal sealed class CommitCodec : IProtocolCodec
{
    public const byte Format = 1;

    /// <summary>The message kinds of the wire format.</summary>
    private enum Kind : byte
    {
        Prepare = 1,
        Voted,
        Decision,
        Acknowledged,
        Inquiry,
        PreCommit,
        PreAcknowledged,
        StateRequest,
        StateReport,
        AlsoRestarted,
    }

    public EntryRead Encode(ProtocolMessage message, IEntrySource entries, ByteWriter into)
    {
        into.Byte(Format);
        switch (message)
        {
            case Prepare m:
                Begin(into, Kind.Prepare, m);
                MemberList.Write(into, m.Participants);
                break;
            case Voted m:
                Begin(into, Kind.Voted, m);
                into.Byte((byte)m.Vote);
                break;
            case Decision m:
                Begin(into, Kind.Decision, m);
                into.Bool(m.Commits);
                break;
            case Acknowledged m:
                Begin(into, Kind.Acknowledged, m);
                break;
            case Inquiry m:
                Begin(into, Kind.Inquiry, m);
                into.UInt64(m.Run);
                break;
            case AlsoRestarted m:
                Begin(into, Kind.AlsoRestarted, m);
                into.UInt64(m.Run);
                break;
            case PreCommit m:
                Begin(into, Kind.PreCommit, m);
                into.Int32(m.Attempt);
                break;
            case PreAcknowledged m:
                Begin(into, Kind.PreAcknowledged, m);
                into.Int32(m.Attempt);
                break;
            case StateRequest m:
                Begin(into, Kind.StateRequest, m);
                into.Int32(m.Attempt);
                MemberList.Write(into, m.Participants);
                into.Bool(m.OfAll);
                break;
            case StateReport m:
                Begin(into, Kind.StateReport, m);
                into.Int32(m.Attempt);
                into.Byte((byte)m.State);
                break;
            default:
                throw new ArgumentException($"{message.GetType().Name} is not an atomic commit message", nameof(message));
        }
        return EntryRead.Here;
    }

    public ProtocolMessage? Decode(ReadOnlySpan<byte> bytes, PayloadChunks chunks, BodyHandle body)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format)
            return null;
        var kind = (Kind)r.Byte();
        var id = TransactionId.Read(ref r);
        ProtocolMessage? message = kind switch
        {
            Kind.Prepare => new Prepare(id, MemberList.Read(ref r)),
            Kind.Voted when (Vote)r.Byte() is var vote and >= Vote.Yes and <= Vote.No => new Voted(id, vote),
            Kind.Decision => new Decision(id, r.Bool()),
            Kind.Acknowledged => new Acknowledged(id),
            Kind.Inquiry => new Inquiry(id, r.UInt64()),
            Kind.AlsoRestarted => new AlsoRestarted(id, r.UInt64()),
            Kind.PreCommit => new PreCommit(id, r.Int32()),
            Kind.PreAcknowledged => new PreAcknowledged(id, r.Int32()),
            Kind.StateRequest => new StateRequest(id, r.Int32(), MemberList.Read(ref r), r.Bool()),
            Kind.StateReport => ReadReport(id, ref r),
            _ => null,
        };
        return r.Ok && r.AtEnd ? message : null;
    }

    private static StateReport? ReadReport(TransactionId id, ref ByteReader r)
    {
        int attempt = r.Int32();
        var state = (SiteState)r.Byte();
        return state is >= SiteState.Waiting and <= SiteState.Aborted ? new StateReport(id, attempt, state) : null;
    }

    private static void Begin(ByteWriter into, Kind kind, CommitMessage message)
    {
        into.Byte((byte)kind);
        message.Id.Write(into);
    }
}
