namespace Quorate.Wire;

/// <summary>
/// The framing of the typed client protocol. A connection starts with <see cref="Magic"/>. Each frame then consists of an Int32 length of
/// the remainder, a kind byte, and the fields documented for that kind. Numbers are little-endian.
/// </summary>
internal static class TypedFrames
{
    /// <summary>Gets the first four bytes that a client sends. As a length, they exceed any ZooKeeper request.</summary>
    public static ReadOnlySpan<byte> Magic => "quor"u8;

    /// <summary>
    /// Gets the first four bytes of a connection to a partition of a group. The Int32 partition number follows (<see cref="GroupRow"/>).
    /// The rest is as after <see cref="Magic"/>, with a separate session for that partition.
    /// </summary>
    public static ReadOnlySpan<byte> PartitionMagic => "quop"u8;

    /// <summary>
    /// Gets the first four bytes of a connection that carries several sessions. The member responds with
    /// <see cref="MemberFrame.Multiplexed"/>, and both sides continue with <see cref="ChannelFrame"/>.
    /// </summary>
    public static ReadOnlySpan<byte> MultiplexMagic => "quom"u8;

    /// <summary>The protocol version in Hello. A member answers any other with <see cref="HandshakeResult.OtherVersion"/>.</summary>
    public const ushort Version = 1;

    /// <summary>The maximum size of a frame, excluding its length field.</summary>
    public const int MaxBytes = Limits.MaxEntryBytes;

    /// <summary>The maximum size of a Welcome. Beside the other unconfirmed responses, it may hold one of the maximum size.</summary>
    public const int MaxWelcomeBytes = 3 * MaxBytes;

    /// <summary>Starts a frame, and returns the offset to pass to <see cref="End"/>.</summary>
    public static int Begin(ByteWriter into, byte kind)
    {
        int start = into.Length;
        into.Int32(0);
        into.Byte(kind);
        return start;
    }

    /// <summary>Writes the length of a frame, including any bytes that the caller will append later.</summary>
    public static void End(ByteWriter into, int start, int laterBytes = 0) => into.PatchInt32(start, into.Length - start - 4 + laterBytes);

    /// <summary>
    /// Returns the next complete frame, including its kind, or an empty span if more bytes are needed. If <paramref name="broken"/> is set,
    /// the length is invalid and the connection must be closed.
    /// </summary>
    public static ReadOnlySpan<byte> Next(ReadOnlySpan<byte> received, out bool broken, int maxBytes = MaxBytes)
    {
        var r = new ByteReader(received);
        int length = r.Int32();
        broken = r.Ok && (length < 1 || length > maxBytes);
        return broken || r.Failed || r.Remaining < length ? [] : r.Bytes(length);
    }
}

/// <summary>The frames that a client sends.</summary>
internal enum ClientFrame : byte
{
    /// <summary>
    /// Opens or resumes a session. UInt16 version; Int64 session (0 for a new one); its password as two UInt64, low half first; Int32
    /// timeout in milliseconds; Int64 number up to which answers are confirmed; Text client name.
    /// </summary>
    Hello = 1,

    /// <summary>
    /// A write that takes effect once. Int64 number, which increases within the session; Int64 confirmed; then the fields of
    /// <see cref="PrimitiveRequest"/> from the kind on. The response is <see cref="MemberFrame.Answer"/> or
    /// <see cref="MemberFrame.Refused"/>.
    /// </summary>
    Command = 2,

    /// <summary>
    /// A read. Int64 id; Int64 minimum zxid of the answer; Bool whether it must be linearizable; then kind, name, operation and arguments
    /// as in <see cref="PrimitiveRequest"/>. The response is <see cref="MemberFrame.Reply"/>, in any order.
    /// </summary>
    Ask = 3,

    /// <summary>
    /// Watches a row until the connection ends. Int64 id; Int64 zxid as in <see cref="Ask"/>; Byte kind; Text name; Sized key.
    /// <see cref="MemberFrame.Change"/> reports the current state and later ones.
    /// </summary>
    Watch = 4,

    /// <summary>Ends a watch or a follow. Int64 id.</summary>
    Unwatch = 5,

    /// <summary>
    /// Int64 id. <see cref="MemberFrame.Pong"/> follows once the leader has confirmed activity of this session after the ping arrived. The
    /// client measures its session timeout from the send time of the last answered ping.
    /// </summary>
    Ping = 6,

    /// <summary>No fields. Ends the session and what it owns; the member closes the connection then.</summary>
    Bye = 7,

    /// <summary>
    /// Follows a key range until <see cref="Unwatch"/>. Int64 id; Int64 zxid as in <see cref="Ask"/>; Int64 version after which to start (0
    /// for now); Byte kind; Text name; Sized first key; Sized exclusive end key (empty for no end). A <see cref="FollowOrigin"/> may
    /// follow. The response is <see cref="MemberFrame.Following"/>, then one <see cref="MemberFrame.Event"/> per change, in log order.
    /// </summary>
    Follow = 8,

    /// <summary>
    /// Authenticates before Hello. Text user; Text password. Wrong credentials are answered at once by <see cref="MemberFrame.Welcome"/>
    /// with <see cref="HandshakeResult.NotAllowed"/>.
    /// </summary>
    Login = 9,

    /// <summary>
    /// Reports the <see cref="ClientProcess"/> after each Welcome with <see cref="TypedFeatures.Processes"/>. Text application; Int32
    /// process id; UInt64 a number that all sessions of the client share. There is no response.
    /// </summary>
    Introduce = 21,
}

