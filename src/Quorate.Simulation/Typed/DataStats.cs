namespace Quorate.Simulation.Typed;

/// <summary>Statistics on map and counter operations. Tests use them to verify that a run did enough to be meaningful.</summary>
internal sealed record DataStats
{
    /// <summary>Writes that were done, additions among them.</summary>
    public long Writes { get; set; }
    public long Additions { get; set; }

    /// <summary>Writes whose condition did not hold.</summary>
    public long Refusals { get; set; }

    /// <summary>Writes that nobody answered before their session ended.</summary>
    public long Unknown { get; set; }
    public long Reads { get; set; }

    /// <summary>Reads that the connected member answered by itself.</summary>
    public long SessionReads { get; set; }

    /// <summary>Writes under a lock that were done; and what was refused since a later holder had been there.</summary>
    public long FencedWrites { get; set; }
    public long Fenced { get; set; }

    /// <summary>Entries that went with their session, or when their time was over.</summary>
    public long Ends { get; set; }

    /// <summary>Changes that followers were told, and whole states that they could compare.</summary>
    public long Changes { get; set; }
    public long Wholes { get; set; }

    /// <summary>Histories that the search for an order gave up on.</summary>
    public int Undecided { get; set; }
}
