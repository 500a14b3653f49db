namespace Quorate.Protocols.Totem;

/// <summary>Settings of a Totem group (totem.md §17 H6).</summary>
internal sealed record TotemOptions
{
    /// <summary>The token loss timeout, after which a member starts forming a new ring.</summary>
    public long TokenMicros { get; init; } = 150_000;

    /// <summary>How long a member waits for evidence that its successor received the token before resending it.</summary>
    public long RetransmitMicros { get; init; } = 30_000;

    /// <summary>How long an idle token rests. Each rest without new messages doubles the next one, up to LongestRestMicros.</summary>
    public int RestMicros { get; init; } = 20_000;
    public int LongestRestMicros { get; init; } = 100_000;

    /// <summary>How long members that form a ring wait for consensus before they exclude the unresponsive ones.</summary>
    public long ConsensusMicros { get; init; } = 180_000;

    /// <summary>The time after which a member that has sent no Join is excluded, if the others form a quorum.</summary>
    public long SilenceMicros { get; init; } = 60_000;

    /// <summary>The interval between Joins. WanderMicros applies instead while the proposed members cannot form a ring.</summary>
    public long JoinMicros { get; init; } = 10_000;
    public long WanderMicros { get; init; } = 60_000;

    /// <summary>The interval between Probes to non-members.</summary>
    public long ProbeMicros { get; init; } = 200_000;

    /// <summary>How long a member counts as reachable after its last message.</summary>
    public long HeardMicros { get; init; } = 150_000;

    /// <summary>The shortened token loss timeout after a link to a ring member is reset.</summary>
    public long HintMicros { get; init; } = 10_000;

    /// <summary>How long a member may lack messages that all others have before it is excluded (T95: fail to receive).</summary>
    public long FailToReceiveMicros { get; init; } = 1_000_000;

    /// <summary>
    /// The most that a gap between inputs counts toward timeouts (DESIGN §3, Time). It is half of TokenMicros, so that queued messages are
    /// read before a ring is abandoned.
    /// </summary>
    public long MaxCountedGapMicros { get; init; } = 75_000;

    /// <summary>The message limits per token visit (max_messages), per rotation (window_size), and for the retransmission buffer.</summary>
    public int MaxMessages { get; init; } = 17;
    public int WindowMessages { get; init; } = 50;
    public int BufferMessages { get; init; } = 1_000;

    /// <summary>The number of messages sent after the token is forwarded (the accelerated ring's window).</summary>
    public int AcceleratedMessages { get; init; } = 8;

    /// <summary>The maximum payload size of one message and of one token visit. A larger entry gets a message of its own.</summary>
    public int MessageBytes { get; init; } = 64 * 1024;
    public int VisitBytes { get; init; } = Limits.MaxAppendBytes;

    /// <summary>The payload size of one token visit on a new ring. It grows to VisitBytes while rotations stay short.</summary>
    public int MinVisitBytes { get; init; } = 8 * 1024;

    /// <summary>For a ring without a log, whether messages are delivered only once all members have them (safe delivery).</summary>
    public bool Safe { get; init; }

    /// <summary>How long a member may serve after sending a token that completed a rotation (sessions.md §6.2).</summary>
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;

    public int MaxEntryBytes { get; init; } = Limits.MaxEntryBytes;
    public long MaxUncommittedBytes { get; init; } = Limits.MaxUncommittedBytes;
    public long TrailingBytes { get; init; } = Limits.TrailingBytes;
    public int MaxPendingReads { get; init; } = 10_000;

    /// <summary>The lag beyond which a member must catch up outside the ring before it joins (totem.md §17 H5).</summary>
    public long FarBehindBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>The maximum size of ordered entries not yet appended. Beyond it, decided ones are dropped and fetched later.</summary>
    public long AheadBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>The usual payload limit (see <see cref="FetchReplies"/>) and the maximum number of entries of one Supply.</summary>
    public int SupplyBytes { get; init; } = Limits.MaxAppendBytes;
    public int SupplyEntries { get; init; } = 16_384;

    /// <summary>The fetch timeout, after which the request is sent to another member.</summary>
    public long FetchMicros { get; init; } = 1_000_000;

    /// <summary>A learner may be promoted when it lacks at most this many payload bytes.</summary>
    public long CaughtUpBytes { get; init; } = 1024 * 1024;

    /// <summary>Returns an error if the settings would prevent stable rings, and otherwise null.</summary>
    public string? Validate()
    {
        if (TokenMicros <= 4 * RetransmitMicros)
            return "TokenMicros must be more than four times RetransmitMicros";
        if (RetransmitMicros <= RestMicros)
            return "RetransmitMicros must be more than RestMicros";
        if (ConsensusMicros * 5 < TokenMicros * 6)
            return "ConsensusMicros must be at least 1.2 times TokenMicros";
        if (JoinMicros * 4 >= ConsensusMicros)
            return "JoinMicros must be less than a quarter of ConsensusMicros";
        if (WanderMicros * 2 >= HeardMicros)
            return "WanderMicros must be less than half of HeardMicros";
        return LongestRestMicros + TokenMicros >= ServeWithoutLeaderMicros
            ? "LongestRestMicros + TokenMicros must be less than ServeWithoutLeaderMicros"
            : null;
    }
}
