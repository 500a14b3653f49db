namespace Quorate.Wire;

/// <summary>
/// What typed clients and members say to each other. A connection begins with <see cref="Word"/>; then frames go both ways: an Int32 that
/// counts the bytes behind it, the kind, and the fields that its name lists here in their order. All numbers are little-endian.
/// </summary>
internal static class TypedFrames
{
    /// <summary>"quor": the first four bytes of a client. No request of ZooKeeper's is that long.</summary>
    public static ReadOnlySpan<byte> Word => "quor"u8;

    /// <summary>
    /// "quop": the first four bytes of a client that wants a partition of a group. Int32 its number follows (<see cref="GroupRow"/>), and
    /// then all is as behind <see cref="Word"/>, with a session of this partition's own.
    /// </summary>
    public static ReadOnlySpan<byte> PartitionWord => "quop"u8;

    /// <summary>
    /// Said in <see cref="ClientFrame.Hello"/>. A member answers one that it does not speak with <see cref="Verdict.OtherVersion"/>.
    /// </summary>
    public const ushort Version = 1;

    /// <summary>Bytes of the largest frame behind its length.</summary>
    public const int MaxBytes = Limits.MaxEntryBytes;

    /// <summary>Begins a frame; give what it returns to <see cref="End"/>.</summary>
    public static int Begin(ByteWriter into, byte kind)
    {
        int start = into.Length;
        into.Int32(0);
        into.Byte(kind);
        return start;
    }

    public static void End(ByteWriter into, int start) => into.PatchInt32(start, into.Length - start - 4);

    /// <summary>
    /// The next whole frame of what was received, kind included; empty when more must come. <paramref name="broken"/>: this is no frame of
    /// ours, and the connection ends.
    /// </summary>
    public static ReadOnlySpan<byte> Next(ReadOnlySpan<byte> received, out bool broken)
    {
        var r = new ByteReader(received);
        int length = r.Int32();
        broken = r.Ok && length is < 1 or > MaxBytes;
        return broken || r.Failed || r.Remaining < length ? [] : r.Bytes(length);
    }
}

/// <summary>From a client.</summary>
internal enum ClientFrame : byte
{
    /// <summary>
    /// UInt16 version; Int64 session (0: a new one); UInt64 and UInt64 its password, low half first; Int32 milliseconds of its time-out;
    /// Int64 the number up to which answers are confirmed; Text the client's name.
    /// </summary>
    Hello = 1,

    /// <summary>
    /// Int64 number, which grows with each command of the session; Int64 confirmed; then <see cref="SpaceRequest"/>'s part from the kind
    /// on.
    /// It takes effect once. <see cref="MemberFrame.Answer"/> or <see cref="MemberFrame.Refused"/> follows.
    /// </summary>
    Command = 2,

    /// <summary>
    /// Int64 id; Int64 zxid that the answer must not be older than; Bool whether it must show all that was acknowledged to anybody; then
    /// kind, name, operation and arguments as in <see cref="SpaceRequest"/>. A read; <see cref="MemberFrame.Reply"/> follows, in any order.
    /// </summary>
    Ask = 3,

    /// <summary>
    /// Int64 id; Int64 zxid as in <see cref="Ask"/>; Byte kind; Text name; Sized key. <see cref="MemberFrame.Change"/> tells the row as
    /// it is, and then each later state. Watches end with the connection.
    /// </summary>
    Watch = 4,

    /// <summary>Int64 id of a watch.</summary>
    Unwatch = 5,

    /// <summary>
    /// Int64 id. <see cref="MemberFrame.Pong"/> follows when the leader has confirmed that it heard of this session after the ping came:
    /// from the sending of a ping that was answered so, the client counts its time-out.
    /// </summary>
    Ping = 6,

    /// <summary>No fields. Ends the session and what it owns; the member closes the connection then.</summary>
    Bye = 7,

    /// <summary>
    /// Int64 id; Int64 zxid as in <see cref="Ask"/>; Int64 the version behind which changes are wanted (0: from now on); Byte kind; Text
    /// name; Sized the first key, Sized the first one that is not wanted any more (empty: up to the end).
    /// <see cref="MemberFrame.Following"/> comes at once, then <see cref="MemberFrame.Event"/> for every change in the order of the log,
    /// until <see cref="Unwatch"/>.
    /// </summary>
    Follow = 8,

    /// <summary>
    /// Text user; Text password. Before Hello, by a client that was given a user. With a wrong one <see cref="MemberFrame.Welcome"/>
    /// follows at once, with <see cref="Verdict.NotAllowed"/>.
    /// </summary>
    Login = 9,
}

