namespace Quorate.Runtime.Sessions;

/// <summary>Settings of the session layer.</summary>
internal sealed record SessionOptions
{
    /// <summary>Gets what keeps entries and windows at their usual sizes until the whole cluster accepts larger ones.</summary>
    public Bootstrap.EntryLimit? EntryLimit { get; init; }

    public int MaxEntryBytes
    {
        get => EntryLimit is { IsPending: true } ? Limits.MaxEntryBytes : field;
        init;
    } = Limits.MaxEntryBytes;

    public int StreamWindowBytes
    {
        get => EntryLimit is { IsPending: true } ? Limits.StreamWindowBytes : field;
        init;
    } = Limits.StreamWindowBytes;

    /// <summary>Gets the member's meter, or <see langword="null"/> for a replica that runs outside turns.</summary>
    public TurnMeter? Meter { get; init; }

    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;
    public long MaxApplyLagMicros { get; init; } = Limits.MaxApplyLagMicros;
    public long MaxDiskLagMicros { get; init; } = Limits.MaxDiskLagMicros;
    public long HeartbeatMicros { get; init; } = Limits.HeartbeatMicros;

    /// <summary>Gets the bytes that all members divide among their windows (sessions.md §4.3).</summary>
    public int TotalWindowBytes { get; init; } = int.MaxValue;

    /// <summary>Gets the bytes of requests in one frame to the leader. A larger request is sent alone.</summary>
    public int StreamFrameBytes { get; init; } = 256 * 1024;

    /// <summary>Gets the number of keep-alives in one frame of a report. The default takes 1 MiB.</summary>
    public int KeepAlivesPerFrame { get; init; } = 64 * 1024;

    /// <summary>Gets the longest session timeout that this member grants.</summary>
    public int MaxTimeoutMillis { get; init; }

    /// <summary>Gets the interval between sweeps of container and TTL nodes (znode.container.checkIntervalMs).</summary>
    public long SweepMicros { get; init; } = 60_000_000;

    /// <summary>Gets the maximum number of nodes that one sweep removes.</summary>
    public int SweepCount { get; init; } = 10_000;

    /// <summary>Gets the <see cref="ChangeAges"/> that the previous run of the root partition saved, or no bytes.</summary>
    public byte[] SavedAges { get; init; } = [];

    /// <summary>Gets a value indicating whether expensive invariants are checked, as in simulations and debug builds.</summary>
    public bool CheckInvariants { get; init; }

    /// <summary>Gets the zxid counter at which a new epoch is proposed.</summary>
    public uint EpochCounterLimit { get; init; } = Limits.EpochCounterLimit;

    /// <summary>Returns the size of each member's window in a cluster of this many members.</summary>
    public int WindowBytesFor(int members)
    {
        Mutants.Swap(Mutant.WindowIgnoresMembers, ref members, 1);
        return (long)StreamWindowBytes * members <= TotalWindowBytes ? StreamWindowBytes : TotalWindowBytes / members;
    }
}
