namespace Quorate.Runtime.History;

/// <summary>The yes-or-no fields of a <see cref="HistoryReport"/>.</summary>
[Flags]
internal enum ReportTraits : byte
{
    None = 0,

    /// <summary>The history lists its landmarks.</summary>
    HasLandmarks = 1,

    /// <summary>The sender needs a report with landmarks.</summary>
    WantsLandmarks = 2,

    /// <inheritdoc cref="ReplicaHistory.MayRollBack"/>
    MayRollBack = 4,

    /// <summary>The sender knows of a conflict, and a quorum confirms its history.</summary>
    HasQuorum = 8,

    /// <summary>The sender knows that its data directory is an older copy.</summary>
    IsOlderCopy = 16,

    /// <summary>A conflict has stopped the sender's replica.</summary>
    IsStopped = 32,
}

/// <summary>What a replica tells another replica about its history (history.md §3). A later release may append fields.</summary>
/// <param name="Directory">The directory id of the sender's replica.</param>
/// <param name="ConflictAt">The index of the sender's conflict with the receiver, or 0.</param>
internal sealed record HistoryReport(ulong Directory, ReportTraits Traits, ulong AcceptedLosses, long ConflictAt, LogHistory History)
{
    public bool Has(ReportTraits trait) => (Traits & trait) != 0;

    public void Write(ByteWriter w)
    {
        w.UInt64(Directory);
        w.Byte((byte)Traits);
        w.UInt64(AcceptedLosses);
        w.Int64(ConflictAt);
        History.Write(w, Has(ReportTraits.HasLandmarks));
    }

    /// <summary>Reads a report, or returns <see langword="null"/> if the bytes are malformed.</summary>
    public static HistoryReport? Read(ref ByteReader r)
    {
        ulong directory = r.UInt64();
        var traits = (ReportTraits)r.Byte();
        ulong acceptedLosses = r.UInt64();
        long conflictAt = r.Int64();
        return LogHistory.Read(ref r) is { } history ? new HistoryReport(directory, traits, acceptedLosses, conflictAt, history) : null;
    }
}
