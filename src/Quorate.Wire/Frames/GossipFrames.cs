namespace Quorate.Wire;

/// <summary>
/// What clients and members say to each other about groups of protocol `gossip` (src/Quorate.Primitives/Convergent). There is no session:
/// each member answers for itself, also alone. Frames are cut as <see cref="TypedFrames"/> cuts them, and each is answered by one of the
/// same kind that begins with the same id.
/// </summary>
internal enum GossipFrame : byte
{
    /// <summary>
    /// The first. Int64 id; Text group; Text user; Text password. Answer: <see cref="AnswerCode"/>, Text reason, <see cref="ClusterIds"/>.
    /// </summary>
    Hello = 1,

    // All others: Int64 id; Byte PrimitiveKind; Text name; Sized key. Answer: AnswerCode, and with another one than Done Text reason.

    /// <summary>Answer: Sized siblings: so often Int64 and Int64 the dot, Int64 a stamp, Sized a value.</summary>
    Read = 2,

    /// <summary>
    /// Sized value; Bool whether the siblings that it replaces follow (else all that this member has); Int32 a count, and so often their
    /// dots.
    /// </summary>
    Write = 3,

    /// <summary>As Write, without a value.</summary>
    Remove = 4,

    /// <summary>Int64 amount. Answer: Int64 the sum as this member has it.</summary>
    Add = 5,

    /// <summary>
    /// Int32 the most entries. From the key on. Answer: Int32 a count, and so often Sized key, Sized siblings; Bool whether there are more.
    /// </summary>
    List = 6,

    /// <summary>
    /// Int64 a position in this member's changes, which no other one knows, or 0; Int32 milliseconds to wait for one. The key is empty.
    /// Answer: Int64 the position to ask with next; Bool whether that is all that is known here: then whoever wants to miss nothing lists
    /// everything now; Int32 a count, and so often Sized key, Sized siblings as they are now, none when it was removed.
    /// </summary>
    Watch = 7,
}

internal static class GossipWire
{
    /// <summary>The first four bytes of such a client.</summary>
    public static ReadOnlySpan<byte> Word => "quog"u8;
}
