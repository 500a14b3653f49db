namespace Quorate.Runtime.Membership;

/// <summary>
/// Checks that the members' write windows fit into the journal (sessions.md §4.3). Each window must hold an entry of the maximum size, and
/// all windows together must fit into half a segment. A numbered write can no longer be refused, so it goes into the first spare segment
/// when the disk is full (storage.md §3.1).
/// </summary>
internal readonly record struct WindowCapacity(int WindowBytes, int MaxEntryBytes, int SegmentBytes)
{
    /// <summary>Returns the minimum segment size for a number of members.</summary>
    public long MinSegmentBytes(int members) => 2L * WindowBytes * members;

    /// <summary>Returns an error message if the settings do not allow this many members, or <see langword="null"/>.</summary>
    public string? Validate(int members) =>
        WindowBytes < MaxEntryBytes ? $"the write window is {WindowBytes} bytes, but must hold an entry of {MaxEntryBytes} bytes"
        : MinSegmentBytes(members) > SegmentBytes ? $"segmentBytes is {SegmentBytes}; with {members} members it must be at least {MinSegmentBytes(members)}: their windows of {WindowBytes} bytes each must fit into half a segment"
        : null;
}