/// <summary>From a member.</summary>
internal enum MemberFrame : byte
{
    /// <summary>
    /// The answer to Hello. Byte <see cref="Verdict"/>; Text reason (empty when there is nothing to say); Int64 session; UInt64 and
    /// UInt64 its password; Int32 its time-out; Int64 zxid; Int64 the number of the last command that took effect; Int32 a count, and so
    /// often Int64 number, Int64 zxid and Sized answer: what was not confirmed; Text the addresses of all members where typed clients
    /// connect, with commas. Commands above that last number never took effect and are sent again; those below, without an answer here,
    /// never will. With another verdict than Welcome these fields are missing, and the connection ends. Both forms end with
    /// <see cref="ClusterIds"/>.
    /// </summary>
    Welcome = 1,

    /// <summary>Int64 number; Int64 zxid; then the answer: Byte <see cref="AnswerCode"/> and what the operation says.</summary>
    Answer = 2,

    /// <summary>Int64 id; Int64 zxid; then the answer as in <see cref="Answer"/>.</summary>
    Reply = 3,

    /// <summary>
    /// Int64 id of the watch; Int64 zxid; Bool whether there is such a row; Int64 its version; Sized its value. A client that reads slowly
    /// misses what a row was in between, never what it is at last.
    /// </summary>
    Change = 4,

    /// <summary>Int64 id of the ping.</summary>
    Pong = 5,

    /// <summary>
    /// Byte the client's frame; Int64 its number or id; Byte <see cref="AnswerCode"/>; Text reason. It took no effect and never will.
    /// </summary>
    Refused = 6,

    /// <summary>Text reason; the connection ends. Empty: the client said Bye, and its session is over. Else the session goes on.</summary>
    Closing = 7,

    /// <summary>
    /// Int64 id of the Follow; Int64 version: every change behind it comes from here on; Bool whether that is the version which was asked
    /// for. If not the client must list: this member does not remember so much, or the client read so slowly that changes were left out
    /// (then this frame comes again, in the middle).
    /// </summary>
    Following = 8,

    /// <summary>
    /// Int64 id of the Follow; Int64 the change's version; Bool whether it is the last one of that version for this Follow; Sized key; Bool
    /// whether there is such a row now; Sized its value. One version may change many rows: only a whole one can be gone on from.
    /// </summary>
    Event = 9,
}

/// <summary>How a Hello ended.</summary>
internal enum Verdict : byte
{
    Welcome = 0,

    /// <summary>It expired or was closed: what it held is lost. Begin a new one.</summary>
    UnknownSession = 1,
    WrongPassword = 2,
    OtherVersion = 3,

    /// <summary>This member does not serve now: try another, or this one later.</summary>
    NotServing = 4,

    /// <summary>Some member of the cluster runs a release that has no typed primitives yet.</summary>
    NotYet = 5,

    /// <summary>No user, none of this name, or a wrong password.</summary>
    NotAllowed = 6,

    /// <summary>The group of this partition was deleted. The same name may be another group by now, with other partitions.</summary>
    Deleted = 7,
}

/// <summary>The first byte of each answer.</summary>
internal enum AnswerCode : byte
{
    Done = 0,

    /// <summary>The condition does not hold: another version, somebody else has it. Nothing was done.</summary>
    No = 1,

    /// <summary>A later holder of that name was here; nothing was done.</summary>
    Fenced = 2,

    /// <summary>This session has no such place or item any more.</summary>
    NotHeld = 3,

    /// <summary>Text reason follows: the request cannot be taken as it is, now or later.</summary>
    Invalid = 4,

    /// <summary>The disks are full.</summary>
    NoRoom = 5,

    /// <summary>The member does not serve now, or too much is under way.</summary>
    Busy = 6,

    /// <summary>Text reason follows: the user lacks a right. Nothing was done.</summary>
    NotAllowed = 7,

    /// <summary>
    /// A transaction that spans partitions has this row in hand (transactions.md §3). To a client it comes when that is over, and the
    /// command is sent again; or with Text reason, when it lasts too long.
    /// </summary>
    Locked = 8,

    /// <summary>
    /// Never sent to a client. The request had no effect because its fence must be confirmed first (primitives.md §4). Int32 the part of
    /// a transaction that has the fence, or -1; Bool whether the request is a Mark; and the <see cref="FenceMark"/> follow.
    /// </summary>
    Unconfirmed = 32,
}
