namespace Quorate.Protocols.Gossip;

/// <summary>Settings of the failure detector. See README.md for costs and measurements.</summary>
internal sealed record SwimOptions
{
    /// <summary>Between two probes of a healthy peer.</summary>
    public long ProbeMicros { get; init; } = 250_000;

    /// <summary>How long the target has to answer before others are asked to try; and how long they try.</summary>
    public long ProbeTimeoutMicros { get; init; } = 100_000;

    /// <summary>A probe that is not answered has failed after so long, or with the next one.</summary>
    public long FailMicros { get; init; } = long.MaxValue;

    /// <summary>How many others try.</summary>
    public int Helpers { get; init; } = 3;

    /// <summary>The shortest suspicion in probe intervals, times the logarithm of the number of peers.</summary>
    public int SuspicionFactor { get; init; } = 2;

    /// <summary>No suspicion is shorter, however few there are: a process may stand still for a moment.</summary>
    public long LeastSuspicionMicros { get; init; } = 1_000_000;

    /// <summary>The longest one is so many times the shortest.</summary>
    public int LongestSuspicionFactor { get; init; } = 4;

    /// <summary>So many others must suspect it too for the shortest one.</summary>
    public int Confirmations { get; init; } = 2;

    /// <summary>The worst score of local health: intervals and timeouts are (score + 1) times as long.</summary>
    public int WorstHealth { get; init; } = 7;

    /// <summary>How long a client has to come back whose member is gone. Its own member waits for the shortest suspicion.</summary>
    public long MoveMicros { get; init; } = 5_000_000;

    public long GossipMicros { get; init; } = 100_000;
    public int GossipPeers { get; init; } = 3;

    /// <summary>Each peer sends a rumour so many times, times the logarithm of the number of peers.</summary>
    public int Repeats { get; init; } = 4;

    /// <summary>Between two comparisons of the whole table with another peer.</summary>
    public long SyncMicros { get; init; } = 10_000_000;

    /// <summary>The same while nobody else is known.</summary>
    public long JoinMicros { get; init; } = 1_000_000;

    /// <summary>How long a peer that died or left is remembered. Longer than any old word about it may travel.</summary>
    public long MemoryMicros { get; init; } = 60_000_000;

    /// <summary>How long whoever leaves goes on telling so at most.</summary>
    public long LeaveMicros { get; init; } = 5_000_000;

    /// <summary>A peer tells of a new load once in so long, times the number of peers.</summary>
    public long LoadMicros { get; init; } = 300_000;

    /// <summary>Peers that one table holds: clients above that are in none. With the longest texts they still fit into one frame.</summary>
    public int MostPeers { get; init; } = 3_000;

    /// <summary>Bytes of rumours that one message carries.</summary>
    public int RumourBytes { get; init; } = 1_200;

    /// <summary>A gap between two steps counts so much at most: whoever slept judges nobody by that.</summary>
    public long MaxJudgedGapMicros { get; init; } = 400_000;

    /// <summary>How long whoever is accused among so many has at least to refute.</summary>
    public long ShortestSuspicionMicros(int peers) =>
        Math.Max(LeastSuspicionMicros, SuspicionFactor * ProbeMicros * Math.Max(1000, Logarithm.OfTen(peers)) / 1000);
}
