namespace Quorate.Protocols.Pbft;

/// <summary>
/// A replica's state for one slot above its stable checkpoint (pbft.md §3). It stores one vote per voter and phase, for the current view
/// only, which bounds memory under flooding.
/// </summary>
internal sealed class PbftSlot(long number, int voters)
{
    public long Number { get; } = number;

    // In the present view.

    /// <summary>The primary's word that was accepted: the first one of this view, and the only one.</summary>
    public Signed<PrePrepare>? Order;

    /// <summary>The batch of Order's digest; null while it is missing.</summary>
    public Batch? Batch;

    /// <summary>A record holds that this batch has this slot in this view: its own, or that of the NEW-VIEW whose plan it is of.</summary>
    public bool OrderRecorded;

    /// <summary>Came before it could be accepted: its view is not open here, the window is not there yet, or its stamp lies ahead (pbft.md §5 N4, §17 H10). One a slot.</summary>
    public Assignment? Early;

    /// <summary>By voter.</summary>
    public Signed<Prepare>?[] Prepares = new Signed<Prepare>?[voters];
    public Signed<Commit>?[] Commits = new Signed<Commit>?[voters];

    /// <summary>The batch is written down, and, at a backup, its PREPARE is on its way.</summary>
    public bool Voted;

    /// <summary>A quorum prepared it here, the certificate is written down, and the COMMIT is on its way.</summary>
    public bool Prepared;

    /// <summary>A quorum committed it, and a slot below is not decided yet.</summary>
    public Decision? Decision;

    /// <summary>Judged time at which it was heard of in this view: a vote that is on its way is not sent again at once.</summary>
    public long Since;

    // Over all views, until a stable checkpoint covers it.

    /// <summary>P's entry: the certificate of the highest view. It is only ever replaced by one of a higher view (pbft.md §14.3).</summary>
    public PreparedCertificate? Certificate;

    /// <summary>The batch of Certificate's digest.</summary>
    public Batch? CertifiedBatch;

    /// <summary>Batches that other members' certificates name, brought here for a new view: one a certificate at most.</summary>
    public Batch[] Fetched = [];

    /// <summary>The first record that tells of this slot, 0 for none, and the digest of the batches that stand in records.</summary>
    public long FirstRecord;
    public Digest[] Recorded = [];

    public bool IsRecorded(Digest digest) => digest.IsNull || Array.IndexOf(Recorded, digest) >= 0;

    /// <summary>A batch that is held here, by its digest.</summary>
    public Batch? BatchOf(Digest digest)
    {
        if (digest.IsNull) return Pbft.Batch.Null;
        if (Batch is { } b && b.Digest == digest) return b;
        if (CertifiedBatch is { } c && c.Digest == digest) return c;
        if (Early is { } e && e.Batch.Digest == digest) return e.Batch;
        foreach (var f in Fetched)
            if (f.Digest == digest) return f;
        return null;
    }

    /// <summary>Another view: what was said in the last one is void, what prepared is not.</summary>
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

    /// <summary>It stands in the log, from where its batch is handed out; its certificate is still shown.</summary>
    public void BecomeDecided()
    {
        LeaveView(0, Since);
        CertifiedBatch = null;
        Decision = null;
        Fetched = [];
    }

    /// <summary>Bytes that it keeps in memory.</summary>
    public long HeldBytes => (Batch?.Bytes.Length ?? 0) + (Early?.Batch.Bytes.Length ?? 0) + (CertifiedBatch is { } c && c != Batch ? c.Bytes.Length : 0) + Fetched.Sum(f => (long)f.Bytes.Length);

    public PbftSlot Copy()
    {
        var copy = (PbftSlot)MemberwiseClone();
        copy.Prepares = [.. Prepares];
        copy.Commits = [.. Commits];
        return copy;
    }
}
