namespace Quorate.Protocols.Pbft;

/// <summary>
/// Proves that a batch prepared in a slot and view: the primary's PRE-PREPARE plus PREPAREs from quorum - 1 backups (C99 §4.2). View
/// changes carry these certificates.
/// </summary>
internal sealed class PreparedCertificate(View view, long slot, Digest digest, Seal primary, Seal[] backups)
{
    public const int MinBytes = 8 + 8 + Digest.Bytes + Seal.MinBytes + 4;

    public View View { get; } = view;
    public long Slot { get; } = slot;
    public Digest Digest { get; } = digest;
    public Seal Primary { get; } = primary;

    /// <summary>The backups' signatures, sorted by signer, without duplicates.</summary>
    public Seal[] Backups { get; } = backups;

    /// <summary>
    /// Checks that there are enough signatures, from distinct voters in the right roles (pbft.md §14, 5 and 6). The host has already
    /// verified the signatures themselves.
    /// </summary>
    public bool IsValid(Electorate electorate)
    {
        if (View.Configuration != electorate.Number || Primary.By != electorate.PrimaryOf(View))
            return false;
        foreach (var b in Backups)
        {
            bool isPrimary = b.By == Primary.By;
            Mutants.Swap(Mutant.PbftPrimaryPrepares, ref isPrimary, false);
            if (isPrimary)
                return false;
        }
        return electorate.CountOf(Backups) >= electorate.Quorum - 1;
    }

    public void Write(ByteWriter w)
    {
        View.Write(w);
        w.Int64(Slot);
        Digest.Write(w);
        Primary.Write(w);
        Seal.WriteAll(w, Backups);
    }

    public static PreparedCertificate Read(ref ByteReader r) =>
        new(View.Read(ref r), r.Int64(), Digest.Read(ref r), Seal.Read(ref r), Seal.ReadAll(ref r));
}

/// <summary>Proves that a quorum committed a batch in a slot and view, so the batch is decided.</summary>
internal sealed class CommitCertificate(View view, long slot, Digest digest, Seal[] seals)
{
    public View View { get; } = view;
    public long Slot { get; } = slot;
    public Digest Digest { get; } = digest;

    /// <summary>The signatures, sorted by signer, without duplicates.</summary>
    public Seal[] Seals { get; } = seals;

    public bool IsValid(Electorate electorate) => View.Configuration == electorate.Number && electorate.CountOf(Seals) >= electorate.Quorum;

    public void Write(ByteWriter w)
    {
        View.Write(w);
        w.Int64(Slot);
        Digest.Write(w);
        Seal.WriteAll(w, Seals);
    }

    public static CommitCertificate Read(ref ByteReader r) => new(View.Read(ref r), r.Int64(), Digest.Read(ref r), Seal.ReadAll(ref r));
}

/// <summary>
/// A log entry: a batch and its commit certificate. Any member can verify it, so it can be fetched or repaired from a single peer
/// (pbft.md §17 H5, H6).
/// </summary>
internal sealed class Decision(Batch batch, CommitCertificate certificate)
{
    public Batch Batch { get; } = batch;
    public CommitCertificate Certificate { get; } = certificate;
    public long Slot => Certificate.Slot;

    public bool IsValid(Electorate electorate) => Certificate.Digest == Batch.Digest && Certificate.IsValid(electorate);

    /// <summary>Encodes the decision as a log entry. The null batch becomes a no-op.</summary>
    public Entry ToEntry()
    {
        var w = new ByteWriter(256 + Batch.Bytes.Length);
        Certificate.Write(w);
        w.Bytes(Batch.Bytes.Span);
        return new Entry(Batch.IsNull ? EntryKind.Noop : EntryKind.Command, Payload.Of(w.Written.ToArray()));
    }

    /// <summary>Decodes a log entry, or returns null if it is malformed. The caller must not modify the bytes afterward.</summary>
    public static Decision? Read(ReadOnlyMemory<byte> entry)
    {
        var r = new ByteReader(entry.Span);
        var certificate = CommitCertificate.Read(ref r);
        return r.Ok && Batch.Read(entry[r.Position..]) is { } batch ? new Decision(batch, certificate) : null;
    }
}

/// <summary>
/// Proves that a quorum reached the same state at a slot, so earlier slots may be discarded (C99 §4.3). It includes the certified
/// membership, from which a member that missed a change learns the new voters.
/// </summary>
internal sealed class StableCheckpoint(StateAt state, Seal[] seals, Membership membership) : PbftMessage
{
    public StateAt State { get; } = state;

    /// <summary>The signatures, sorted by signer, without duplicates.</summary>
    public Seal[] Seals { get; } = seals;
    public Membership Membership { get; } = membership;

    public bool IsValid(Electorate electorate) => Membership.Digest == State.Membership && electorate.CountOf(Seals) >= electorate.Quorum;

    public void Write(ByteWriter w)
    {
        State.Write(w);
        Seal.WriteAll(w, Seals);
        Membership.Write(w);
    }

    public static StableCheckpoint? Read(ref ByteReader r)
    {
        var state = StateAt.Read(ref r);
        var seals = Seal.ReadAll(ref r);
        return Membership.Read(ref r) is { } membership ? new StableCheckpoint(state, seals, membership) : null;
    }
}
