namespace Quorate.Hosting;

/// <summary>What the main loop lets everybody see without asking: made anew ten times a second at most, read from any thread.</summary>
internal record LoopFigures
{
    public static LoopFigures None { get; } = new();

    /// <summary>Monotone micros of the turn that made it.</summary>
    public long AtMicros { get; init; }

    public bool Serving { get; init; }

    /// <summary>Gets a value indicating whether the member has caught up since it started.</summary>
    public bool CaughtUp { get; init; }

    /// <summary>Gets <see cref="MemberStatus.Level"/>, which is at most one second old; empty before the first turn.</summary>
    public string Level { get; init; } = "";

    public MemberLinks Links { get; init; } = MemberLinks.None;

    /// <summary>
    /// Turns of the main loop that took longer than 50 ms since the start, and the longest one of the last minute or half.
    /// </summary>
    public long SlowTurns { get; init; }
    public long LongestTurnMicros { get; init; }

    /// <summary>Bytes that the main loop's thread has allocated since it began: what a request costs is its difference.</summary>
    public long AllocatedBytes { get; init; }
}

/// <summary>Makes the figures of one kind of member, on the main loop.</summary>
internal interface IFigures
{
    /// <summary>Once a turn, for what comes and goes between two looks.</summary>
    void Watch()
    {
        // Only some count such things.
    }

    /// <summary>When they are to be published; what all kinds have is filled in by the caller.</summary>
    LoopFigures Look(Instant now);
}
