namespace Quorate.Protocols;

/// <summary>Sizes the replies to a member that fetches the log with one request at a time, as in Totem and PBFT (links.md §6).</summary>
internal static class FetchReplies
{
    private const long ReplyMicros = 1_000_000;

    /// <summary>
    /// Returns the payload limit of a reply: what the member fetches in a second, but no more than the largest entry. The link is idle for
    /// a round trip between two replies, so a fast link needs large ones.
    /// </summary>
    /// <param name="log">The sender's log.</param>
    /// <param name="usualBytes">The limit if the member's rate is low or unknown.</param>
    /// <param name="previousFirst">The first index of the member's previous request.</param>
    /// <param name="first">The first index of this request.</param>
    /// <param name="micros">The time between the two requests.</param>
    public static long Limit(LogMap log, long usualBytes, long previousFirst, long first, long micros)
    {
        if (previousFirst <= log.BeginIndex || first <= previousFirst || first > log.Last)
            return usualBytes;
        long fetched = log.BytesOf(previousFirst, first - 1);
        // The duration of a small reply shows the delay rather than the rate.
        return fetched < Limits.MaxAppendBytes / 2
            ? usualBytes
            : Math.Max(usualBytes, Math.Min(fetched * ReplyMicros / Math.Max(1, micros), Limits.MaxEntryBytes));
    }
}
