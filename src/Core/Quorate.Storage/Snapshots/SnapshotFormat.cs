using System.Buffers.Binary;

namespace Quorate.Storage;

/// <summary>
/// The format of a snapshot file (storage.md §4.2). The content of all blocks except the last is one stream of appends, each prefixed with
/// an Int32 length; the first append is the configuration. The last block holds the numbers of blocks, rows and appends, and the digest.
/// Its padding begins with a trailer, prefixed with an Int32 length, which earlier releases ignore and leave empty (history.md §2.2).
/// Blocks are at most 1 MiB, with this layout:
/// <code>
/// magic (8) | format (2) | last (1) | 0 | CRC-32C of the block (4) | partition (4) | content bytes (4) | position: index, term, digest (24) | block number (8) | content | zeros up to 4 KiB
/// </code>
/// </summary>
internal static class SnapshotFormat
{
    public const int HeadBytes = 64;
    public const int BlockBytes = Limits.SnapshotBlockBytes;
    public const int ContentBytes = BlockBytes - HeadBytes;
    public const int LastContentBytes = 32;
    public const int MaxTrailerBytes = Limits.BlockBytes - HeadBytes - LastContentBytes - sizeof(int);
    private const ulong Magic = 0x3150_414E_5352_5551; // "QURSNAP1"
    private const ushort FormatNumber = 1;

    /// <summary>Adds the header, padding and checksum to a block, and returns its length in the file.</summary>
    public static int Seal(
        Span<byte> block,
        int content,
        int partition,
        in SnapshotIdentity identity,
        long number,
        bool last,
        ReadOnlySpan<byte> trailer = default
    )
    {
        int length = BatchHeader.RoundUp(HeadBytes + content);
        block[(HeadBytes + content)..length].Clear();
        if (!trailer.IsEmpty)
            WriteTrailer(block[(HeadBytes + content)..length], trailer);
        var head = block[..HeadBytes];
        head.Clear();
        BinaryPrimitives.WriteUInt64LittleEndian(head, Magic);
        BinaryPrimitives.WriteUInt16LittleEndian(head[8..], FormatNumber);
        head[10] = last ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt32LittleEndian(head[16..], partition);
        BinaryPrimitives.WriteInt32LittleEndian(head[20..], content);
        BinaryPrimitives.WriteInt64LittleEndian(head[24..], identity.Index);
        BinaryPrimitives.WriteUInt64LittleEndian(head[32..], identity.Term);
        BinaryPrimitives.WriteUInt64LittleEndian(head[40..], identity.Digest);
        BinaryPrimitives.WriteInt64LittleEndian(head[48..], number);
        BinaryPrimitives.WriteUInt32LittleEndian(head[12..], Crc32C.Of(block[..length]));
        return length;
    }

    /// <summary>Reads and verifies a block. Returns false if it is damaged or is not this block of this snapshot.</summary>
    public static bool TryOpen(
        Span<byte> block,
        int partition,
        in SnapshotIdentity identity,
        long number,
        out int content,
        out int length,
        out bool last
    )
    {
        content = 0;
        length = 0;
        last = false;
        if (block.Length < HeadBytes || BinaryPrimitives.ReadUInt64LittleEndian(block) != Magic)
            return false;
        last = block[10] == 1;
        content = BinaryPrimitives.ReadInt32LittleEndian(block[20..]);
        if (content < 0 || content > ContentBytes)
            return false;
        length = BatchHeader.RoundUp(HeadBytes + content);
        if (length > block.Length)
            return false;
        uint stated = BinaryPrimitives.ReadUInt32LittleEndian(block[12..]);
        BinaryPrimitives.WriteUInt32LittleEndian(block[12..], 0);
        uint actual = Crc32C.Of(block[..length]);
        BinaryPrimitives.WriteUInt32LittleEndian(block[12..], stated);
        if (stated != actual)
            return false;
        // Check the format only after the checksum. A flipped bit is damage that peers can repair, whereas a newer format stops this member
        // (storage.md §4.5).
        ushort format = BinaryPrimitives.ReadUInt16LittleEndian(block[8..]);
        if (format > FormatNumber)
            throw new StorageRefusal(
                $"a snapshot was written by a newer version (format {format}, this version reads up to "
                    + $"{FormatNumber}); upgrade this member"
            );
        return BinaryPrimitives.ReadInt32LittleEndian(block[16..]) == partition
            && BinaryPrimitives.ReadInt64LittleEndian(block[24..]) == identity.Index
            && BinaryPrimitives.ReadUInt64LittleEndian(block[32..]) == identity.Term
            && BinaryPrimitives.ReadUInt64LittleEndian(block[40..]) == identity.Digest
            && BinaryPrimitives.ReadInt64LittleEndian(block[48..]) == number;
    }

    /// <summary>Reads the digest that the first block states; the caller verifies the file with it.</summary>
    public static bool TryDigest(ReadOnlySpan<byte> head, out ulong digest)
    {
        digest = 0;
        if (head.Length < HeadBytes || BinaryPrimitives.ReadUInt64LittleEndian(head) != Magic)
            return false;
        digest = BinaryPrimitives.ReadUInt64LittleEndian(head[40..]);
        return true;
    }

    public static void WriteCounts(Span<byte> content, long blocks, long rows, long appends, ulong digest)
    {
        BinaryPrimitives.WriteInt64LittleEndian(content, blocks);
        BinaryPrimitives.WriteInt64LittleEndian(content[8..], rows);
        BinaryPrimitives.WriteInt64LittleEndian(content[16..], appends);
        BinaryPrimitives.WriteUInt64LittleEndian(content[24..], digest);
    }

    public static (long Blocks, ulong Digest) ReadCounts(ReadOnlySpan<byte> content) =>
        (BinaryPrimitives.ReadInt64LittleEndian(content), BinaryPrimitives.ReadUInt64LittleEndian(content[24..]));

    /// <summary>Reads the trailer of a verified last block.</summary>
    public static byte[] ReadTrailer(ReadOnlySpan<byte> block) => new ByteReader(block[(HeadBytes + LastContentBytes)..]).Sized().ToArray();

    private static void WriteTrailer(Span<byte> padding, ReadOnlySpan<byte> trailer)
    {
        BinaryPrimitives.WriteInt32LittleEndian(padding, trailer.Length);
        trailer.CopyTo(padding[sizeof(int)..]);
    }

    public static byte[] EncodeConfiguration(ConfigurationAt? at)
    {
        if (at is null)
            return [];
        var w = new ByteWriter(64);
        w.Int64(at.Index);
        w.Bytes(at.Configuration.Encode());
        return w.Written.ToArray();
    }

    public static ConfigurationAt? DecodeConfiguration(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < 9)
            return null;
        return ClusterConfiguration.Decode(bytes[8..]) is { } c
            ? new ConfigurationAt(BinaryPrimitives.ReadInt64LittleEndian(bytes), c)
            : null;
    }
}
