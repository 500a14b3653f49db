namespace Quorate.Runtime.History;

/// <summary>What a replica knows about the history of one other replica, and what it has told that replica.</summary>
internal sealed class PeerHistory(ReplicaId id)
{
    public ReplicaId Id => id;

    /// <summary>Gets the directory id of the peer's replica, or 0 if it is unknown.</summary>
    public ulong Directory { get; private set; }

    /// <summary>Gets the newest report, or <see langword="null"/> if there is none. Earlier releases send none.</summary>
    public HistoryReport? Latest { get; private set; }

    /// <summary>Gets the newest report with landmarks.</summary>
    public HistoryReport? WithLandmarks { get; private set; }

    /// <summary>Gets or sets the index up to which the two histories differ, or 0 if there is no conflict.</summary>
    public long ConflictAt { get; set; }

    /// <summary>Gets or sets a value indicating whether a report with landmarks must be sent as soon as possible.</summary>
    public bool NeedsLandmarks { get; set; } = true;

    /// <summary>Gets or sets the last index of the history that was sent last.</summary>
    public long SentIndex { get; set; }

    /// <summary>Forgets everything about the peer's earlier directory.</summary>
    public void Reset(ulong directory)
    {
        Directory = directory;
        Latest = WithLandmarks = null;
        ConflictAt = 0;
    }

    /// <summary>Takes a report, and records or ends the conflict (history.md §4).</summary>
    public void Take(HistoryReport report, ReplicaHistory own)
    {
        if (report.Directory != Directory)
            Reset(report.Directory);
        Latest = report;
        if (report.Has(ReportTraits.HasLandmarks))
            WithLandmarks = report;
        NeedsLandmarks |= report.Has(ReportTraits.WantsLandmarks) || WithLandmarks is null;
        var (found, equalThrough) = Compare(report, own);
        if (found > 0)
            Record(found);
        else if (ConflictAt > report.History.Index || ConflictAt <= equalThrough)
            ConflictAt = 0;

        // The peer may have shared a mark with an earlier report, which this replica has dropped since.
        long claimed = report.ConflictAt;
        if (claimed > Math.Max(equalThrough, own.Known.Origin) && claimed <= Math.Min(own.Known.Index, report.History.Index))
            Record(claimed);
    }

    /// <summary>Compares the peer's landmarks again, because this replica has applied more entries.</summary>
    public void CompareAgain(ReplicaHistory own)
    {
        if (WithLandmarks is { } report && Compare(report, own).ConflictAt is > 0 and var found)
            Record(found);
    }

    private void Record(long index) => ConflictAt = ConflictAt == 0 ? index : Math.Min(ConflictAt, index);

    /// <summary>Compares the histories, unless a permitted loss may separate them (history.md §5).</summary>
    private static HistoryComparison Compare(HistoryReport report, ReplicaHistory own)
    {
        bool isOutdated = report.AcceptedLosses < own.AcceptedLosses;
        Mutants.Swap(Mutant.ReportFromBeforeLossCompared, ref isOutdated, false);
        bool mayRollBack = (report.Has(ReportTraits.MayRollBack) || own.MayRollBack) && report.History.Term != own.Known.Term;
        return isOutdated || mayRollBack ? default : report.History.CompareWith(own.Known);
    }
}
