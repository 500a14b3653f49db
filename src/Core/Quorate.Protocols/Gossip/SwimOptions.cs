namespace Quorate.Protocols.Gossip;

/// <summary>Settings of the failure detector. See docs/internals/protocols/gossip.md for costs and measurements.</summary>
internal sealed record SwimOptions
{
    /// <summary>The interval between probes while this peer is healthy.</summary>
    public long ProbeMicros { get; init; } = 250_000;

    /// <summary>The timeout of a direct probe, and of each indirect probe that follows.</summary>
    public long ProbeTimeoutMicros { get; init; } = 100_000;

    /// <summary>The time after which an unanswered probe fails, if the next probe does not start first.</summary>
    public long FailMicros { get; init; } = long.MaxValue;

    /// <summary>The number of peers asked to probe indirectly.</summary>
    public int IndirectProbes { get; init; } = 3;

    /// <summary>The shortest suspicion in probe intervals, times the logarithm of the number of peers.</summary>
    public int SuspicionFactor { get; init; } = 2;

    /// <summary>The minimum suspicion timeout, which lets small groups tolerate process pauses.</summary>
    public long MinSuspicionMicros { get; init; } = 1_000_000;

    /// <summary>The ratio of the longest suspicion timeout to the shortest.</summary>
    public int LongestSuspicionFactor { get; init; } = 4;

    /// <summary>The number of independent confirmations that reduce a suspicion to the shortest timeout.</summary>
    public int Confirmations { get; init; } = 2;

    /// <summary>The worst score of local health: intervals and timeouts are (score + 1) times as long.</summary>
    public int MaxHealthScore { get; init; } = 7;

    /// <summary>The time a client has to reconnect after its member fails. Otherwise the shortest suspicion timeout applies.</summary>
    public long MoveMicros { get; init; } = 5_000_000;

    public long GossipMicros { get; init; } = 100_000;
    public int GossipPeers { get; init; } = 3;

    /// <summary>The number of times that a peer sends a rumor, multiplied by the logarithm of the number of peers.</summary>
    public int RetransmitFactor { get; init; } = 4;

    /// <summary>The interval between table comparisons.</summary>
    public long SyncMicros { get; init; } = 10_000_000;

    /// <summary>The interval between table comparisons while no other peer is known.</summary>
    public long JoinMicros { get; init; } = 1_000_000;

    /// <summary>How long a dead or departed peer is remembered. It must exceed the lifetime of stale rumors.</summary>
    public long TombstoneMicros { get; init; } = 60_000_000;

    /// <summary>The maximum time that a leaving peer spends announcing it.</summary>
    public long LeaveMicros { get; init; } = 5_000_000;

    /// <summary>The minimum interval between load updates, multiplied by the number of peers.</summary>
    public long LoadMicros { get; init; } = 300_000;

    /// <summary>The maximum number of live peers. Further clients are not tracked, so that a table always fits in one frame.</summary>
    public int MaxPeers { get; init; } = 3_000;

    /// <summary>The number of live peers and tombstones from which further clients are not tracked. It bounds a table's digest.</summary>
    public int MaxTableRows { get; init; } = 15_000;

    /// <summary>The maximum size of the rumors piggybacked on one message.</summary>
    public int RumorBytes { get; init; } = 1_200;

    /// <summary>The most that a gap between two steps counts toward timeouts, so that a local pause does not fail other peers.</summary>
    public long MaxCountedGapMicros { get; init; } = 400_000;

    /// <summary>Returns the minimum time that a suspect has to refute in a group of the given size.</summary>
    public long ShortestSuspicionMicros(int peers) =>
        Math.Max(MinSuspicionMicros, SuspicionFactor * ProbeMicros * Math.Max(1000, Logarithm.Log10(peers)) / 1000);
}
