using System.Buffers.Binary;

namespace Quorate.Transport;

/// <summary>The kinds of frame between members.</summary>
internal enum FrameKind : byte
{
    /// <summary>Messages of protocol cores.</summary>
    Protocol = 1,

    /// <summary>Numbered write streams, session activity and its confirmations (sessions.md §4, §6).</summary>
    Session = 2,

    /// <summary>Offers and member lists during bootstrap (storage.md §6.2).</summary>
    Formation = 3,

    // Only the mesh itself sends the kinds from Ping to SealedWelcome.
    Ping = 4,
    Pong = 5,
    Bulk = 6,
    BulkConfirm = 7,
    Hello = 8,
    Welcome = 9,
    Refusal = 10,

    // The handshake of a group with keys.
    SealedHello = 11,
    SealedWelcome = 12,

    /// <summary>Member information beyond the handshake. The first release ignores this and all later kinds.</summary>
    Facts = 13,

    /// <summary>A member's load and free disk space, sent about once per second.</summary>
    Load = 14,

    /// <summary>A frame for a partition of a group: Int32 partition, Byte kind of the enclosed frame.</summary>
    Partition = 15,

    /// <summary>Liveness reports of primary-backup replicas, sent to the root's leader.</summary>
    Reports = 16,

    /// <summary>This member's lost in-memory partitions, sent to the root's leader: Int32 count, then each Int32 partition.</summary>
    Losses = 17,

    /// <summary>Membership gossip (src/Core/Quorate.Protocols/Gossip).</summary>
    Peers = 18,

    /// <summary>A message between replicas of a gossip group: Text name, UInt32 epoch, then the message.</summary>
    Convergent = 19,

    /// <summary>Messages between clients, sent only to members that announced MemberFeatures.Messages.</summary>
    Messages = 20,

    /// <summary>Questions and answers about the floor of a lock, for fences in other partitions. Older releases ignore it.</summary>
    Fences = 24,

    /// <summary>
    /// Starts, acknowledges or releases a backup's hold. It is sent only to members that announced <see cref="Since.Backups"/>.
    /// </summary>
    DecisionHold = 27,

    /// <summary>A reconfig request for the leader, or its answer. It is sent only from <see cref="Since.Reconfig"/> on.</summary>
    Reconfig = 29,

    /// <summary>The hashes of a replica's log: Int32 partition, then a report (history.md §3). Older releases ignore it.</summary>
    History = 30,

    /// <summary>
    /// The newest durable batch of the sender's journal, and of its journal at level mapped, as two UInt64. It is sent only to members that
    /// announced <see cref="Since.JournalProgress"/>.
    /// </summary>
    JournalProgress = 31,

    /// <summary>The sender's cluster, and the members with which it is linked in both directions. Older releases ignore it.</summary>
    Links = 32,

    /// <summary>
    /// The next bytes of a stream of frames, each an Int32 length, its kind and its body (links.md §3). Only the mesh itself sends it, and
    /// only to members that announced <see cref="Since.FramePieces"/>.
    /// </summary>
    Piece = 36,

    /// <summary>A query for the ages of TTL nodes, or its answer (zookeeper.md §2.3). It needs <see cref="Since.SharedAges"/>.</summary>
    Ages = 40,

    /// <summary>A query for the key family of a map, or its answer (keys.md §8). It needs <see cref="Since.FamilyLookups"/>.</summary>
    Families = 41,

    /// <summary>The only frame of a connection between two instances that join by themselves (joining.md §2). No link carries it.</summary>
    Card = 42,

    /// <summary>An operator's membership change for the leader, or its answer. It needs <see cref="Since.ForwardedChanges"/>.</summary>
    Changes = 43,

    /// <summary>A request of the recovery command, or its reply (joining.md §8). No link carries it.</summary>
    Recovery = 48,

    /// <summary>An HTTP request for znodes that a standby has received, or its response (joining.md §9). No link carries it.</summary>
    Znodes = 49,
}

/// <summary>The result of parsing a frame.</summary>
internal enum FrameReadResult
{
    Complete,
    Incomplete,
    BadLength,
    BadChecksum,
}

/// <summary>
/// Reads and writes frames between members: length (4 bytes) and CRC-32C (4 bytes) of the remainder, kind (1 byte) and body, little-endian.
/// The length is validated before anything is allocated.
/// </summary>
internal static class Frame
{
    /// <summary>The size of the length and the checksum.</summary>
    public const int HeaderBytes = 8;

    /// <summary>Reads the first frame. <paramref name="limit"/> is its maximum size, including the header.</summary>
    public static FrameReadResult Read(ReadOnlySpan<byte> bytes, int limit, out FrameKind kind, out ReadOnlySpan<byte> body, out int size)
    {
        kind = default;
        body = default;
        size = 0;
        if (bytes.Length < 4)
            return FrameReadResult.Incomplete;
        uint length = BinaryPrimitives.ReadUInt32LittleEndian(bytes);
        if (length == 0 || length > (uint)(limit - HeaderBytes))
            return FrameReadResult.BadLength;
        size = HeaderBytes + (int)length;
        if (bytes.Length < size)
            return FrameReadResult.Incomplete;
        var content = bytes[HeaderBytes..size];
        if (Crc32C.Of(content) != BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]))
            return FrameReadResult.BadChecksum;
        kind = (FrameKind)content[0];
        body = content[1..];
        return FrameReadResult.Complete;
    }

    /// <summary>Reserves the header and writes the kind. Returns the offset of the frame.</summary>
    public static int Begin(ByteWriter into, FrameKind kind)
    {
        int start = into.Length;
        into.Take(HeaderBytes);
        into.Byte((byte)kind);
        return start;
    }

    /// <summary>Writes length and checksum of the frame that began at <paramref name="start"/> and ends here.</summary>
    public static void End(ByteWriter into, int start)
    {
        int length = into.Length - start - HeaderBytes;
        Invariant.That(length is > 0 and <= Limits.MaxFrameBytes - HeaderBytes, "FrameFits", $"a frame of {length} bytes");
        into.PatchInt32(start, length);
        into.PatchUInt32(start + 4, Crc32C.Of(into.Written[(start + HeaderBytes)..]));
    }
}
