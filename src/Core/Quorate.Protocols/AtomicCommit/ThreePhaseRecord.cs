namespace Quorate.Protocols.AtomicCommit;

/// <summary>The complete durable state of a transaction, which supersedes earlier records. Closed marks a finished transaction.</summary>
internal sealed record ThreePhaseRecord(
    TransactionId Id,
    SiteState State,
    int Attempt,
    bool OnlyRead,
    bool Closed,
    ReplicaId[] Participants
)
{
    public Payload Encode()
    {
        var w = new ByteWriter(TransactionId.Bytes + 11 + Participants.Length);
        Id.Write(w);
        w.Byte((byte)State);
        w.Int32(Attempt);
        w.Bool(OnlyRead);
        w.Bool(Closed);
        MemberList.Write(w, Participants);
        return Payload.Of(w.Written.ToArray());
    }

    /// <summary>Decodes a record, or throws <see cref="InvariantException"/> if it is malformed.</summary>
    public static ThreePhaseRecord Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var record = new ThreePhaseRecord(
            TransactionId.Read(ref r),
            (SiteState)r.Byte(),
            r.Int32(),
            r.Bool(),
            r.Bool(),
            MemberList.Read(ref r)
        );
        bool known = record.State is >= SiteState.Waiting and <= SiteState.Aborted;
        Invariant.That(known && r.Ok && r.AtEnd, "RecordsReadable", "a stored record is not a three-phase commit record");
        return record;
    }
}
