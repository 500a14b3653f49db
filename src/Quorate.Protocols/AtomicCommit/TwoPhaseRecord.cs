namespace Quorate.Protocols.AtomicCommit;

/// <summary>The kinds of durable record. Each record is complete and supersedes earlier ones for the same transaction and role.</summary>
internal enum RecordKind : byte
{
    /// <summary>Participant: it voted Yes. Members: all participants.</summary>
    Prepared = 1,

    /// <summary>Participant: it committed, and its resource may have yet to do so.</summary>
    Committed,

    /// <summary>Participant: nothing is left to do. May be lost: then it is found out again.</summary>
    Closed,

    /// <summary>Coordinator: it commits. Members: who must hear so.</summary>
    Decided,

    /// <summary>Coordinator: all of them have. May be lost: then they are told again.</summary>
    Ended,
}

/// <summary>A durable record of two-phase commit.</summary>
internal sealed record TwoPhaseRecord(RecordKind Kind, TransactionId Id, ReplicaId[] Members)
{
    public Payload Encode()
    {
        var w = new ByteWriter(TransactionId.Bytes + 5 + Members.Length);
        w.Byte((byte)Kind);
        Id.Write(w);
        MemberList.Write(w, Members);
        return Payload.Of(w.Written.ToArray());
    }

    /// <summary>Throws <see cref="InvariantException"/> when the bytes are none.</summary>
    public static TwoPhaseRecord Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var record = new TwoPhaseRecord((RecordKind)r.Byte(), TransactionId.Read(ref r), MemberList.Read(ref r));
        bool known = record.Kind is >= RecordKind.Prepared and <= RecordKind.Ended;
        Invariant.That(known && r.Ok && r.AtEnd, "RecordsReadable", "an own record is none of two-phase commit's");
        return record;
    }
}
