namespace Quorate.Wire;

/// <summary>
/// Operations for messages between clients. They are sent as <see cref="ClientFrame.Ask"/> with zxid 0 and the topic as the name. Members
/// forward them without logging, so answers have zxid 0, and older releases answer <see cref="AnswerCode.Invalid"/>. A recipient of 0 means
/// any subscriber, one below 256 any subscriber at that member, and any other value one client (<see cref="PeerRecord.Id"/>).
/// </summary>
internal enum MessageOperation : byte
{
    /// <summary>Sends to all subscribers. The argument is the message. Answer: Done, once the member has forwarded it.</summary>
    Publish = 1,

    /// <summary>Sends to one subscriber. UInt64 recipient; the message. Answer: Done, Byte <see cref="MessageOutcome"/>.</summary>
    Send = 2,

    /// <summary>
    /// Sends a request to one responder. UInt64 recipient; Int32 timeout in milliseconds; the request. Answer: Done, Byte
    /// <see cref="MessageOutcome"/>; the reply, or a UTF-8 reason why there is none.
    /// </summary>
    Ask = 3,

    /// <summary>Replies to a request. UInt64 its ticket; Byte Taken or Failed; the reply or the reason. Answer: Done.</summary>
    Reply = 4,

    /// <summary>
    /// Receives messages, and creates the subscription if the member does not know it. UInt64 subscription number chosen by the client;
    /// Byte <see cref="TopicRole"/>; Bool whether this is the first call, which returns no messages and completes once the other members
    /// know the subscription; Int32 maximum count. Later calls wait for a message. Answer: Done, Int32 count; for each message, Int64
    /// number lost before it, Int64 time in milliseconds, UInt64 ticket of a request or 0, <see cref="MessageId"/> and Sized message.
    /// </summary>
    Take = 5,

    /// <summary>Ends a subscription. UInt64 subscription number. Answer: Done.</summary>
    Leave = 6,
}

/// <summary>
/// Identifies a broadcast message. Members receive the messages of one source in order, but at different times, so a client that switches
/// members uses the last id of each source to skip duplicates.
/// </summary>
/// <param name="Source">The originating member, or 0 for a message with a single recipient, which needs no id.</param>
/// <param name="Incarnation">The incarnation of that member.</param>
/// <param name="Number">A number that increases within the incarnation.</param>
internal readonly record struct MessageId(byte Source, ulong Incarnation, long Number)
{
    public void Write(ByteWriter into)
    {
        into.Byte(Source);
        into.UInt64(Incarnation);
        into.Int64(Number);
    }

    public static MessageId Read(ref ByteReader r) => new(r.Byte(), r.UInt64(), r.Int64());
}

/// <summary>The role of a client on a topic.</summary>
internal enum TopicRole : byte
{
    /// <summary>The client receives published and sent messages.</summary>
    Subscriber = 1,

    /// <summary>The client responds to requests.</summary>
    Answerer = 2,
}

/// <summary>The outcome of a message to a single recipient.</summary>
internal enum MessageOutcome : byte
{
    /// <summary>The message was queued for a recipient, or the request was answered.</summary>
    Taken = 0,

    /// <summary>There is no recipient, and the message was not delivered.</summary>
    Nobody = 1,

    /// <summary>The recipient disconnected before it replied.</summary>
    Gone = 2,

    /// <summary>The request timed out.</summary>
    Late = 3,

    /// <summary>The responder failed. The reason follows.</summary>
    Failed = 4,

    /// <summary>The recipient's queue was full, so the message was dropped.</summary>
    Crowded = 5,
}

/// <summary>The limits of messages between clients.</summary>
internal static class MessageLimits
{
    /// <summary>The pseudo-kind of message requests. It never appears in a log.</summary>
    public const PrimitiveKind Kind = (PrimitiveKind)251;

    /// <summary>The maximum size of a message. It is small because messages share links with heartbeats.</summary>
    public const int MaxBytes = 256 * 1024;

    /// <summary>The bytes that a client may have in flight before its next message waits. One message is always allowed.</summary>
    public const int AheadBytes = 64 * 1024;

    /// <summary>The number of published messages, and of sent messages, that a client may have in flight.</summary>
    public const int AheadMessages = 512;

    /// <summary>The corresponding limit for requests that await a reply.</summary>
    public const int OpenBytes = 1024 * 1024;
    public const int OpenQueries = 1024;
}
