namespace Quorate.Wire;

/// <summary>
/// Who is there (src/Quorate.Protocols/Gossip): asked like a primitive, by <see cref="ClientFrame.Ask"/>. The member answers by itself, and
/// nothing of it is in the log: the zxid of its answers is 0. A release that does not know the kind answers
/// <see cref="AnswerCode.Invalid"/>.
/// </summary>
internal enum PeerOperation : byte
{
    /// <summary>
    /// The client says what it is: UInt64 the number that it drew when it started; UInt32 how many connections it has had, with this one;
    /// Text name, Text version, Text labels; Byte load. Answer: Done.
    /// </summary>
    Say = 1,

    /// <summary>
    /// UInt64 the table, Int64 its version: what was told last, or 0 and 0. Answered at once when there is something newer, else when there
    /// is. Answer: Done, UInt64 table, Int64 version, Bool whether everybody follows (else only who changed), Int32 a count, and so often
    /// what <see cref="PeerLine"/> writes.
    /// </summary>
    Watch = 2,

    /// <summary>
    /// No arguments. Answer: Done, and Text the client addresses of all members, as in a Welcome. The first such question of a connection
    /// is answered at once, and each later one when the addresses may have changed. One may wait at a time.
    /// </summary>
    Addresses = 3,
}

/// <summary>What is told of one peer.</summary>
/// <param name="Id">A member's number, or what a client drew.</param>
/// <param name="State">1 here, 2 suspected, 3 dead, 4 left.</param>
/// <param name="IsMember">Else a client.</param>
/// <param name="Load">0 to 255.</param>
/// <param name="Speaker">A member itself; for a client the member that it is connected to.</param>
/// <param name="Name">For people.</param>
/// <param name="Address">Where it is.</param>
/// <param name="Version">Of its software.</param>
/// <param name="Labels">zone=a, and others.</param>
internal sealed record PeerLine(
    ulong Id, byte State, bool IsMember, byte Load, ulong Speaker, string Name, string Address, string Version, string Labels)
{
    /// <summary>Of the primitive that there is not; its kind is in no log.</summary>
    public const PrimitiveKind Kind = (PrimitiveKind)250;

    public const byte Here = 1, Suspected = 2, Dead = 3, Left = 4;

    private const int LeastBytes = 2 * 8 + 3 + 4 * 4;

    public bool IsThere => State <= Suspected;

    /// <summary>Each primitive has a name.</summary>
    public static ReadOnlySpan<byte> AskedAs => "peers"u8;

    public void Write(ByteWriter into)
    {
        into.UInt64(Id);
        into.Byte(State);
        into.Bool(IsMember);
        into.Byte(Load);
        into.UInt64(Speaker);
        into.Text(Name);
        into.Text(Address);
        into.Text(Version);
        into.Text(Labels);
    }

    /// <summary>Null: they cannot be read.</summary>
    public static PeerLine[]? ReadAll(ref ByteReader r)
    {
        var lines = new PeerLine[r.Count(LeastBytes)];
        for (int i = 0; i < lines.Length && r.Ok; i++)
            lines[i] = new PeerLine(r.UInt64(), r.Byte(), r.Bool(), r.Byte(), r.UInt64(), r.Text(), r.Text(), r.Text(), r.Text());
        return r.Ok ? lines : null;
    }
}
