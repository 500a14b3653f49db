namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Derives the size of log entries from jute.maxbuffer. Every member must accept the entries of every leader, and reserve journal space for
/// the others' write windows, so the whole cluster uses either the usual or the large size (<see cref="EntryLimit"/>).
/// </summary>
internal static class RequestLimit
{
    /// <summary>Determines whether this value of jute.maxbuffer needs large entries.</summary>
    public static bool IsLarge(int requestBytes) => requestBytes > Limits.LargestRequestBytes;

    /// <summary>Returns the size of the largest entry, which is also that of a member's write window.</summary>
    public static int EntryBytes(int requestBytes) => IsLarge(requestBytes) ? Limits.LargeEntryBytes : Limits.MaxEntryBytes;

    /// <summary>Describes the values of jute.maxbuffer that a cluster of this kind accepts.</summary>
    public static string Describe(bool isLarge) => $"jute.maxbuffer {(isLarge ? "above" : "of at most")} {Limits.LargestRequestBytes}";

    /// <summary>Returns an error message if a member's limit is too low for its cluster, or <see langword="null"/>.</summary>
    public static string? Validate(BootstrapRecord cluster, MemberOptions member) =>
        !cluster.LargeRequests || member.LargeRequests
            ? null
            : $"jute.maxbuffer: the cluster has run with {Describe(isLarge: true)}, so every member needs such a value. "
                + "Raise this member's value, or restore a backup into a new cluster";
}
