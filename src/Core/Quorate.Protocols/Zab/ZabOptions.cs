using Quorate.Protocols.Leading;

namespace Quorate.Protocols.Zab;

/// <summary>The timeouts and limits of a ZAB group. Shared defaults come from <see cref="Limits"/>.</summary>
internal sealed record ZabOptions : ReplicationOptions
{
    /// <summary>The election algorithm. All members must use the same one.</summary>
    public ElectionKind Election { get; init; } = ElectionKind.Fast;

    public ElectionOptions Elections { get; init; } = new();

    /// <summary>
    /// ZooKeeper's syncLimit: the silence after which a follower leaves its leader, or a leader without a quorum steps down.
    /// </summary>
    public long SilenceMicros { get; init; } = Limits.ElectionTimeoutMicros;

    /// <summary>
    /// ZooKeeper's initLimit: how long a responsive prospective leader may take to be elected, which allows for slow disks, and how long
    /// the leader of a learner that is catching up may be silent.
    /// </summary>
    public long InitMicros { get; init; } = 2_000_000;

    /// <summary>A voter of a new configuration counts as caught up when it lacks at most this many payload bytes.</summary>
    public long CaughtUpBytes { get; init; } = 1024 * 1024;

    /// <summary>The zxid counter value at which the leader starts a new epoch (zab.md §9 H1).</summary>
    public long CounterLimit { get; init; } = Limits.EpochCounterLimit;
}
