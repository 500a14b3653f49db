namespace Quorate.Simulation.Typed;

/// <summary>Statistics on lock operations. Tests use them to verify that a run did enough to be meaningful.</summary>
internal sealed record LockStats
{
    /// <summary>Locks that a caller asked for.</summary>
    public long Joins { get; set; }

    /// <summary>Locks that a caller was given.</summary>
    public long Grants { get; set; }

    /// <summary>Those that another client had held before.</summary>
    public long HandOvers { get; set; }

    /// <summary>Locks that were held when their client's session was lost.</summary>
    public long LocksLost { get; set; }

    /// <summary>Sessions that were lost.</summary>
    public long Losses { get; set; }

    /// <summary>Connections that a member served.</summary>
    public long Connections { get; set; }

    /// <summary>Those to another member than the one before.</summary>
    public long Moves { get; set; }

    /// <summary>Calls that ended because no member answered.</summary>
    public long Unavailable { get; set; }

    /// <summary>Answers to the question who holds a lock.</summary>
    public long Looks { get; set; }

    /// <summary>Read-write locks that a caller was given, for reading and for writing.</summary>
    public long Reads { get; set; }
    public long Writes { get; set; }

    /// <summary>Writers that became readers in place, and were told so.</summary>
    public long Downgrades { get; set; }
}
