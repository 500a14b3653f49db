namespace Quorate.Typed;

/// <summary>A request that waits for a locked row.</summary>
internal sealed class LockWait : WaitingRequest
{
    /// <summary>A transaction normally takes milliseconds. One that holds a lock this long is waiting for unavailable members.</summary>
    private const long MaxWaitMicros = 10_000_000;

    /// <summary>The memory of a waiting request, without its key and its frame.</summary>
    private const int EntryBytes = 384;

    /// <param name="since">The start of the wait, in monotonic microseconds.</param>
    public LockWait(LockWaits owner, long since) => (Owner, Deadline) = (owner, since + MaxWaitMicros);

    public LockWaits Owner { get; }

    /// <summary>Gets the full key of the row. It is empty for a decision that waits for a backup's hold.</summary>
    public required byte[] Key { get; init; }

    /// <summary>Gets the holder of the lock, as returned by <see cref="Primitives.RowStore.LockOf"/>.</summary>
    public required long Lock { get; init; }

    /// <summary>Gets the command number, or 0 for a read.</summary>
    public required long Command { get; init; }

    /// <summary>Gets the whole frame of a read.</summary>
    public required byte[] Read { get; init; }

    /// <summary>Gets the version that was applied when the request first ran.</summary>
    public required long Version { get; init; }

    /// <summary>Gets or sets the index in the list of its connection.</summary>
    public int ListIndex { get; set; }

    public long Since => Deadline - MaxWaitMicros;
    public bool IsHeldDecision => Key.Length == 0;
    public int Bytes => EntryBytes + Key.Length + Read.Length;
}
