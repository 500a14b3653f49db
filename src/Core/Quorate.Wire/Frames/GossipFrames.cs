namespace Quorate.Wire;

/// <summary>
/// The frames between clients and members for gossip groups (src/Core/Quorate.Primitives/Convergent). There is no session, and each member
/// answers on its own, even without a quorum. Framing is as in <see cref="TypedFrames"/>, and each response has the kind and id of its
/// request.
/// </summary>
internal enum GossipFrame : byte
{
    /// <summary>
    /// The first frame. Int64 id; Text group; Text user; Text password. Answer: <see cref="AnswerCode"/>, Text reason,
    /// <see cref="ClusterIds"/>, and if the code is Done, Int64 the member's clock (<see cref="GossipWire.ClockFrame"/>) and Byte its
    /// highest <see cref="RulesLevel"/>.
    /// </summary>
    Hello = 1,

    // All other requests start with Int64 id; Byte PrimitiveKind; Text name; Sized key. Their answers start with an AnswerCode, followed by
    // Text reason unless it is Done.

    /// <summary>Reads a key. Answer: Sized siblings, each with its dot (two Int64), Int64 timestamp and Sized value.</summary>
    Read = 2,

    /// <summary>
    /// Writes a key. Sized value; Bool whether the replaced siblings are listed (otherwise all on this member are replaced); Int32 count;
    /// their dots.
    /// </summary>
    Write = 3,

    /// <summary>Removes a key. The fields are those of Write, without the value.</summary>
    Remove = 4,

    /// <summary>Adds to a counter. Int64 amount. Answer: Int64 the sum on this member.</summary>
    Add = 5,

    /// <summary>
    /// Lists entries from the key on. Int32 maximum count. Answer: Int32 count; Sized key and Sized siblings for each; Bool whether there
    /// are more.
    /// </summary>
    List = 6,

    /// <summary>
    /// Waits for changes; the key is empty. Int64 position in this member's changes, or 0; Int32 timeout in milliseconds. Answer: Int64
    /// next position; Bool whether changes may be missing, so that the client must list everything; Int32 count; Sized key and Sized
    /// current siblings for each (none if removed).
    /// </summary>
    Watch = 7,

    /// <summary>
    /// Lists the group's primitives like <see cref="InventoryOperation.List"/>; the key is empty. A member that has not announced
    /// <see cref="Since.AdministrativeDeletes"/> in its answer to Hello would close the connection.
    /// </summary>
    Inventory = 10,
}

/// <summary>Constants of the gossip client protocol.</summary>
internal static class GossipWire
{
    /// <summary>The frame that reads the member's monotonic clock. Int64 id. Answer: Done, Int64 microseconds.</summary>
    public const byte ClockFrame = 64;

    /// <summary>
    /// The frame that carries a part of a large request's fields, from <see cref="Since.FramePieces"/> on. Int64 offset; the bytes. The
    /// answer is that of <see cref="ClockFrame"/>. The request follows the last answer, so its deadline need not allow for the transfer.
    /// </summary>
    public const byte PieceFrame = 65;

    /// <summary>Added to a frame's kind if its fields are those of the preceding pieces.</summary>
    public const byte HasPieces = 32;

    /// <summary>Added to a frame's kind if an Int64 follows the id: the member's time from which it refuses the request as Busy.</summary>
    public const byte HasDeadline = 128;

    /// <summary>Gets the first four bytes that a gossip client sends.</summary>
    public static ReadOnlySpan<byte> Magic => "quog"u8;
}
