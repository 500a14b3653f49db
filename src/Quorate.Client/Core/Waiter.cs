using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>The states of a <see cref="Waiter"/>.</summary>
internal enum WaiterState : byte
{
    /// <summary>Not in the queue yet, or no longer.</summary>
    Out,

    /// <summary>The Join has no answer yet.</summary>
    Joining,

    /// <summary>Queued behind other waiters.</summary>
    Waiting,
    Held,

    /// <summary>Canceled or released, but not yet confirmed by a member.</summary>
    Leaving,
}

/// <summary>The reasons why a wait ends without a grant.</summary>
internal enum WaitFailure : byte
{
    /// <summary>Another client holds the primitive, and the wait has timed out.</summary>
    Taken,

    /// <summary>The members rejected the request as invalid.</summary>
    Invalid,

    NoRoom,

    Closed,

    /// <summary>A later holder of the fencing lock has used the partition.</summary>
    Fenced,

    /// <summary>The session was lost during the wait, and it is unknown whether the request was granted.</summary>
    Lost,

    /// <summary>The client's user lacks permission.</summary>
    NotAllowed,

    /// <summary>The request depends on another partition, which did not respond.</summary>
    Unavailable,
}

/// <summary>
/// An entry in the wait queue of a lock, semaphore or election, from joining to leaving. It is identified by the number of its Join, so it
/// can leave before the Join is answered. That also releases a grant that was made in the meantime. If the session is lost during the wait,
/// it joins again.
/// </summary>
internal abstract class Waiter(PrimitiveKind kind, byte[] name) : Call
{
    public PrimitiveKind Kind { get; } = kind;
    public byte[] Name { get; } = name;
    public int Permits { get; init; } = 1;
    public int Capacity { get; init; } = 1;
    public bool IsShared { get; init; }

    /// <summary>Gets the holder's description that other clients see, or null for the client's name.</summary>
    public string? Description { get; init; }

    /// <summary>Gets the deadline of the wait, in monotonic microseconds. With 0 it does not wait.</summary>
    public long WaitDeadline { get; init; } = Instant.Never;

    /// <summary>Gets whether a lost session ends the wait, because the waiter may already have been counted, as at a barrier.</summary>
    public bool IsUnrepeatable { get; init; }

    /// <summary>Gets how many microseconds the grant may be held, or <see cref="Instant.Never"/> for the whole session.</summary>
    public long MaxHoldMicros { get; init; } = Instant.Never;

    /// <summary>Gets how many microseconds after the grant the members reassign it. It exceeds <see cref="MaxHoldMicros"/>.</summary>
    public long ReassignAfterMicros { get; init; }

    /// <summary>
    /// Gets whether the grant arrived so late that its time must be renewed first. The caller reports the renewal with
    /// <see cref="WaiterTracker.Limit"/>.
    /// </summary>
    public bool IsLate { get; internal set; }

    /// <summary>Gets whether the members have asked this leader to resign.</summary>
    public bool IsDisplaced { get; internal set; }

    public WaiterState State { get; internal set; }

    /// <summary>Gets the fencing token: the version of the grant, which is higher than any earlier holder's.</summary>
    public long Token { get; internal set; }

    /// <summary>Gets or sets the latest command. Answers to other commands belong to earlier attempts.</summary>
    internal Command? CurrentCommand { get; set; }

    /// <summary>Gets or sets the number of the Join, which identifies the entry when it leaves.</summary>
    internal long JoinNumber { get; set; }

    /// <summary>Gets or sets when the Join was sent, in monotonic microseconds. The grant cannot be older.</summary>
    internal long SentAt { get; set; }

    /// <summary>Gets or sets when the grant expires even if the session continues.</summary>
    internal long HeldUntil { get; set; } = Instant.Never;

    /// <summary>Gets or sets <see cref="CommandWindow.Writes"/> at the grant. The release must not overtake any later write.</summary>
    internal long WritesAtGrant { get; set; } = long.MaxValue;

    internal long WatchId { get; set; }
    internal byte[] Key { get; set; } = [];
    internal long Order { get; set; }

    protected internal virtual byte JoinOperation => (byte)WaitQueueOperation.Join;

    /// <summary>Writes the arguments of the Join. <paramref name="client"/> is the client's name.</summary>
    protected internal virtual void WriteJoin(ByteWriter into, string client)
    {
        into.Int32(Permits);
        into.Int32(Capacity);
        into.Bool(IsShared);
        into.Bool(WaitDeadline > 0);
        into.Text(Description ?? client);
    }

    protected internal virtual void WriteLeave(ByteWriter into, long number) => into.Int64(number);

    /// <summary>Reads the fields that follow the token in a granted entry, before <see cref="OnGranted"/>.</summary>
    protected internal virtual void ReadEntry(long token, ref ByteReader rest) { }

    /// <summary>Reads the answer to its Leave, before <see cref="OnLeft"/>.</summary>
    protected internal virtual void ReadLeaveAnswer(AnswerCode code, ref ByteReader rest) { }

    protected internal abstract void OnGranted();

    protected internal abstract void OnEnded(WaitFailure end, string reason);

    /// <summary>Reports that the grant is lost, so other clients may acquire it.</summary>
    protected internal abstract void OnLost();

    /// <summary>
    /// Reports that the leader must stop, and then call <see cref="WaiterTracker.Leave"/>. After a session timeout, the tracker calls it.
    /// </summary>
    protected internal virtual void OnDisplaced() => OnLost();

    /// <summary>Reports that <see cref="WaiterTracker.Leave"/> has completed.</summary>
    protected internal virtual void OnLeft() { }
}
