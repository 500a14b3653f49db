namespace Quorate.Wire;

/// <summary>
/// Operations on the membership list (src/Core/Quorate.Protocols/Gossip), sent as <see cref="ClientFrame.Ask"/>. The member answers locally, so
/// answers have zxid 0. Older releases answer <see cref="AnswerCode.Invalid"/>.
/// </summary>
internal enum PeerOperation : byte
{
    /// <summary>
    /// Announces the client. UInt64 random id chosen at its start; UInt32 number of its connections so far, including this one; Text name;
    /// Text version; Text labels; Byte load. Answer: Done.
    /// </summary>
    Say = 1,

    /// <summary>
    /// Waits for a newer list. UInt64 table and Int64 version of the last answer, or zeros. Answer: Done, UInt64 table, Int64 version, Bool
    /// whether the list is complete or contains only changes, Int32 count; each <see cref="PeerRecord"/>.
    /// </summary>
    Watch = 2,

    /// <summary>
    /// No arguments. Answer: Done, and Text the client addresses of all members, as in a Welcome. The first such question of a connection
    /// is answered at once, and each later one when the addresses may have changed. One may wait at a time.
    /// </summary>
    Addresses = 3,
}

/// <summary>
/// A member or client in the membership list. A client's id is random, and the load is from 0 to 255. ViaMember is the member itself, or
/// the member to which the client is connected.
/// </summary>
internal sealed record PeerRecord(
    ulong Id,
    byte State,
    bool IsMember,
    byte Load,
    ulong ViaMember,
    string Name,
    string Address,
    string Version,
    string Labels
)
{
    /// <summary>The pseudo-kind of membership requests. It never appears in a log.</summary>
    public const PrimitiveKind Kind = (PrimitiveKind)250;

    public const byte Alive = 1;
    public const byte Suspected = 2;
    public const byte Dead = 3;
    public const byte Left = 4;

    private const int MinBytes = 2 * 8 + 3 + 4 * 4;

    public bool IsAlive => State <= Suspected;

    /// <summary>Gets the primitive name that membership requests carry.</summary>
    public static ReadOnlySpan<byte> RequestName => "peers"u8;

    public void Write(ByteWriter into)
    {
        into.UInt64(Id);
        into.Byte(State);
        into.Bool(IsMember);
        into.Byte(Load);
        into.UInt64(ViaMember);
        into.Text(Name);
        into.Text(Address);
        into.Text(Version);
        into.Text(Labels);
    }

    /// <summary>Reads a list of peers, or returns null if it is malformed.</summary>
    public static PeerRecord[]? ReadAll(ref ByteReader r)
    {
        var peers = new PeerRecord[r.Count(MinBytes)];
        for (int i = 0; i < peers.Length && r.Ok; i++)
            peers[i] = new PeerRecord(r.UInt64(), r.Byte(), r.Bool(), r.Byte(), r.UInt64(), r.Text(), r.Text(), r.Text(), r.Text());
        return r.Ok ? peers : null;
    }
}
