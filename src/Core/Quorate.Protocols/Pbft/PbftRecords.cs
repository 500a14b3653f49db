namespace Quorate.Protocols.Pbft;

/// <summary>
/// A promise or proof that is stored outside the log (docs/internals/decisions/0051) before the message that depends on it is sent (pbft.md
/// §9, D2 to D8). The view itself is stored as the journal's promise (D1).
/// </summary>
internal abstract class PbftRecord
{
    protected const byte Stable = 1;
    protected const byte Assigned = 2;
    protected const byte Prepared = 3;
    protected const byte Opened = 4;
    protected const byte Reached = 5;

    public abstract Payload ToPayload();

    /// <summary>Decodes a record, or returns null if it is malformed.</summary>
    public static PbftRecord? Read(in Payload payload)
    {
        var bytes = payload.Chunk.AsMemory(payload.Offset, payload.Length);
        var r = new ByteReader(payload.Span);
        return r.Byte() switch
        {
            Stable => StableRecord.Read(ref r),
            Assigned => AssignedRecord.Read(ref r, bytes),
            Prepared => PreparedRecord.Read(ref r, bytes),
            Opened => PbftCodec.ReadNewView(ref r) is { } view && r.Ok && r.AtEnd ? new OpenedRecord(view) : null,
            Reached => StateAt.Read(ref r) is var state && r.Ok && r.AtEnd ? new ReachedRecord(state) : null,
            _ => null,
        };
    }
}

/// <summary>D7: records the start of the window and all state that outlives a slot, so that older records can be deleted.</summary>
/// <param name="membership">The known electorates. There may be more than three if the local log lags.</param>
/// <param name="latest">The newest stable checkpoint, or null in the first record, which bootstrap or an operator wrote.</param>
/// <param name="offered">The checkpoint that certifies the local snapshot.</param>
/// <param name="handovers">The checkpoint at which each membership change took effect. A member that missed changes follows them from one
/// electorate to the next.</param>
internal sealed class StableRecord(
    Electorate[] membership,
    StableCheckpoint? latest,
    StableCheckpoint? offered,
    StableCheckpoint[] handovers
) : PbftRecord
{
    public Electorate[] Membership { get; } = membership;
    public StableCheckpoint? Latest { get; } = latest;
    public StableCheckpoint? Offered { get; } = offered;
    public StableCheckpoint[] Handovers { get; } = handovers;

    public override Payload ToPayload()
    {
        var w = new ByteWriter(1024);
        w.Byte(Stable);
        w.Int32(Membership.Length);
        foreach (var e in Membership)
            e.Write(w);
        StableCheckpoint?[] proofs = [Latest, Offered, .. Handovers];
        w.Int32(proofs.Length);
        foreach (var p in proofs)
        {
            w.Bool(p is not null);
            p?.Write(w);
        }
        return Payload.Of(w.Written.ToArray());
    }

    internal static StableRecord? Read(ref ByteReader r)
    {
        var membership = new Electorate[r.Count(Electorate.MinBytes)];
        for (int i = 0; i < membership.Length; i++)
        {
            if (Electorate.Read(ref r) is not { } e)
                return null;
            membership[i] = e;
        }
        var proofs = new StableCheckpoint?[r.Count(1)];
        for (int i = 0; i < proofs.Length; i++)
        {
            if (!r.Bool())
                continue;
            proofs[i] = StableCheckpoint.Read(ref r);
            if (proofs[i] is null)
                return null;
        }
        return r.Ok && r.AtEnd && proofs.Length >= 2 && membership.Length > 0
            ? new StableRecord(membership, proofs[0], proofs[1], [.. proofs.Skip(2).Select(p => p!)])
            : null;
    }
}

/// <summary>D2, D3: records the only batch that this replica accepts for a slot in a view.</summary>
internal sealed class AssignedRecord(Signed<PrePrepare> order, Batch batch) : PbftRecord
{
    public Signed<PrePrepare> Order { get; } = order;
    public Batch Batch { get; } = batch;

    public override Payload ToPayload()
    {
        var w = new ByteWriter(160 + Batch.Bytes.Length);
        w.Byte(Assigned);
        Order.Statement.Write(w);
        Order.Seal.Write(w);
        w.Bytes(Batch.Bytes.Span);
        return Payload.Of(w.Written.ToArray());
    }

    internal static AssignedRecord? Read(ref ByteReader r, ReadOnlyMemory<byte> bytes)
    {
        var order = new Signed<PrePrepare>(PrePrepare.Read(ref r), Seal.Read(ref r));
        return r.Ok && Batch.Read(bytes[r.Position..]) is { } batch ? new AssignedRecord(order, batch) : null;
    }
}

/// <summary>D4: records a certificate that later view changes must include, with its batch if no other record holds it.</summary>
internal sealed class PreparedRecord(PreparedCertificate certificate, Batch? batch) : PbftRecord
{
    public PreparedCertificate Certificate { get; } = certificate;
    public Batch? Batch { get; } = batch;

    public override Payload ToPayload()
    {
        var w = new ByteWriter(512 + (Batch?.Bytes.Length ?? 0));
        w.Byte(Prepared);
        Certificate.Write(w);
        w.Bool(Batch is not null);
        w.Bytes(Batch is null ? default : Batch.Bytes.Span);
        return Payload.Of(w.Written.ToArray());
    }

    internal static PreparedRecord? Read(ref ByteReader r, ReadOnlyMemory<byte> bytes)
    {
        var certificate = PreparedCertificate.Read(ref r);
        if (!r.Bool())
            return r.Ok && r.AtEnd ? new PreparedRecord(certificate, null) : null;
        return r.Ok && Batch.Read(bytes[r.Position..]) is { } batch ? new PreparedRecord(certificate, batch) : null;
    }
}

/// <summary>D8: records the NEW-VIEW that this replica sent or accepted, which binds it to that plan.</summary>
internal sealed class OpenedRecord(Signed<NewView> view) : PbftRecord
{
    public Signed<NewView> View { get; } = view;

    public override Payload ToPayload()
    {
        var w = new ByteWriter(4096);
        w.Byte(Opened);
        View.Statement.Write(w);
        View.Seal.Write(w);
        return Payload.Of(w.Written.ToArray());
    }
}

/// <summary>D6: records the state that this replica reported at a checkpoint. Replay after a restart must reproduce it.</summary>
internal sealed class ReachedRecord(StateAt state) : PbftRecord
{
    public StateAt State { get; } = state;

    public override Payload ToPayload()
    {
        var w = new ByteWriter(128);
        w.Byte(Reached);
        State.Write(w);
        return Payload.Of(w.Written.ToArray());
    }
}
