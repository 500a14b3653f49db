namespace Quorate.Runtime.Memory;

/// <summary>The two memory budgets of a member, and every limit that follows from them (docs/run/memory.md).</summary>
/// <param name="Data">Bytes for replicated data.</param>
/// <param name="Clients">Bytes for what the member keeps for its own clients.</param>
internal sealed record MemoryLimits(long Data, long Clients)
{
    public const long Mebibyte = 1024 * 1024;

    // The smallest budgets that can be configured.
    public const long MinData = Mebibyte;
    public const long MinClients = 8 * Mebibyte;

    /// <summary>Gets whether the ordinary client port has TLS, as with a secret, so that all connections are charged for it.</summary>
    public bool ChargesAllForTls { get; init; }

    /// <summary>The largest budget. It leaves room for sums and percentages in 64 bits.</summary>
    public const long Max = 1L << 50;

    /// <summary>Bytes of unconfirmed responses that a session may add even after the reserve is used up: four small ones.</summary>
    public const int ResponseAllowance = 1024;

    /// <summary>What a session is charged when it opens: its entry, and every row that it can add after the reserve is used up.</summary>
    public const int SessionBytes = 512 + ResponseAllowance;

    /// <summary>What a busy member needs without any data: the journal's cache, queues to other members, snapshot buffers.</summary>
    private const long WorkingBytes = 96 * Mebibyte;

    /// <summary>The worst case of one HTTP event stream: events that wait, their JSON, and the response buffer.</summary>
    private const long HttpStreamBytes = 4 * Mebibyte;

    public static MemoryLimits Unlimited { get; } = new(Max, Max);

    /// <summary>Returns the default budgets of a process whose heap may grow to the specified size.</summary>
    public static MemoryLimits For(long heapBytes) =>
        new(Math.Max((heapBytes - WorkingBytes) / 5 * 2, Math.Max(heapBytes / 16, MinData)), Math.Max(heapBytes / 4, MinClients));

    /// <summary>Returns the default budgets of a member that leaves most of the heap to the application in its process.</summary>
    public static MemoryLimits ForGuest(long heapBytes) =>
        new(Math.Clamp(heapBytes / 20 * 3, MinData, For(heapBytes).Data), Math.Max(heapBytes / 10, MinClients));

    /// <summary>The usage from which the member warns.</summary>
    public long Warning => Data / 5 * 4;

    /// <summary>Bytes above <see cref="Data"/> for writes that need <see cref="Wire.CapacityNeed.Reserve"/>.</summary>
    public long Reserve => Data / 8;

    /// <summary>Bytes that deleted rows may leave unreleased before they count as used.</summary>
    public long Slack => Data / 4;

    /// <summary>Bytes for watches, follows and subscriptions.</summary>
    public long Watches => Clients / 4;

    /// <summary>Bytes for responses and events that clients have not read.</summary>
    public long Output => Clients / 4;

    /// <summary>Bytes for requests that are incomplete or waiting. Several of the largest size always fit.</summary>
    public long Input => Math.Max(Clients / 4, 4L * Limits.MaxEntryBytes);

    /// <summary>Bytes for the connections themselves.</summary>
    public long Connections => Clients / 2;

    /// <summary>Bytes for the recent changes from which follows resume, in all partitions together.</summary>
    public long RecentChanges => Clients / 8;

    /// <summary>The number of primitives with an interest (watches.md §2) in all partitions together. Each is charged 256 bytes.</summary>
    public long WatchInterests => Data / 32 / 256;

    /// <summary>Bytes for messages that wait for subscribers.</summary>
    public long Messages => Clients / 8;

    /// <summary>Bytes for the bodies of HTTP requests in progress.</summary>
    public long HttpBodies => Math.Max(Clients / 16, 4 * Mebibyte);

    /// <summary>The number of HTTP event streams that may be open.</summary>
    public int HttpStreams => (int)Math.Clamp(Clients / 2 / HttpStreamBytes, 2, 128);

    /// <summary>Formats a size for a message.</summary>
    public static string Text(long bytes) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{(double)bytes / Mebibyte:#,0.#} MiB");
}
