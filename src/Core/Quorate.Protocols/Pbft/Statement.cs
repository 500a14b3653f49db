namespace Quorate.Protocols.Pbft;

/// <summary>
/// The signing identity of a member. Each directory has one key, and a member that loses either becomes a different signer (pbft.md §17
/// H6).
/// </summary>
internal readonly record struct Signer(ReplicaId Id, ulong Directory) : IComparable<Signer>
{
    public int CompareTo(Signer other) => (Id, Directory).CompareTo((other.Id, other.Directory));

    public void Write(ByteWriter w)
    {
        w.Byte(Id.Value);
        w.UInt64(Directory);
    }

    public static Signer Read(ref ByteReader r) => new(new ReplicaId(r.Byte()), r.UInt64());

    public override string ToString() => Id.ToString();
}

/// <summary>
/// A signature and its signer. Incoming signatures have been verified by the host. An empty signature marks a local statement that the host
/// must sign.
/// </summary>
internal readonly record struct Seal(Signer By, ReadOnlyMemory<byte> Signature)
{
    /// <summary>The minimum encoded size.</summary>
    public const int MinBytes = 10;

    public bool IsSealed => Signature.Length > 0;

    public void Write(ByteWriter w)
    {
        By.Write(w);
        w.Byte((byte)Signature.Length);
        w.Bytes(Signature.Span);
    }

    public static Seal Read(ref ByteReader r)
    {
        var by = Signer.Read(ref r);
        return new Seal(by, r.Bytes(r.Byte()).ToArray());
    }

    public static void WriteAll(ByteWriter w, Seal[] seals)
    {
        w.Int32(seals.Length);
        foreach (var s in seals)
            s.Write(w);
    }

    public static Seal[] ReadAll(ref ByteReader r)
    {
        var seals = new Seal[r.Count(MinBytes)];
        for (int i = 0; i < seals.Length; i++)
            seals[i] = Read(ref r);
        return seals;
    }
}

/// <summary>The prefix of all signed data, which prevents a PREPARE from being presented as a COMMIT (pbft.md §10).</summary>
internal enum StatementTag : byte
{
    Envelope = 1,
    PrePrepare,
    Prepare,
    Commit,
    Checkpoint,
    ViewChange,
    NewView,
    Reply,
}

/// <summary>A statement that a member signs so that third parties can verify it.</summary>
internal abstract class Statement
{
    public abstract StatementTag Tag { get; }

    /// <summary>Writes the fields in the encoding used both for signing and on the wire.</summary>
    public abstract void Write(ByteWriter w);

    /// <summary>Computes the digest to sign. The domain identifies the protocol, group incarnation and partition (pbft.md §10).</summary>
    public Digest SignedDigest(in Digest domain)
    {
        var w = new ByteWriter(160);
        domain.Write(w);
        w.Byte((byte)Tag);
        Write(w);
        return Digest.Of(w.Written);
    }
}

/// <summary>The base class of PBFT messages. The <see cref="Sender"/> is passed separately and may differ from the signer.</summary>
internal abstract class PbftMessage : ProtocolMessage;

/// <summary>A statement and its signature. It counts for the signer, whichever member relayed it (sawtooth-pbft e7b4ba2).</summary>
internal sealed class Signed<T>(T statement, Seal seal) : PbftMessage
    where T : Statement
{
    public T Statement { get; } = statement;
    public Seal Seal { get; } = seal;
    public Signer By => Seal.By;
}

/// <summary>The base class of the statements of the three ordering phases.</summary>
internal abstract class SlotStatement(View view, long slot, Digest digest) : Statement
{
    public View View { get; } = view;
    public long Slot { get; } = slot;
    public Digest Digest { get; } = digest;

    public sealed override void Write(ByteWriter w)
    {
        View.Write(w);
        w.Int64(Slot);
        Digest.Write(w);
    }
}

/// <summary>Assigns a slot to a batch (C99 §4.2). It is also the primary's vote, so the primary sends no PREPARE.</summary>
internal sealed class PrePrepare(View view, long slot, Digest digest) : SlotStatement(view, slot, digest)
{
    public override StatementTag Tag => StatementTag.PrePrepare;

