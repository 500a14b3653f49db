namespace Quorate.Protocols.Totem;

/// <summary>Settings of a Totem group (totem.md §17 H6).</summary>
internal sealed record TotemOptions
{
    /// <summary>Without the token for so long a member looks for a new ring.</summary>
    public long TokenMicros { get; init; } = 150_000;

    /// <summary>Without a sign that the next member got it, the token is sent again.</summary>
    public long RetransmitMicros { get; init; } = 30_000;

    /// <summary>An idle token rests so long; each rest in which nothing was ordered makes the next twice as long, up to the second.</summary>
    public int RestMicros { get; init; } = 20_000;
    public int LongestRestMicros { get; init; } = 100_000;

    /// <summary>How long members that look for a ring wait for each other before they go on without.</summary>
    public long ConsensusMicros { get; init; } = 180_000;

    /// <summary>Who answers nobody for so long while a ring is looked for is left out, when the others are a quorum.</summary>
    public long SilenceMicros { get; init; } = 60_000;

    /// <summary>Between two Joins; and of who can form no ring by itself.</summary>
    public long JoinMicros { get; init; } = 10_000;
    public long WanderMicros { get; init; } = 60_000;

    /// <summary>Between two Probes to who is not on the ring.</summary>
    public long ProbeMicros { get; init; } = 200_000;

    /// <summary>Who was heard within this time counts as heard.</summary>
    public long HeardMicros { get; init; } = 150_000;

    /// <summary>After a reset link to a member of the ring: so long the token may still come before a new ring is looked for.</summary>
    public long HintMicros { get; init; } = 10_000;

    /// <summary>So long one member may lack what all others have, before they go on without it (T95: fail to receive).</summary>
    public long FailToReceiveMicros { get; init; } = 1_000_000;

    /// <summary>How much of a gap between two inputs counts against others (DESIGN §3, Time): half of TokenMicros, so that what waits is read before a ring is given up.</summary>
    public long MaxCountedGapMicros { get; init; } = 75_000;

    /// <summary>Messages of one visit of the token (max_messages), of all members in one rotation (window_size), and kept for who lacks them.</summary>
    public int MaxMessages { get; init; } = 17;
    public int WindowMessages { get; init; } = 50;
    public int BufferMessages { get; init; } = 1_000;

    /// <summary>Messages that leave behind the token (the accelerated ring's window); 0: none.</summary>
    public int AcceleratedMessages { get; init; } = 8;

    /// <summary>Payload bytes of one message (a larger entry travels alone), and of one visit.</summary>
    public int MessageBytes { get; init; } = 64 * 1024;
    public int VisitBytes { get; init; } = Limits.MaxAppendBytes;

    /// <summary>The ring alone: messages are delivered when every member has them, and not as soon as they stand in order.</summary>
    public bool Safe { get; init; }

    /// <summary>How long a member may serve after it sent what a proof echoes (sessions.md §6.2).</summary>
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;

    public int MaxEntryBytes { get; init; } = Limits.MaxEntryBytes;
    public long MaxUncommittedBytes { get; init; } = Limits.MaxUncommittedBytes;
    public long TrailingBytes { get; init; } = Limits.TrailingBytes;
    public int MaxPendingReads { get; init; } = 10_000;

    /// <summary>A member that lacks more gets no seat on a running ring: it is fed beside it (totem.md §17 H5).</summary>
    public long FarBehindBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>What came in order and cannot be put into the log yet: past it the oldest is dropped and fetched later.</summary>
    public long AheadBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>Payload bytes of one answer to who fetches, and entries.</summary>
    public int SupplyBytes { get; init; } = Limits.MaxAppendBytes;
    public int SupplyEntries { get; init; } = 16_384;

    /// <summary>An answer to who fetches that has not come by then is asked for again, elsewhere.</summary>
    public long FetchMicros { get; init; } = 1_000_000;

    /// <summary>A learner may be promoted when it lacks at most this many payload bytes.</summary>
    public long CaughtUpBytes { get; init; } = 1024 * 1024;

    /// <summary>What would make rings that never hold; null when all is well.</summary>
    public string? Validate()
    {
        if (TokenMicros <= 4 * RetransmitMicros) return "TokenMicros must be more than four times RetransmitMicros";
        if (RetransmitMicros <= RestMicros) return "RetransmitMicros must be more than RestMicros";
        if (ConsensusMicros * 5 < TokenMicros * 6) return "ConsensusMicros must be at least 1.2 times TokenMicros";
        if (JoinMicros * 4 >= ConsensusMicros) return "JoinMicros must be less than a quarter of ConsensusMicros";
        if (WanderMicros * 2 >= HeardMicros) return "WanderMicros must be less than half of HeardMicros";
        return LongestRestMicros + TokenMicros >= ServeWithoutLeaderMicros
            ? "LongestRestMicros + TokenMicros must be less than ServeWithoutLeaderMicros" : null;
    }
}
