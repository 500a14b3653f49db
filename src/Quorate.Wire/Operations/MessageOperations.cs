namespace Quorate.Wire;

/// <summary>
/// Messages between clients: asked like a primitive whose name is the topic, by <see cref="ClientFrame.Ask"/> with zxid 0. The member
/// passes them on, and nothing of it is in the log: the zxid of its answers is 0. A release that does not know the kind answers
/// <see cref="AnswerCode.Invalid"/>. To whom: 0 anybody of the topic, below 256 somebody at that member, else that client
/// (<see cref="PeerLine.Id"/>).
/// </summary>
internal enum MessageOperation : byte
{
    /// <summary>To all subscribers: the message. Answer when the member has passed it on: Done.</summary>
    Publish = 1,

    /// <summary>To one subscriber: UInt64 to whom; then the message. Answer: Done, Byte <see cref="MessageEnd"/>.</summary>
    Send = 2,

    /// <summary>
    /// To one who answers: UInt64 to whom; Int32 milliseconds to wait; then the request. Answer: Done, Byte <see cref="MessageEnd"/>; then
    /// the reply, or as UTF-8 why there is none.
    /// </summary>
    Ask = 3,

    /// <summary>
    /// Of one who answers: UInt64 the request's ticket; Byte <see cref="MessageEnd.Taken"/> or <see cref="MessageEnd.Failed"/>; then as
    /// in <see cref="Ask"/>. Answer: Done.
    /// </summary>
    Reply = 4,

    /// <summary>
    /// UInt64 a number that the client gives to this subscription; Byte <see cref="TopicRole"/>; Bool whether it begins: then the answer
    /// is empty, and comes when the other members know of it; Int32 how many messages are wanted at most. Else the answer comes when there
    /// is a message. A member that does not know the subscription begins it.
    /// Answer: Done, Int32 a count, and so often Int64 how many were lost before this one; Int64 milliseconds of its time; UInt64 the
    /// ticket of a request, or 0; <see cref="MessageName"/>; Sized the message.
    /// </summary>
    Take = 5,

    /// <summary>UInt64 the subscription's number: it ends. Answer: Done.</summary>
    Leave = 6,
}

/// <summary>
/// Names a message that goes to all members. They have those of one source in their order, and some have them later: whoever goes from one
/// member to another passes over what he knows by the last name of that source.
/// </summary>
/// <param name="Source">Its member; 0: the message goes to one place only, and needs no name.</param>
/// <param name="Life">In which of its lives.</param>
/// <param name="Number">Rises in one life.</param>
internal readonly record struct MessageName(byte Source, ulong Life, long Number)
{
    public void Write(ByteWriter into)
    {
        into.Byte(Source);
        into.UInt64(Life);
        into.Int64(Number);
    }

    public static MessageName Read(ref ByteReader r) => new(r.Byte(), r.UInt64(), r.Int64());
}

/// <summary>What a client is to a topic.</summary>
internal enum TopicRole : byte
{
    /// <summary>It hears what is published and sent.</summary>
    Subscriber = 1,

    /// <summary>It answers questions.</summary>
    Answerer = 2,
}

/// <summary>What became of a message to one.</summary>
internal enum MessageEnd : byte
{
    /// <summary>It was put into the queue of one who is there; a question was answered.</summary>
    Taken = 0,

    /// <summary>Nobody is there, and nobody got it.</summary>
    Nobody = 1,

    /// <summary>Whoever had it is gone, and had not answered.</summary>
    Gone = 2,

    /// <summary>The time is over.</summary>
    Late = 3,

    /// <summary>Whoever answers could not; the reason follows.</summary>
    Failed = 4,

    /// <summary>Its queue was full, and it was dropped unread.</summary>
    Crowded = 5,
}

internal static class MessageLimits
{
    /// <summary>Of the primitive that there is not; its kind is in no log.</summary>
    public const PrimitiveKind Kind = (PrimitiveKind)251;

    /// <summary>The largest message. It shares its way with heartbeats.</summary>
    public const int MostBytes = 256 * 1024;

    /// <summary>What one client may have on its way to the member before its next message waits: so much, or one message.</summary>
    public const int AheadBytes = 64 * 1024;

    /// <summary>The same of questions whose replies are open.</summary>
    public const int OpenBytes = 1024 * 1024;
    public const int OpenQuestions = 1024;
}
