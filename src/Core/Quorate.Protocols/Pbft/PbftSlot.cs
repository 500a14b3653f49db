namespace Quorate.Protocols.Pbft;

/// <summary>
/// A replica's state for one slot above its stable checkpoint (pbft.md §3). It stores one vote per voter and phase, for the current view
/// only, which bounds memory under flooding.
/// </summary>
internal sealed class PbftSlot(long number, int voters)
{
    public long Number { get; } = number;

    // State of the current view.

    /// <summary>The accepted PRE-PREPARE. Only the first one of a view is accepted.</summary>
    public Signed<PrePrepare>? Order;

    /// <summary>The batch that Order names, or null while it is missing.</summary>
    public Batch? Batch;

    /// <summary>Whether the assignment is recorded, either in its own record or in that of the NEW-VIEW.</summary>
    public bool OrderRecorded;

    /// <summary>
    /// An assignment that cannot be accepted yet, because the view is not active, the slot is above the window, or the timestamp is ahead
    /// (pbft.md §5 N4, §17 H10).
    /// </summary>
    public Assignment? Early;

    /// <summary>The votes, indexed by voter.</summary>
    public Signed<Prepare>?[] Prepares = new Signed<Prepare>?[voters];
    public Signed<Commit>?[] Commits = new Signed<Commit>?[voters];

    /// <summary>Whether the vote step has run: the batch is recorded and a backup has queued its PREPARE, unless it abstains.</summary>
    public bool Voted;

    /// <summary>Whether the batch has prepared here, with the certificate recorded and the COMMIT queued.</summary>
    public bool Prepared;

    /// <summary>The decision, while it waits for an earlier slot to be decided.</summary>
    public Decision? Decision;

    /// <summary>The counted time at which the slot was first seen in this view. It delays retransmission of votes in flight.</summary>
    public long Since;

    // State kept across views, until a stable checkpoint covers the slot.

    /// <summary>The entry of P: the certificate of the highest view. Only one of a higher view replaces it (pbft.md §14.3).</summary>
    public PreparedCertificate? Certificate;

    /// <summary>The batch that Certificate names.</summary>
    public Batch? CertifiedBatch;

    /// <summary>Batches fetched for a new view, at most one for each certificate of another member.</summary>
    public Batch[] Fetched = [];

    /// <summary>The number of this slot's first record, or 0. Recorded lists the digests of the recorded batches.</summary>
    public long FirstRecord;
    public Digest[] Recorded = [];

    public bool IsRecorded(Digest digest) => digest.IsNull || Array.IndexOf(Recorded, digest) >= 0;

    /// <summary>Returns the local batch with the given digest, or null.</summary>
    public Batch? BatchOf(Digest digest)
    {
        if (digest.IsNull)
            return Pbft.Batch.Null;
        if (Batch is { } b && b.Digest == digest)
            return b;
        if (CertifiedBatch is { } c && c.Digest == digest)
            return c;
        if (Early is { } e && e.Batch.Digest == digest)
            return e.Batch;
        foreach (var f in Fetched)
            if (f.Digest == digest)
                return f;
        return null;
    }

    /// <summary>Discards the votes of the previous view but keeps the prepared certificate.</summary>
    public void LeaveView(int voters, long now)
    {
        Order = null;
        Batch = null;
        Early = null;
        Prepares = new Signed<Prepare>?[voters];
        Commits = new Signed<Commit>?[voters];
        OrderRecorded = Voted = Prepared = false;
        Since = now;
    }

    /// <summary>Releases the batches, because the decision is now served from the log. The certificate is kept for view changes.</summary>
    public void BecomeDecided()
    {
        LeaveView(0, Since);
        CertifiedBatch = null;
        Decision = null;
        Fetched = [];
    }

    /// <summary>The size of the batches that this slot keeps in memory.</summary>
    public long HeldBytes =>
        (Batch?.Bytes.Length ?? 0)
        + (Early?.Batch.Bytes.Length ?? 0)
        + (CertifiedBatch is { } c && c != Batch ? c.Bytes.Length : 0)
        + Fetched.Sum(f => (long)f.Bytes.Length);

    public PbftSlot Copy()
    {
        var copy = (PbftSlot)MemberwiseClone();
        copy.Prepares = [.. Prepares];
        copy.Commits = [.. Commits];
        return copy;
    }
}
