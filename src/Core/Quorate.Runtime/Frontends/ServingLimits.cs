namespace Quorate.Runtime.Frontends;

/// <summary>The limits that apply to the clients of all frontends. Settings that ZooKeeper also has use its names.</summary>
internal class ServingLimits
{
    public int TickTimeMillis { get; init; } = 2000;

    /// <summary>Gets the shortest session timeout, or -1 for two ticks.</summary>
    public int MinSessionTimeoutMillis { get; init; } = -1;

    /// <summary>Gets the longest session timeout, or -1 for twenty ticks.</summary>
    public int MaxSessionTimeoutMillis { get; init; } = -1;

    /// <summary>Gets the connection limit per client address, or 0 for none. Excess connections are closed unread.</summary>
    public int MaxClientCnxns { get; init; }

    /// <summary>Gets the time allowed for a handshake. ZooKeeper allows between 10 and 20 s (zookeeper.md §2.7).</summary>
    public int HandshakeMillis { get; init; } = 12_000;

    /// <summary>Gets the unread bytes up to which a connection gets new responses.</summary>
    public int MaxAheadBytes { get; init; } = Limits.MaxAheadBytes;

    /// <summary>Bytes of watch events that may wait for one client.</summary>
    public long MaxUnsentBytes { get; init; } = Limits.MaxUnsentBytes;
    public long MaxUnsentMemberBytes { get; init; } = Limits.MaxUnsentMemberBytes;
    public int MaxParkedRequests { get; init; } = Limits.MaxParkedRequests;
    public int MaxParkedBytes { get; init; } = Limits.MaxParkedBytes;
    public int TurnRequests { get; init; } = Limits.TurnRequests;
    public int TurnReplyBytes { get; init; } = Limits.TurnReplyBytes;

    public Memory.MemoryLimits Memory { get; init; } = Runtime.Memory.MemoryLimits.Unlimited;

    internal int SmallestTimeout => MinSessionTimeoutMillis < 0 ? 2 * TickTimeMillis : MinSessionTimeoutMillis;
    internal int LargestTimeout => MaxSessionTimeoutMillis < 0 ? 20 * TickTimeMillis : MaxSessionTimeoutMillis;

    /// <summary>Clamps a requested session timeout to the allowed range.</summary>
    public int Negotiate(int asked) => Math.Max(SmallestTimeout, Math.Min(asked, LargestTimeout));
}
