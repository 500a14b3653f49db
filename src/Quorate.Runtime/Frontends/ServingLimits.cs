namespace Quorate.Runtime.Frontends;

/// <summary>The limits that apply to the clients of all frontends. Settings that ZooKeeper also has use its names.</summary>
internal class ServingLimits
{
    public int TickTimeMillis { get; init; } = 2000;

    /// <summary>-1: twice the tick.</summary>
    public int MinSessionTimeoutMillis { get; init; } = -1;

    /// <summary>-1: twenty times the tick.</summary>
    public int MaxSessionTimeoutMillis { get; init; } = -1;

    /// <summary>Connections of one source address; 0 means no limit. The one too many is closed before any byte.</summary>
    public int MaxClientCnxns { get; init; }

    /// <summary>
    /// Milliseconds that a connection may take to begin its session: ZooKeeper's 10 s are rounded up to a multiple of themselves, 10 to
    /// 20 s (zookeeper.md §2.7).
    /// </summary>
    public int HandshakeMillis { get; init; } = 12_000;

    /// <summary>Bytes that one connection may have unread while answers are made for it.</summary>
    public int MaxAheadBytes { get; init; } = Limits.MaxAheadBytes;

    /// <summary>Bytes of watch events that may wait for one client.</summary>
    public long MaxUnsentBytes { get; init; } = Limits.MaxUnsentBytes;
    public long MaxUnsentMemberBytes { get; init; } = Limits.MaxUnsentMemberBytes;
    public int MaxParkedRequests { get; init; } = Limits.MaxParkedRequests;
    public int MaxParkedBytes { get; init; } = Limits.MaxParkedBytes;
    public int TurnRequests { get; init; } = Limits.TurnRequests;
    public int TurnReplyBytes { get; init; } = Limits.TurnReplyBytes;

    /// <summary>Bytes of requests and answers that one turn takes and gives in all.</summary>
    public int TurnBytes { get; init; } = Limits.TurnBytes;

    public Memory.MemoryLimits Memory { get; init; } = Runtime.Memory.MemoryLimits.Unlimited;

    internal int SmallestTimeout => MinSessionTimeoutMillis < 0 ? 2 * TickTimeMillis : MinSessionTimeoutMillis;
    internal int LargestTimeout => MaxSessionTimeoutMillis < 0 ? 20 * TickTimeMillis : MaxSessionTimeoutMillis;

    /// <summary>Clamps a requested session timeout to the allowed range.</summary>
    public int Negotiate(int asked) => Math.Max(SmallestTimeout, Math.Min(asked, LargestTimeout));
}
