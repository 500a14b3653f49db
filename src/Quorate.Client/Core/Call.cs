using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>Something that a caller waits for. Callbacks come inside the core's turns, and may make new calls.</summary>
internal abstract class Call
{
    /// <summary>
    /// Goes on however long no member answers, since its caller can cancel it. Else it ends with <see cref="OnUnavailable"/> when nobody
    /// answered for a session's time-out.
    /// </summary>
    public bool IsPatient { get; set; }

    /// <summary>
    /// Gets or sets the <see cref="ClusterIdentity.Generation"/> on whose data the call depends, or 0. In a later generation it is not
    /// sent, and ends with <see cref="OnUnavailable"/>.
    /// </summary>
    public int Generation { get; set; }

    /// <summary>When it was made, monotone microseconds.</summary>
    internal long Begun { get; set; }

    /// <summary>
    /// Its place among those that wait for an answer and are not patient. Kept, for calls that are used again.
    /// </summary>
    internal LinkedListNode<Call>? Impatient { get; set; }

    /// <summary>Gets whether the call is fenced by a grant that is known to be over. Such a command is not sent again.</summary>
    protected internal virtual bool IsFenceOver => false;

    /// <summary>Nobody who could answer was reached; nothing happened, and nothing will.</summary>
    protected internal abstract void OnUnavailable(string reason);

    /// <summary>Encodes the reason for a refusal as the payload of a response.</summary>
    internal static ByteReader EncodeRefusal(string reason)
    {
        var text = new ByteWriter();
        text.Text(reason);
        return new ByteReader(text.Written);
    }
}

/// <summary>Waits until a member serves this client.</summary>
internal abstract class Greeting : Call
{
    protected internal abstract void OnServed();
}

/// <summary>A read.</summary>
internal abstract class Question(PrimitiveKind kind, byte[] name, byte operation) : Call
{
    public PrimitiveKind Kind { get; protected set; } = kind;
    public byte[] Name { get; protected set; } = name;
    public byte Operation { get; protected set; } = operation;

    /// <summary>
    /// Its answer shows all that was acknowledged to anybody before. Else it is what the connected member has, and never older than what
    /// this client has seen.
    /// </summary>
    public bool IsLinearizable { get; protected set; } = true;

    /// <summary>It waits for no position of the log, so that several stay in the order in which they were asked.</summary>
    protected internal virtual bool IsOfLog => true;

    /// <summary>
    /// Nobody may be asked twice: when the connection breaks before the answer it ends with <see cref="OnBroken"/>.
    /// </summary>
    protected internal virtual bool IsOnce => false;

    protected internal virtual void OnBroken(string reason) { }

    /// <summary>A member has it, or may have it.</summary>
    internal bool IsSent { get; set; }

    internal long Id { get; set; }

    /// <summary>Its place among the questions that are open.</summary>
    internal LinkedListNode<Question>? Asked { get; set; }

    /// <summary>Its arguments, behind the operation.</summary>
    protected internal virtual void Write(ByteWriter into) { }

    protected internal abstract void OnReply(AnswerCode code, ref ByteReader rest);
}

/// <summary>A write: the core numbers it, and sends it until it is known to have taken effect, once.</summary>
internal abstract class Command(PrimitiveKind kind, byte[] name, byte operation) : Call
{
    public PrimitiveKind Kind { get; protected set; } = kind;
    public byte[] Name { get; protected set; } = name;
    public byte Operation { get; protected set; } = operation;

    /// <summary>0: it was not sent, or is known not to have taken effect, and gets a new number.</summary>
    internal long Number { get; set; }

    /// <summary>
    /// The version at which it took effect, once it is answered. A <see cref="MemberFrame.Welcome"/> does not tell versions: below 0 it was
    /// at or before the version without the sign.
    /// </summary>
    internal long Version { get; set; }

    /// <summary>False when its caller has no use for it any more; it is not sent then, or not sent again.</summary>
    internal abstract bool IsWanted { get; }

    /// <summary>Gets whether no caller would repeat this command, so that it stays queued while the members refuse the login.</summary>
    internal virtual bool OutlastsRefusedLogin => false;

    internal virtual void Write(ByteWriter into) { }

    internal abstract void OnAnswer(AnswerCode code, ref ByteReader rest);

    protected internal override void OnUnavailable(string reason) { }

    /// <summary>It was sent, and nobody can say any more whether it took effect.</summary>
    protected internal virtual void OnOutcomeUnknown(string reason) { }
}
