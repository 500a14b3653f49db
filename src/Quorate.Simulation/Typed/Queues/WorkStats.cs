namespace Quorate.Simulation.Typed.Queues;

/// <summary>
/// Statistics on queues, logs, topics, barriers, countdowns and transactions. Tests use them to verify that a run did enough to be
/// meaningful.
/// </summary>
internal sealed record WorkStats
{
    /// <summary>Items that were given out, and those of them that were completed.</summary>
    public long Given { get; set; }
    public long Completed { get; set; }

    /// <summary>Items that came to somebody else after they were lost.</summary>
    public long TakenOver { get; set; }

    /// <summary>Records that were appended or published, and messages that a listener heard.</summary>
    public long Records { get; set; }
    public long Messages { get; set; }

    /// <summary>Whoever went on at a barrier, and who waited there in vain.</summary>
    public long Together { get; set; }
    public long Alone { get; set; }

    /// <summary>Who waited until a countdown was zero.</summary>
    public long Counted { get; set; }

    /// <summary>Transactions that were done, and those that came too late.</summary>
    public long Moves { get; set; }
    public long Conflicts { get; set; }
}
