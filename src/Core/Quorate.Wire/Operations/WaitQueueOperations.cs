namespace Quorate.Wire;

/// <summary>
/// Operations on the wait queues of locks, read-write locks, semaphores and elections. A waiter is identified by its session and the number
/// of its Join command, so it can leave before the answer arrives.
/// </summary>
internal enum WaitQueueOperation : byte
{
    /// <summary>
    /// Requests a grant. Int32 permits and Int32 capacity (both 1 except for a semaphore); Bool shared; Bool wait; Text description of the
    /// requester. Answer: Done, Int64 token (0 while waiting), Sized key of the row to watch; or No if it is held and wait is false.
    /// </summary>
    Join = 1,

    /// <summary>Releases a grant, or stops waiting. Int64 number of the Join. Answer: Done, or NotHeld.</summary>
    Leave = 2,

    /// <summary>Atomically downgrades a write lock to a read lock. Int64 number of the Join. Answer: Done, or NotHeld.</summary>
    Share = 3,

    /// <summary>Reads the holders, oldest first. Answer: Done, Int32 count; each <see cref="WaiterEntry"/>.</summary>
    Holders = 4,

    /// <summary>
    /// Detaches a held lock from its session, and makes it expire instead. Int64 number of the Join; Int64 token; Int64 milliseconds.
    /// Answer: Done, or No if it is not held.
    /// </summary>
    Lease = 5,

    /// <summary>Renews a leased lock, from any session of its user. Int64 token; Int64 milliseconds from now. Answer as for Lease.</summary>
    Renew = 6,

    /// <summary>Releases a leased lock, from any session of its user. Int64 token. Answer as for Lease.</summary>
    Return = 7,

    /// <summary>
    /// Lists the candidates of an election: the leader, and then the others in the order in which they will be elected. Answer: Done, Int32
    /// count; Bool whether it leads and Text name for each.
    /// </summary>
    Candidates = 8,

    /// <summary>
    /// Makes the first candidate with a name the next leader, and marks the leader as <see cref="EntryFlags.Displaced"/>. It requires
    /// <see cref="Since.ElectionTransfers"/>. Text name. Answer: Done, or No if there is no such candidate.
    /// </summary>
    Transfer = 9,

    /// <summary>
    /// Removes the first candidate with a name, or marks it as <see cref="EntryFlags.Displaced"/> if it leads. It requires
    /// <see cref="Since.ElectionTransfers"/>. Text name. Answer as for Transfer.
    /// </summary>
    Evict = 10,

    /// <summary>
    /// Lists a page of the holders and then the waiters, in order of arrival. Int64 lowest position. Answer: Done, Int32 count; Int64
    /// position, Int64 session (0 for a lease) and Sized <see cref="WaiterEntry"/> for each; Int64 position of the next page, or 0.
    /// </summary>
    Requests = 16,
}

/// <summary>The byte that follows the <see cref="WaiterEntry"/> in the row of a leader or a lease, unless it is 0.</summary>
[Flags]
internal enum EntryFlags : byte
{
    None = 0,

    /// <summary>The leader is asked to resign. It leads until it leaves or its session ends (primitives.md §3).</summary>
    Displaced = 1,

    /// <summary>The leader was elected ahead of its turn, so its position in the queue is 0.</summary>
    Promoted = 2,

    /// <summary>An administrator has broken the leased lock, so it cannot be renewed (sessions.md §9.1).</summary>
    Revoked = 4,
}

/// <summary>The value of a waiter's row, which its client watches and other clients can read.</summary>
internal readonly ref struct WaiterEntry
{
    /// <summary>Gets the version at which it was granted, or 0 while it waits. Tokens increase from holder to holder.</summary>
    public long Token { get; init; }

    public int Permits { get; init; }
    public bool Shared { get; init; }
    public long Session { get; init; }

    /// <summary>The number of its Join.</summary>
    public long Number { get; init; }

    /// <summary>Log time of the grant, milliseconds since 1970.</summary>
    public long SinceMillis { get; init; }

    /// <summary>Gets a human-readable description of the requester, in UTF-8.</summary>
    public ReadOnlySpan<byte> Description { get; init; }

    public void Write(ByteWriter into)
    {
        into.Int64(Token);
        into.Int32(Permits);
        into.Bool(Shared);
        into.Int64(Session);
        into.Int64(Number);
        into.Int64(SinceMillis);
        into.Sized(Description);
    }

    /// <summary>Reads the flags from the value of an entry's row.</summary>
    public static EntryFlags FlagsOf(ReadOnlySpan<byte> value)
    {
        var r = new ByteReader(value);
        Read(ref r);
        return (EntryFlags)r.Byte();
    }

    public static WaiterEntry Read(scoped ref ByteReader r) =>
        new()
        {
            Token = r.Int64(),
            Permits = r.Int32(),
            Shared = r.Bool(),
            Session = r.Int64(),
            Number = r.Int64(),
            SinceMillis = r.Int64(),
            Description = r.Sized(),
        };
}
