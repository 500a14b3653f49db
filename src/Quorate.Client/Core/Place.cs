using Quorate.Wire;

namespace Quorate.Client.Core;

internal enum PlaceState : byte
{
    /// <summary>Not in the line: not yet, or not any more.</summary>
    Out,

    /// <summary>The answer of its Join has not come.</summary>
    Joining,

    /// <summary>In the line, behind others.</summary>
    Waiting,
    Held,

    /// <summary>Given up or given back; members have not confirmed it yet.</summary>
    Leaving,
}

/// <summary>Why a place in a line came to nothing.</summary>
internal enum PlaceEnd : byte
{
    /// <summary>Somebody else has it, and the time to wait is over.</summary>
    Taken,

    /// <summary>The members do not take the request as it is.</summary>
    Invalid,

    /// <summary>The members' disks are full.</summary>
    NoRoom,

    /// <summary>The client was closed.</summary>
    Closed,

    /// <summary>A later holder of the line by which it is fenced was here.</summary>
    Fenced,

    /// <summary>The session was lost while it waited, and whether it was granted nobody knows.</summary>
    Lost,

    /// <summary>The client's user lacks the right.</summary>
    NotAllowed,

    /// <summary>The request depends on another partition, which did not respond.</summary>
    Unavailable,
}

/// <summary>
/// A place in the line for a lock, a permit or a leadership, from joining to leaving. It is named by the number of its Join, so it can be
/// left before that was answered; a grant that crosses with leaving is given back by it. Who waits when the session is lost joins anew.
/// </summary>
internal abstract class Place(PrimitiveKind kind, byte[] name) : Call
{
    public PrimitiveKind Kind { get; } = kind;
    public byte[] Name { get; } = name;
    public int Permits { get; init; } = 1;
    public int Capacity { get; init; } = 1;
    public bool IsShared { get; init; }

    /// <summary>What others see of whoever holds it; null: the client's name.</summary>
    public string? Who { get; init; }

    /// <summary>Monotone microseconds until which it waits behind others; 0: not at all.</summary>
    public long Until { get; init; } = Instant.Never;

    /// <summary>
    /// Who waits when the session is lost does not join anew: it may have counted for others already, and would count twice.
    /// </summary>
    public bool IsOnce { get; init; }

    /// <summary>Microseconds for which it may be held; Never: as long as the session lives.</summary>
    public long HeldFor { get; init; } = Instant.Never;

    /// <summary>Microseconds after which members give it to others, from the grant on. More than <see cref="HeldFor"/>.</summary>
    public long TakenAfter { get; init; }

    /// <summary>
    /// Gets whether the grant arrived so late that its time must be renewed first. The caller reports the renewal with
    /// <see cref="WaiterTracker.Limit"/>.
    /// </summary>
    public bool IsLate { get; internal set; }

    public PlaceState State { get; internal set; }

    /// <summary>The version at which it was granted: higher than any holder's before.</summary>
    public long Token { get; internal set; }

    /// <summary>What the place waits for now; another command's answers are about an older try.</summary>
    internal Command? Current { get; set; }

    /// <summary>The number of its Join, by which it is left.</summary>
    internal long Number { get; set; }

    /// <summary>Monotone microseconds at which that Join was sent: nothing was granted before.</summary>
    internal long SentAt { get; set; }

    /// <summary>It is held no longer than this, even while its session lives.</summary>
    internal long HeldUntil { get; set; } = Instant.Never;

    internal long Watch { get; set; }
    internal byte[] Key { get; set; } = [];
    internal long Order { get; set; }

    /// <summary>The command that joins.</summary>
    protected internal virtual byte Joining => (byte)LineOperation.Join;

    /// <summary>The arguments of its Join.</summary>
    /// <param name="into">Takes them.</param>
    /// <param name="client">The client's name.</param>
    protected internal virtual void WriteJoining(ByteWriter into, string client)
    {
        into.Int32(Permits);
        into.Int32(Capacity);
        into.Bool(IsShared);
        into.Bool(Until > 0);
        into.Text(Who ?? client);
    }

    /// <summary>The arguments of its Leave.</summary>
    protected internal virtual void WriteLeaving(ByteWriter into, long number) => into.Int64(number);

    /// <summary>What its entry says behind the token of a grant, before <see cref="OnGranted"/>.</summary>
    protected internal virtual void ReadEntry(long token, ref ByteReader rest) { }

    /// <summary>Reads the answer to its Leave, before <see cref="OnLeft"/>.</summary>
    protected internal virtual void ReadLeft(AnswerCode code, ref ByteReader rest) { }

    /// <summary>It is held from now on.</summary>
    protected internal abstract void OnGranted();

    /// <summary>It came to nothing; nothing is held.</summary>
    protected internal abstract void OnEnded(PlaceEnd end, string reason);

    /// <summary>It was held. From now on others may get it.</summary>
    protected internal abstract void OnLost();

    /// <summary>After <see cref="WaiterTracker.Leave"/>: others can have it.</summary>
    protected internal virtual void OnLeft() { }
}