    public static PrePrepare Read(ref ByteReader r) => new(View.Read(ref r), r.Int64(), Digest.Read(ref r));
}

/// <summary>States that a backup has accepted a batch and will accept no other for this slot and view.</summary>
internal sealed class Prepare(View view, long slot, Digest digest) : SlotStatement(view, slot, digest)
{
    public override StatementTag Tag => StatementTag.Prepare;

    public static Prepare Read(ref ByteReader r) => new(View.Read(ref r), r.Int64(), Digest.Read(ref r));
}

/// <summary>States that a member holds a durable prepared certificate and will include it in later view changes.</summary>
internal sealed class Commit(View view, long slot, Digest digest) : SlotStatement(view, slot, digest)
{
    public override StatementTag Tag => StatementTag.Commit;

    public static Commit Read(ref ByteReader r) => new(View.Read(ref r), r.Int64(), Digest.Read(ref r));
}

/// <summary>
/// The state at a slot, which is equal on all correct members: the state root, the position and root of the latest snapshot (§17 H5), and
/// the membership digest.
/// </summary>
internal readonly record struct StateAt(long Slot, Digest State, long SnapshotSlot, Digest Snapshot, Digest Membership)
{
    public void Write(ByteWriter w)
    {
        w.Int64(Slot);
        State.Write(w);
        w.Int64(SnapshotSlot);
        Snapshot.Write(w);
        Membership.Write(w);
    }

    public static StateAt Read(ref ByteReader r) => new(r.Int64(), Digest.Read(ref r), r.Int64(), Digest.Read(ref r), Digest.Read(ref r));
}

/// <summary>States which state a member reached at a checkpoint (C99 §4.3).</summary>
internal sealed class Checkpoint(StateAt state) : Statement
{
    public StateAt State { get; } = state;
    public override StatementTag Tag => StatementTag.Checkpoint;

    public override void Write(ByteWriter w) => State.Write(w);
}

/// <summary>
/// States that a member is moving to a view (C99 §4.4). It carries the stable checkpoint and, for every later slot that prepared, the
/// certificate of the highest view. Including all of them preserves decisions across views.
/// </summary>
internal sealed class ViewChange(View view, StableCheckpoint? stable, PreparedCertificate[] prepared) : Statement
{
    public View View { get; } = view;

    /// <summary>The stable checkpoint, or null if there is none yet.</summary>
    public StableCheckpoint? Stable { get; } = stable;

    /// <summary>The prepared certificates, sorted by slot, one per slot.</summary>
    public PreparedCertificate[] Prepared { get; } = prepared;

    public long StableSlot => Stable?.State.Slot ?? 0;
    public override StatementTag Tag => StatementTag.ViewChange;

    public override void Write(ByteWriter w)
    {
        View.Write(w);
        w.Bool(Stable is not null);
        Stable?.Write(w);
        w.Int32(Prepared.Length);
        foreach (var p in Prepared)
            p.Write(w);
    }
}

/// <summary>
/// Opens a view with the view changes that the primary counted and the resulting assignments (C99 §4.4, V and O). Every receiver recomputes
/// O from V.
/// </summary>
internal sealed class NewView(View view, Signed<ViewChange>[] changes, Signed<PrePrepare>[] orders) : Statement
{
    public View View { get; } = view;

    /// <summary>The view changes, sorted by signer, one per signer.</summary>
    public Signed<ViewChange>[] Changes { get; } = changes;

    /// <summary>The primary's PRE-PREPARE for each slot of the plan.</summary>
    public Signed<PrePrepare>[] Orders { get; } = orders;

    public override StatementTag Tag => StatementTag.NewView;

    public override void Write(ByteWriter w)
    {
        View.Write(w);
        w.Int32(Changes.Length);
        foreach (var c in Changes)
        {
            c.Statement.Write(w);
            c.Seal.Write(w);
        }
        w.Int32(Orders.Length);
        foreach (var o in Orders)
        {
            o.Statement.Write(w);
            o.Seal.Write(w);
        }
    }
}
