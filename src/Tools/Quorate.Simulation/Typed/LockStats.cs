namespace Quorate.Simulation.Typed;

/// <summary>Statistics on lock operations. Tests use them to verify that a run did enough to be meaningful.</summary>
internal sealed record LockStats
{
    /// <summary>Lock requests.</summary>
    public long Joins { get; set; }

    public long Grants { get; set; }

    /// <summary>Grants to a different client than the previous holder.</summary>
    public long HandOvers { get; set; }

    /// <summary>Locks that were held when their client's session was lost.</summary>
    public long LocksLost { get; set; }

    public long Losses { get; set; }

    /// <summary>Established connections.</summary>
    public long Connections { get; set; }

    /// <summary>Connections to a different member than the previous one.</summary>
    public long Moves { get; set; }

    /// <summary>Calls that ended because no member answered.</summary>
    public long Unavailable { get; set; }

    /// <summary>Answered queries for the holder of a lock.</summary>
    public long Looks { get; set; }

    /// <summary>Grants of a read-write lock for reading. <see cref="Writes"/> counts those for writing.</summary>
    public long Reads { get; set; }
    public long Writes { get; set; }

    /// <summary>Acknowledged downgrades from writer to reader.</summary>
    public long Downgrades { get; set; }

    /// <summary>Acknowledged revocations of sessions.</summary>
    public long Revocations { get; set; }
}
