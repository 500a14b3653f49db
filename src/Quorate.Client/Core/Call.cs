using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>An operation that a caller waits for. Its callbacks run inside the core's turns and may start new calls.</summary>
internal abstract class Call
{
    // Values of KeySlot: the call goes to the partition that it is posted to, or covers a range of keys.
    public const int NoKey = -1;
    public const int AllKeys = -2;

    /// <summary>Gets or sets the slot of the call's key, which places the call in a group partitioned by key (keys.md §4).</summary>
    public int KeySlot { get; set; } = NoKey;

    /// <summary>Gets or sets the slot of the primitive's name, which places the call in any other group.</summary>
    internal int NameSlot { get; set; }

    /// <summary>Gets or sets the router that is responsible for the call. The core does not use it.</summary>
    internal object? Router { get; set; }

    /// <summary>
    /// Gets or sets whether the call outlasts any outage, because its caller can cancel it. Otherwise it ends with
    /// <see cref="OnUnavailable"/> when no member has responded for one session timeout.
    /// </summary>
    public bool WaitsIndefinitely { get; set; }

    /// <summary>
    /// Gets or sets the <see cref="ClusterIdentity.Generation"/> on whose data the call depends, or 0. In a later generation it is not
    /// sent, and ends with <see cref="OnUnavailable"/>.
    /// </summary>
    public int Generation { get; set; }

    /// <summary>Gets or sets when the call started, in monotonic microseconds.</summary>
    internal long StartedAt { get; set; }

    /// <summary>Gets or sets the node in <see cref="CallTimeouts"/>. It is kept, so that a pooled call allocates it only once.</summary>
    internal LinkedListNode<Call>? TimeoutNode { get; set; }

    /// <summary>Gets whether the call is fenced by a grant that is known to be over. Such a command is not sent again.</summary>
    protected internal virtual bool HasFenceEnded => false;

    /// <summary>Reports that no member could be reached. The call had no effect and never will.</summary>
    protected internal abstract void OnUnavailable(string reason);

    /// <summary>Encodes the reason for a refusal as the payload of a response.</summary>
    internal static ByteReader EncodeRefusal(string reason)
    {
        var text = new ByteWriter();
        text.Text(reason);
        return new ByteReader(text.Written);
    }
}

/// <summary>A call that completes when a member serves the client.</summary>
internal abstract class ConnectCall : Call
{
    protected internal abstract void OnServed();
}

/// <summary>A read request.</summary>
internal abstract class Query(PrimitiveKind kind, byte[] name, byte operation) : Call
{
    public PrimitiveKind Kind { get; protected set; } = kind;
    public byte[] Name { get; protected set; } = name;
    public byte Operation { get; protected set; } = operation;

    /// <summary>
    /// Gets whether the reply reflects every write that was acknowledged before the query. Otherwise it reflects the state of the connected
    /// member, which is never older than what this client has seen.
    /// </summary>
    public bool IsLinearizable { get; set; } = true;

    /// <summary>
    /// Gets whether the member must first apply the newest version that the client has seen. Queries that do not wait for that stay in the
    /// order in which they were sent.
    /// </summary>
    protected internal virtual bool WaitsForSeenVersion => true;

    /// <summary>Gets whether a lost connection ends the query with <see cref="OnConnectionLost"/> instead of repeating it.</summary>
    protected internal virtual bool IsUnrepeatable => false;

    /// <summary>Gets whether the client pings its member more often while this query waits, to detect a stall sooner.</summary>
    protected internal virtual bool ProbesMember => false;

    protected internal virtual void OnConnectionLost(string reason) { }

    /// <summary>Gets or sets whether a member may have received the query.</summary>
    internal bool IsSent { get; set; }

    internal long Id { get; set; }

    internal LinkedListNode<Query>? PendingNode { get; set; }

    /// <summary>Writes the arguments, which follow the operation code.</summary>
    protected internal virtual void Write(ByteWriter into) { }

    protected internal abstract void OnReply(AnswerCode code, ref ByteReader rest);
}

/// <summary>A write request. <see cref="CommandWindow"/> numbers it and retries it so that it takes effect at most once.</summary>
internal abstract class Command(PrimitiveKind kind, byte[] name, byte operation) : Call
{
    public PrimitiveKind Kind { get; protected set; } = kind;
    public byte[] Name { get; protected set; } = name;
    public byte Operation { get; protected set; } = operation;

    /// <summary>Gets or sets the sequence number. It is 0 if the command was not sent or is known to have had no effect.</summary>
    internal long Number { get; set; }

    /// <summary>
    /// Gets or sets the version at which the command took effect. A <see cref="MemberFrame.Welcome"/> does not report exact versions: a
    /// negative value means at or before its absolute value.
    /// </summary>
    internal long Version { get; set; }

    /// <summary>Gets whether the caller still needs the command. If not, it is neither sent nor resent.</summary>
    internal abstract bool IsWanted { get; }

    /// <summary>Gets whether no caller would repeat this command, so that it stays queued while the members refuse the login.</summary>
    internal virtual bool OutlastsRefusedLogin => false;

    /// <summary>Gets whether the command ends with No, instead of being sent again, after it has waited for a row at the member.</summary>
    internal virtual bool EndsAfterWait => false;

    /// <summary>Gets or sets the size of the command's frame when it was last sent.</summary>
    internal int FrameBytes { get; set; }

    /// <summary>Determines whether this command of a lock may overtake earlier writes. That requires that it ends no grant.</summary>
    /// <param name="writes">The current value of <see cref="UnsentCommands.Writes"/>.</param>
    internal virtual bool MayOvertake(long writes) =>
        (WaitQueueOperation)Operation is WaitQueueOperation.Join or WaitQueueOperation.Lease or WaitQueueOperation.Renew;

    internal virtual void Write(ByteWriter into) { }

    /// <summary>Reports that the command has got its <see cref="Number"/>.</summary>
    internal virtual void OnNumbered() { }

    internal abstract void OnAnswer(AnswerCode code, ref ByteReader rest);

    protected internal override void OnUnavailable(string reason) { }

    /// <summary>Reports that the command was sent and that the client cannot determine whether it took effect.</summary>
    protected internal virtual void OnOutcomeUnknown(string reason) { }
}
