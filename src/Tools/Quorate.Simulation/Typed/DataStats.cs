namespace Quorate.Simulation.Typed;

/// <summary>Statistics on map and counter operations. Tests use them to verify that a run did enough to be meaningful.</summary>
internal sealed record DataStats
{
    /// <summary>Successful writes, including additions.</summary>
    public long Writes { get; set; }
    public long Additions { get; set; }

    /// <summary>Writes whose condition was not met.</summary>
    public long Refusals { get; set; }

    /// <summary>Writes that were unanswered when their session ended.</summary>
    public long Unknown { get; set; }
    public long Reads { get; set; }

    /// <summary>Reads that the connected member answered locally.</summary>
    public long SessionReads { get; set; }

    /// <summary>Successful writes under a lock. <see cref="Fenced"/> counts the requests refused because of a later holder.</summary>
    public long FencedWrites { get; set; }
    public long Fenced { get; set; }

    /// <summary>Entries that expired or were removed with their session.</summary>
    public long Ends { get; set; }

    /// <summary>Changes that followers received. <see cref="Wholes"/> counts the consistent states that they checked.</summary>
    public long Changes { get; set; }
    public long Wholes { get; set; }

    /// <summary>Changes that watches with cursors received. <see cref="Gaps"/> counts the gaps that they reported.</summary>
    public long WatchedChanges { get; set; }
    public long Gaps { get; set; }

    /// <summary>Histories for which the linearizability search exceeded its budget.</summary>
    public int Undecided { get; set; }
}
