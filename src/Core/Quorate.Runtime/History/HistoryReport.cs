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

    /// <summary>The sender is superseded, and waits for a configuration that names it.</summary>
    IsShutOut = 64,
}

/// <summary>What a replica tells another replica about its history (history.md §3). A later release may append fields.</summary>
/// <param name="Directory">The directory id of the sender's replica.</param>
/// <param name="ConflictAt">The index of the sender's conflict with the receiver, or 0.</param>
internal sealed record HistoryReport(ulong Directory, ReportTraits Traits, ulong AcceptedLosses, long ConflictAt, LogHistory History)
{
    /// <summary>Gets the index of the newest configuration that the sender knows to be committed.</summary>
    public long ConfigurationIndex { get; init; }

    /// <summary>Gets that configuration. It is sent only on a new link, or if the receiver has reported an older one.</summary>
    public ClusterConfiguration? Configuration { get; init; }

    public bool Has(ReportTraits trait) => (Traits & trait) != 0;

    public void Write(ByteWriter w)
    {
        w.UInt64(Directory);
        w.Byte((byte)Traits);
        w.UInt64(AcceptedLosses);
        w.Int64(ConflictAt);
        History.Write(w, Has(ReportTraits.HasLandmarks));
        w.Int64(ConfigurationIndex);
        w.Sized(Configuration?.Encode() ?? []);
    }

    /// <summary>Reads a report, or returns <see langword="null"/> if the bytes are malformed.</summary>
    public static HistoryReport? Read(ref ByteReader r)
    {
        ulong directory = r.UInt64();
        var traits = (ReportTraits)r.Byte();
        ulong acceptedLosses = r.UInt64();
        long conflictAt = r.Int64();
        if (LogHistory.Read(ref r) is not { } history)
            return null;
        var report = new HistoryReport(directory, traits, acceptedLosses, conflictAt, history)
        {
            ConfigurationIndex = r.Int64(),
            Configuration = r.Sized() is { IsEmpty: false } encoded ? ClusterConfiguration.Decode(encoded) : null,
        };
        return r.Ok && report.Configuration is not { VoterCount: > Limits.MaxVoters } ? report : null;
    }
}
