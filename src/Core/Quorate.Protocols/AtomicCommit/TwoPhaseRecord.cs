namespace Quorate.Protocols.AtomicCommit;

/// <summary>The kinds of durable record. Each record is complete and supersedes earlier ones for the same transaction and role.</summary>
internal enum RecordKind : byte
{
    /// <summary>The participant voted Yes. Members lists all participants.</summary>
    Prepared = 1,

    /// <summary>The participant committed, but its resource may not have done so yet.</summary>
    Committed,

    /// <summary>The participant has finished. If this record is lost, recovery determines the outcome again.</summary>
    Closed,

    /// <summary>The coordinator decided to commit. Members lists the participants to notify.</summary>
    Decided,

    /// <summary>All participants acknowledged the commit. If this record is lost, the coordinator notifies them again.</summary>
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

    /// <summary>Decodes a record, or throws <see cref="InvariantException"/> if it is malformed.</summary>
    public static TwoPhaseRecord Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var record = new TwoPhaseRecord((RecordKind)r.Byte(), TransactionId.Read(ref r), MemberList.Read(ref r));
        bool known = record.Kind is >= RecordKind.Prepared and <= RecordKind.Ended;
        Invariant.That(known && r.Ok && r.AtEnd, "RecordsReadable", "a stored record is not a two-phase commit record");
        return record;
    }
}