/// <summary>The frames that a member sends.</summary>
internal enum MemberFrame : byte
{
    /// <summary>
    /// The response to Hello. Byte <see cref="HandshakeResult"/>; Text reason (may be empty). On success there follow: Int64 session; its
    /// password as two UInt64; Int32 timeout; Int64 zxid; Int64 number of the last command that took effect; Int32 count of unconfirmed
    /// answers, each with Int64 number, Int64 zxid and Sized answer; Text comma-separated client addresses of all members. The client
    /// resends commands above that last number. Commands below it without an answer never take effect. On failure the connection is closed.
    /// Both forms continue with <see cref="ClusterIds"/>. On success, a member adds its id as a byte, or 0 if it cannot multiplex,
    /// Byte <see cref="TypedFeatures"/>, and Int32 milliseconds for which an idle client should pause before it reconnects. Older members
    /// omit some or all of these three.
    /// </summary>
    Welcome = 1,

    /// <summary>The response to a command. Int64 number; Int64 zxid; Byte <see cref="AnswerCode"/>; the operation's result.</summary>
    Answer = 2,

    /// <summary>Int64 id; Int64 zxid; then the answer as in <see cref="Answer"/>.</summary>
    Reply = 3,

    /// <summary>
    /// Int64 watch id; Int64 zxid; Bool whether the row exists; Int64 version; Sized value. A slow reader may skip intermediate states, but
    /// always receives the latest one.
    /// </summary>
    Change = 4,

    /// <summary>Int64 id of the ping.</summary>
    Pong = 5,

    /// <summary>Byte client frame; Int64 its number or id; Byte <see cref="AnswerCode"/>; Text reason. It never takes effect.</summary>
    Refused = 6,

    /// <summary>Ends the connection. Text reason, which is empty if Bye ended the session. Otherwise the session stays open.</summary>
    Closing = 7,

    /// <summary>
    /// Int64 follow id; Int64 version after which all changes are sent; Bool whether that is the requested version. If it is not, the
    /// client must list the range, because the member no longer has those changes. The frame is sent again if a slow client misses changes.
    /// The response to a request with a <see cref="FollowOrigin"/> ends with Bool whether another member may have the changes.
    /// </summary>
    Following = 8,

    /// <summary>
    /// Int64 follow id; Int64 version; Bool whether it is the last event of that version; Sized key; Bool whether the row exists; Sized
    /// value. One version may change many rows, and a client may resume only after a complete version.
    /// </summary>
    Event = 9,

    /// <summary>
    /// Int32 credit with which each channel begins; <see cref="ClusterIds"/>; Byte member id. The member sends only
    /// <see cref="ChannelFrame"/> after it.
    /// </summary>
    Multiplexed = 10,

    /// <summary>
    /// Int64 version up to which all confirmed follows of the connection have received every change. It is sent only after a request with a
    /// <see cref="FollowOrigin"/>.
    /// </summary>
    Progress = 11,

    /// <summary>
    /// UInt32 id of the branch that includes the versions of all later frames (watches.md §6). It is sent only after a request with a
    /// <see cref="FollowOrigin"/>.
    /// </summary>
    Branch = 12,
}

/// <summary>The optional parts of the protocol that a member announces in its Welcome.</summary>
[Flags]
internal enum TypedFeatures : byte
{
    None = 0,

    /// <summary>The member accepts a <see cref="FollowOrigin"/>.</summary>
    FollowOrigins = 1,

    /// <summary>The member accepts each <see cref="PacingFrame"/>.</summary>
    Pacing = 2,

    /// <summary>The member accepts <see cref="ClientFrame.Introduce"/>.</summary>
    Processes = 4,
}

/// <summary>The result of a client's handshake.</summary>
internal enum HandshakeResult : byte
{
    Welcome = 0,

    /// <summary>The session expired or was closed, and what it held is lost. The client must open a new one.</summary>
    UnknownSession = 1,
    WrongPassword = 2,
    OtherVersion = 3,

    /// <summary>The member is not serving. The client should try another member, or retry later.</summary>
    NotServing = 4,

    /// <summary>Some member of the cluster runs a release that has no typed primitives yet.</summary>
    NotYet = 5,

    /// <summary>The user is missing or unknown, or the password is wrong.</summary>
    NotAllowed = 6,

    /// <summary>The partition's group was deleted. Its name may now refer to a new group with other partitions.</summary>
    Deleted = 7,
}

/// <summary>The first byte of each answer.</summary>
internal enum AnswerCode : byte
{
    Done = 0,

    /// <summary>The condition failed, for example because the version differs or the lock is taken. Nothing changed.</summary>
    No = 1,

    /// <summary>The fencing token is stale. Nothing changed.</summary>
    Fenced = 2,

    /// <summary>The session no longer has this waiter or item.</summary>
    NotHeld = 3,

    /// <summary>The request is invalid, and a retry will not help. Text reason follows.</summary>
    Invalid = 4,

    /// <summary>The disks or the memory budgets are full.</summary>
    NoRoom = 5,

    /// <summary>The member is not serving, or is overloaded.</summary>
    Busy = 6,

    /// <summary>The user lacks a permission. Nothing changed. Text reason follows.</summary>
    NotAllowed = 7,

    /// <summary>
    /// A cross-partition transaction has locked the row (transactions.md §3). The client receives this when the lock is released, and
    /// resends the command. If the lock lasts too long, Text reason follows.
    /// </summary>
    Locked = 8,

    /// <summary>
    /// Never sent to a client. The request had no effect because its fence must be confirmed first (primitives.md §4). Int32 the part of
    /// a transaction that has the fence, or -1; Bool whether the request is a Mark; and the <see cref="FenceMark"/> follow.
    /// </summary>
    Unconfirmed = 32,
}
