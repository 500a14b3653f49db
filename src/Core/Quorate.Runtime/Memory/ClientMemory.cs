namespace Quorate.Runtime.Memory;

/// <summary>
/// Counts what a member keeps for its own clients: watches, follows and subscriptions, and requests that have not been handled yet. Unlike
/// data it differs from member to member, so each member decides alone (sessions.md §4.5).
/// </summary>
internal sealed class ClientMemory(MemoryLimits limits)
{
    // The overhead of one watch, one follow and one subscription, without its names.
    public const int WatchBytes = 256;
    public const int FollowBytes = 768;
    public const int SubscriptionBytes = 4096;

    /// <summary>A connection that holds less than this is not the cause of a shortage, and is the last to suffer from one.</summary>
    public const int ModestBytes = 64 * 1024;

    // The charge for a connection without and with TLS.
    public const int ConnectionBytes = 4 * 1024;
    public const int SecureConnectionBytes = 32 * 1024;

    /// <summary>Input up to this size is part of the connection's charge, so that small requests work in any shortage.</summary>
    public const int PrepaidInputBytes = 1024;

    /// <summary>The number of connections from the member's own machine that are accepted beyond the limit.</summary>
    public const int LocalConnections = 64;

    private const int MaxReadAheadBytes = 512 * 1024 * 1024;

    public const string WatchesFull =
        "this member's memory for watches, follows and subscriptions is used up: close some, or raise clientMemoryBudget";

    public const string InputFull = "this member's memory for incoming requests is used up: send less at once, or raise clientMemoryBudget";

    public const string ConnectionsFull = "this member's memory for connections is used up: close some, or raise clientMemoryBudget";

    /// <summary>Bytes of watches, follows and subscriptions.</summary>
    public long Watches { get; private set; }

    /// <summary>Bytes of requests that are incomplete or waiting.</summary>
    public long Input { get; private set; }

    /// <summary>Gets a value indicating whether connections should release the empty buffers that they keep for later requests.</summary>
    public bool IsInputScarce => Input > limits.Input / 4;

    /// <summary>Bytes that are charged for open connections.</summary>
    public long Connections { get; private set; }

    /// <summary>The number of watches, follows and subscriptions that were refused since the start.</summary>
    public long Refused { get; private set; }

    /// <summary>The number of partitions that keep recent changes for follows.</summary>
    public int FollowedPartitions { get; set; }

    /// <summary>The number of interests (watches.md §2) that the member's partitions have, or that it has requested.</summary>
    public long WatchInterests { get; set; }

    /// <summary>Gets whether a new interest fits. It may exceed the limit, because those that it displaces take a while to end.</summary>
    public bool HasSpaceForInterest => WatchInterests < 2 * limits.WatchInterests;

    /// <summary>Gets the percentage of interests that must end to reach three quarters of the limit, or 0 within the limit.</summary>
    public int ExcessInterestPercent =>
        WatchInterests > limits.WatchInterests ? (int)(100 - 75 * limits.WatchInterests / WatchInterests) : 0;

    /// <summary>Returns the bytes of recent changes that one partition may keep.</summary>
    /// <param name="isCounted">Whether it is one of the <see cref="FollowedPartitions"/> already.</param>
    public long RecentChangesEach(bool isCounted) => limits.RecentChanges / (FollowedPartitions + (isCounted ? 0 : 1));

    /// <summary>Returns whether so many bytes of watches are available to any connection.</summary>
    public bool HasSpace(long bytes) => Watches + bytes <= limits.Watches / 4 * 3;

    /// <summary>Decides whether a watch, follow or subscription may be added, and counts a refusal.</summary>
    /// <param name="isPreferred">It may use the last quarter: it waits for a lock, or its connection holds little.</param>
    public bool Admits(long bytes, bool isPreferred)
    {
        if (isPreferred ? Watches + bytes <= limits.Watches : HasSpace(bytes))
            return true;
        Refused++;
        return false;
    }

    /// <summary>Adds bytes of watches, follows or subscriptions. A negative number releases them.</summary>
    public void AddWatches(long bytes) => Watches += bytes;

    /// <summary>Changes how many bytes of unhandled or waiting requests are charged to one holder.</summary>
    /// <param name="held">The holder's current charge, which is updated.</param>
    /// <param name="bytes">The new charge; 0 when the connection closes.</param>
    /// <param name="isPaused">The holder is a paused channel. It may wait long, so it leaves half of the budget to others.</param>
    /// <returns><see langword="false"/> if it may not grow that much. The charge is then unchanged.</returns>
    public bool HoldInput(ref int held, int bytes, bool isPaused = false)
    {
        if (bytes <= PrepaidInputBytes)
            bytes = 0;
        long limit =
            bytes <= ModestBytes ? limits.Input + limits.Input / 4
            : isPaused ? limits.Input / 2
            : limits.Input;
        if (bytes > held && Input + bytes - held > limit)
            return false;
        Input += bytes - held;
        held = bytes;
        return true;
    }

    /// <summary>
    /// Determines whether more requests may be received from a client that is not reading. All such clients leave half of the input budget
    /// to the others, and each takes at most three quarters of what they have left for it. A client that holds little is exempt,
    /// because a slow reader loses its connection unless its pings are received.
    /// </summary>
    public bool MayReadAhead(int held) => held < ModestBytes || (held < MaxReadAheadBytes && Input + held / 3 < limits.Input / 2);

    /// <summary>Charges a new connection. Returns <see langword="false"/> if it must be closed.</summary>
    public bool TryAddConnection(bool isSecure, bool isLocal)
    {
        int bytes = CostOf(isSecure);
        if (Connections + bytes > limits.Connections + (isLocal ? (long)LocalConnections * bytes : 0))
            return false;
        Connections += bytes;
        return true;
    }

    /// <inheritdoc cref="MemoryLimits.ChargesAllForTls"/>
    public bool ChargesAllForTls => limits.ChargesAllForTls;

    public void RemoveConnection(bool isSecure) => Connections -= CostOf(isSecure);

    private static int CostOf(bool isSecure) => isSecure ? SecureConnectionBytes : ConnectionBytes;
}
