namespace Quorate.Wire;

/// <summary>
/// Operations on lines: locks, read-write locks, semaphores, elections. An entry is named by its session and the number of its Join, so
/// that it can be left before the answer came.
/// </summary>
internal enum LineOperation : byte
{
    /// <summary>
    /// Int32 permits (1 but for a semaphore); Int32 capacity (1 but for a semaphore); Bool shared; Bool wait; Text who asks, for people.
    /// Answer: Done, Int64 token (0: it waits), Sized key of its entry, to be watched. No: somebody else has it, and nobody waits.
    /// </summary>
    Join = 1,

    /// <summary>Int64 number of the Join. Gives back what was granted, or the place in the line. Answer: Done, or NotHeld.</summary>
    Leave = 2,

    /// <summary>Int64 number of the Join. From writer to reader, with no other writer in between. Answer: Done, or NotHeld.</summary>
    Share = 3,

    /// <summary>
    /// A read. Answer: Done, Int32 a count, and so often an entry as <see cref="LineEntry"/> writes it: who holds it, oldest first.
    /// </summary>
    Holders = 4,

    /// <summary>
    /// Of a lock. Int64 number of the Join; Int64 its token; Int64 milliseconds. What is held belongs to no session from now on, and goes
    /// after so long. Answer: Done, or No: it is not held.
    /// </summary>
    Lease = 5,

    /// <summary>Of a leased lock, by anybody. Int64 token; Int64 milliseconds, which begin anew. Answer as for Lease.</summary>
    Renew = 6,

    /// <summary>Of a leased lock, by anybody. Int64 token. Gives it back. Answer as for Lease.</summary>
    Return = 7,
}

/// <summary>The value of an entry's row: what its client watches, and what others see of it.</summary>
internal readonly ref struct LineEntry
{
    /// <summary>The version at which it was granted; 0 while it waits. Only grows from holder to holder.</summary>
    public long Token { get; init; }

    public int Permits { get; init; }
    public bool Shared { get; init; }
    public long Session { get; init; }

    /// <summary>The number of its Join.</summary>
    public long Number { get; init; }

    /// <summary>Log time of the grant, milliseconds since 1970.</summary>
    public long SinceMillis { get; init; }

    /// <summary>UTF-8, for people.</summary>
    public ReadOnlySpan<byte> Who { get; init; }

    public void Write(ByteWriter into)
    {
        into.Int64(Token);
        into.Int32(Permits);
        into.Bool(Shared);
        into.Int64(Session);
        into.Int64(Number);
        into.Int64(SinceMillis);
        into.Sized(Who);
    }

    public static LineEntry Read(scoped ref ByteReader r) => new()
    {
        Token = r.Int64(), Permits = r.Int32(), Shared = r.Bool(), Session = r.Int64(), Number = r.Int64(), SinceMillis = r.Int64(),
        Who = r.Sized(),
    };
}
