using Quorate.Protocols.Leading;

namespace Quorate.Protocols.Raft;

/// <summary>The timeouts and limits of a Raft group. Shared defaults come from <see cref="Limits"/>.</summary>
internal sealed record RaftOptions : ReplicationOptions
{
    /// <summary>The minimum time without a leader before a campaign. Stickiness and check-quorum also use it (T §4.2.3, §6.2).</summary>
    public long ElectionTimeoutMicros { get; init; } = Limits.ElectionTimeoutMicros;

    public long ElectionSpreadMicros { get; init; } = Limits.ElectionSpreadMicros;

    /// <summary>
    /// After the leader's link is reset, a pre-vote starts after (1 + rank) times this delay, to avoid split votes (raft.md §16.3).
    /// </summary>
    public long HintStaggerMicros { get; init; } = 3_000;

    /// <summary>
    /// Rotates the ranks. It differs between partitions, so that a failed member's leaderships are spread over the others.
    /// </summary>
    public int Rotation { get; init; }

    /// <summary>A learner may be promoted when it lacks at most this many payload bytes (T §4.2.1).</summary>
    public long CaughtUpBytes { get; init; } = 1024 * 1024;
}
