namespace Quorate.Runtime.Memory;

/// <summary>
/// Counts what a member keeps for its own clients: watches, follows and subscriptions, and requests that have not been handled yet. Unlike
/// data it differs from member to member, so each member decides alone (sessions.md §4.5).
/// </summary>
internal sealed class ClientMemory(MemoryLimits limits)
{
    /// <summary>The overhead of one watch, one follow and one subscription, without its names.</summary>
    public const int WatchBytes = 256, FollowBytes = 768, SubscriptionBytes = 4096;

    /// <summary>A connection that holds less than this is not the cause of a shortage, and is the last to suffer from one.</summary>
    public const int ModestBytes = 64 * 1024;

    /// <summary>Input counts from this size on. Ordinary pipelining stays below it; only a large request exceeds it.</summary>
    public const int LargeInputBytes = 512 * 1024;

    public const string WatchesFull =
        "this member's memory for watches, follows and subscriptions is used up: close some, or raise clientMemoryBudget";

    public const string InputFull = "this member's memory for incoming requests is used up: send less at once, or raise clientMemoryBudget";

    /// <summary>Bytes of watches, follows and subscriptions.</summary>
    public long Watches { get; private set; }

    /// <summary>Bytes of large requests that are incomplete or waiting.</summary>
    public long Input { get; private set; }

    /// <summary>The number of watches, follows and subscriptions that were refused since the start.</summary>
    public long Refused { get; private set; }

    /// <summary>The number of partitions that keep recent changes for follows.</summary>
    public int FollowedPartitions { get; set; }

    /// <summary>Bytes of recent changes that each of them may keep.</summary>
    public long RecentChangesEach => limits.RecentChanges / Math.Max(1, FollowedPartitions);

    /// <summary>Returns whether so many bytes of watches are available to any connection.</summary>
    public bool HasSpace(long bytes) => Watches + bytes <= limits.Watches / 4 * 3;

    /// <summary>Decides whether a watch, follow or subscription may be added, and counts a refusal.</summary>
    /// <param name="bytes">What it needs.</param>
    /// <param name="isPreferred">It may use the last quarter: it waits for a lock, or its connection holds little.</param>
    public bool Admits(long bytes, bool isPreferred)
    {
        if (isPreferred ? Watches + bytes <= limits.Watches : HasSpace(bytes)) return true;
        Refused++;
        return false;
    }

    /// <summary>Adds bytes of watches, follows or subscriptions. A negative number releases them.</summary>
    public void AddWatches(long bytes) => Watches += bytes;

    /// <summary>Records how much unhandled input a connection has now.</summary>
    /// <param name="held">What the connection had before; it is updated.</param>
    /// <param name="bytes">What it has now; 0 when it closes.</param>
    /// <returns><see langword="false"/> if the connection must be closed: its large request has grown past the limit.</returns>
    public bool HoldInput(ref int held, int bytes)
    {
        if (bytes <= LargeInputBytes) bytes = 0;
        bool grows = bytes > held;
        Input += bytes - held;
        held = bytes;
        return !grows || Input <= limits.Input;
    }
}
