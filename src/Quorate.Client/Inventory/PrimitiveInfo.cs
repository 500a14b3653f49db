namespace Quorate;

/// <summary>Specifies the kind of a primitive. Each kind has its own namespace.</summary>
public enum QuoratePrimitiveKind
{
    /// <summary>A lock. Its entries are its holder and its waiters.</summary>
    Lock = 1,

    /// <summary>A reader-writer lock. Its entries are its holders and waiters.</summary>
    ReaderWriterLock = 2,

    /// <summary>A semaphore. Its entries are its holders and waiters.</summary>
    Semaphore = 3,

    /// <summary>An election. Its entries are its candidates, including the leader.</summary>
    Election = 4,

    /// <summary>A map.</summary>
    Map = 5,

    /// <summary>A variable.</summary>
    Variable = 6,

    /// <summary>A counter.</summary>
    Counter = 7,

    /// <summary>An id generator.</summary>
    IdGenerator = 8,

    /// <summary>A set.</summary>
    Set = 9,

    /// <summary>A multimap. Its entries are its pairs of key and value.</summary>
    Multimap = 10,

    /// <summary>A tree. Its entries are the paths that have a value.</summary>
    Tree = 11,

    /// <summary>A countdown.</summary>
    Countdown = 12,

    /// <summary>A work queue. Its entries are its uncompleted items, without its dead letters.</summary>
    WorkQueue = 13,

    /// <summary>A bounded queue.</summary>
    Queue = 14,

    /// <summary>A barrier. Its entries are the waiting participants.</summary>
    Barrier = 15,

    /// <summary>An ordered topic. Its only entry is its last message.</summary>
    Topic = 16,

    /// <summary>A log. Its entries are the records that were not trimmed.</summary>
    Log = 17,

    /// <summary>An instance of a custom primitive. Its name has the form <c>KIND/NAME</c>.</summary>
    Custom = 19,

    /// <summary>A counter map.</summary>
    CounterMap = 21,

    /// <summary>A list.</summary>
    List = 22,

    /// <summary>The history of the map with the same name. Its entries are the recorded changes.</summary>
    MapHistory = 26,

    /// <summary>A register of a gossip group.</summary>
    Register = 106,

    /// <summary>An enabled flag of a gossip group.</summary>
    Flag = 115,
}

/// <summary>Describes a primitive and its size.</summary>
/// <param name="Kind">The kind of the primitive.</param>
/// <param name="Name">The name of the primitive.</param>
/// <param name="Count">The number of its entries or items. It is 1 for a primitive that holds a single value.</param>
/// <param name="Bytes">The size of one copy of its stored keys and values. Each stored key includes the primitive's name.</param>
public sealed record PrimitiveInfo(QuoratePrimitiveKind Kind, string Name, long Count, long Bytes);

/// <summary>Describes a holder or a waiter of a lock, a reader-writer lock, a semaphore or an election.</summary>
/// <param name="Name">The client name of the requester. For an election, the candidate name.</param>
public sealed record LockRequestInfo(string Name)
{
    /// <summary>Gets whether the request is granted. Otherwise, it waits.</summary>
    public bool IsHeld => Token is not null;

    /// <summary>Gets the holder's token, or <see langword="null"/> for a waiter.</summary>
    public long? Token { get; init; }

    /// <summary>Gets the time of the grant by the cluster's clock, or <see langword="null"/> for a waiter.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Gets the id of the requester's session, or <see langword="null"/> if the lock is held by an HTTP lease.</summary>
    public long? SessionId { get; init; }

    /// <summary>Gets the partition in which <see cref="SessionId"/> is unique. It is 0 for the default group.</summary>
    public int Partition { get; init; }

    /// <summary>Gets whether this is a request for the read lock of a reader-writer lock.</summary>
    public bool IsShared { get; init; }
}
