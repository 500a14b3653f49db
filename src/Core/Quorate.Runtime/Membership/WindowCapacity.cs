using Quorate.Storage;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Fits the members' write windows into half a journal segment (sessions.md §4.3). A small numbered write is not refused, so it goes
/// into the first spare segment when the disk is full (storage.md §3.1).
/// </summary>
/// <param name="WindowBytes">The size of a full window.</param>
/// <param name="MaxEntryBytes">The size of the largest entry.</param>
/// <param name="SegmentBytes">The size of a segment.</param>
/// <param name="Shrinks">Whether windows shrink as the cluster grows. Otherwise the segment size limits the number of members.</param>
internal readonly record struct WindowCapacity(int WindowBytes, int MaxEntryBytes, int SegmentBytes, bool Shrinks = false)
{
    /// <summary>Determines whether windows can shrink. That needs a leader that holds requests back before they reach the log.</summary>
    public static bool ShrinksWith(string protocol) => protocol is "raft" or "zab" or "multi-paxos";

    /// <summary>Gets the bytes that the members divide among their windows.</summary>
    public int TotalBytes => Shrinks ? SegmentBytes / 2 : int.MaxValue;

    /// <summary>Returns the most bytes that <see cref="Sessions.RequestWindow.Accepts"/> lets all members number together.</summary>
    public long MaxNumberedBytes(int members, int partitions)
    {
        long windows = Math.Min((long)WindowBytes * members, TotalBytes);
        return windows / 4 * 5 + windows / 64 * partitions + (long)MaxEntryBytes * members;
    }

    /// <summary>Returns the minimum segment size at which this many members have full windows.</summary>
    public long MinSegmentBytes(int members) => 2L * WindowBytes * members;

    /// <summary>
    /// Determines whether this many members have full windows, as releases before <see cref="Since.LargeClusters"/> require.
    /// </summary>
    public bool FitsFullWindows(int members) => MinSegmentBytes(members) <= SegmentBytes;

    /// <summary>
    /// Determines whether this is the first number of members at which a release without shrinking windows refuses to start. Such a release
    /// has segments of the default size where this one chooses small ones.
    /// </summary>
    public bool OutgrowsOldReleases(int members)
    {
        var old = SegmentBytes == StorageOptions.SmallSegmentBytes ? this with { SegmentBytes = Limits.SegmentBytes } : this;
        return old.FitsFullWindows(members - 1) && !old.FitsFullWindows(members);
    }

    /// <summary>Returns an error message if the settings do not allow this many members, or <see langword="null"/>.</summary>
    public string? Validate(int members) =>
        WindowBytes < MaxEntryBytes ? $"the write window is {WindowBytes} bytes, but must hold an entry of {MaxEntryBytes} bytes"
        : FitsFullWindows(members) ? null
        : Shrinks ? ValidateCount(members)
        : $"segmentBytes is {SegmentBytes}; with {members} members it must be at least {MinSegmentBytes(members)}: "
            + $"their windows of {WindowBytes} bytes each must fit into half a segment";

    /// <summary>Returns an error message if no cluster may grow to this many members, or <see langword="null"/>.</summary>
    public static string? ValidateCount(int members) =>
        members > Limits.MaxMembers ? $"a cluster may have at most {Limits.MaxMembers} members, and this one would have {members}" : null;
}
