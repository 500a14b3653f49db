namespace Quorate.Protocols.Zab;

/// <summary>Encodes and decodes election messages. ZooKeeper's own formats are described in zab.md §3.3, §3.4 and §5.8.</summary>
internal sealed partial class ZabCodec
{
    private static void WriteElection(ByteWriter w, ElectionMessage message)
    {
        switch (message)
        {
            case Notification m:
                w.Byte((byte)Kind.Notification);
                Write(w, m.Word);
                break;
            case VoteQuery m:
                w.Byte((byte)Kind.VoteQuery);
                w.Int64(m.Election);
                break;
            case VoteReply m:
                w.Byte((byte)Kind.VoteReply);
                w.Int64(m.Election);
                Write(w, m.Word);
                break;
            case ChallengeRequest m:
                w.Byte((byte)Kind.ChallengeRequest);
                w.Int64(m.Tag);
                break;
            case Challenge m:
                w.Byte((byte)Kind.Challenge);
                w.Int64(m.Tag);
                w.UInt64(m.Number);
                break;
            case ChallengedVote m:
                w.Byte((byte)Kind.ChallengedVote);
                w.Int64(m.Tag);
                w.UInt64(m.Challenge);
                Write(w, m.Word);
                break;
            case VoteAck m:
                w.Byte((byte)Kind.VoteAck);
                w.Int64(m.Tag);
                Write(w, m.Word);
                break;
            default:
                throw new ArgumentException($"{message.GetType().Name} is not an election message", nameof(message));
        }
    }

    private static ElectionMessage? ReadElection(ref ByteReader r, Kind kind) =>
        kind switch
        {
            Kind.Notification => new Notification(ReadVoterState(ref r)),
            Kind.VoteQuery => new VoteQuery(r.Int64()),
            Kind.VoteReply => new VoteReply(r.Int64(), ReadVoterState(ref r)),
            Kind.ChallengeRequest => new ChallengeRequest(r.Int64()),
            Kind.Challenge => new Challenge(r.Int64(), r.UInt64()),
            Kind.ChallengedVote => new ChallengedVote(r.Int64(), r.UInt64(), ReadVoterState(ref r)),
            Kind.VoteAck => new VoteAck(r.Int64(), ReadVoterState(ref r)),
            _ => null,
        };

    private static void Write(ByteWriter w, in VoterState voterState)
    {
        w.Byte((byte)voterState.State);
        w.Byte(voterState.Vote.Leader.Value);
        Write(w, voterState.Vote.End);
        w.Int64(voterState.Round);
        w.UInt64(voterState.Epoch);
    }

    private static VoterState ReadVoterState(ref ByteReader r)
    {
        var state = (ElectionState)r.Byte();
        if (state > ElectionState.Leading)
            r.Fail();
        return new VoterState(state, new Vote(new ReplicaId(r.Byte()), ReadEnd(ref r)), r.Int64(), r.UInt64());
    }
}
