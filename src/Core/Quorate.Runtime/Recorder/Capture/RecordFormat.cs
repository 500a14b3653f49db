using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Quorate.Runtime.Recorder.Capture;

/// <summary>The kinds of chunks in a record segment.</summary>
internal enum RecordPiece : byte
{
    /// <summary>A part of the state image that starts the segment.</summary>
    Opening = 1,
    Events = 2,
}

/// <summary>
/// The file format of a record segment: a header, followed by chunks that are encrypted with AES-128-GCM. The segment's key is derived from
/// the record key and the header's salt, so damage is detected and nothing is readable without the record key. That key is in the data
/// directory, next to the journal that holds the same secrets (docs/internals/decisions/0011).
/// </summary>
internal static class RecordFormat
{
    public const int HeadBytes = 96;
    public const int PieceHeadBytes = 20;
    public const int TagBytes = 16;
    public const int KeyBytes = 32;
    public const string Extension = ".record";
    private const ulong Magic = 0x3130_4345_5255_5100; // "\0QUREC01"
    private const uint PieceMagic = 0x4350_5251;

    public static string NameOf(long number) => number.ToString("d12", System.Globalization.CultureInfo.InvariantCulture) + Extension;

    /// <summary>
    /// Creates a segment header: magic, number, whether it continues the previous segment, salt, software version, checksum.
    /// </summary>
    public static byte[] Head(long number, bool continues, string version)
    {
        var head = new byte[HeadBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(head, Magic);
        BinaryPrimitives.WriteInt64LittleEndian(head.AsSpan(8), number);
        head[16] = continues ? (byte)1 : (byte)0;
        RandomNumberGenerator.Fill(head.AsSpan(24, 16));
        Encoding.UTF8.GetBytes(version.Length > 48 ? version[..48] : version, head.AsSpan(40, 48));
        BinaryPrimitives.WriteUInt32LittleEndian(head.AsSpan(HeadBytes - 4), Crc32C.Of(head.AsSpan(0, HeadBytes - 4)));
        return head;
    }

    /// <summary>Parses a segment header. Returns false if it is incomplete or damaged.</summary>
    public static bool TryHead(ReadOnlySpan<byte> head, out long number, out bool continues, out string version)
    {
        number = 0;
        continues = false;
        version = "";
        if (
            head.Length < HeadBytes
            || BinaryPrimitives.ReadUInt64LittleEndian(head) != Magic
            || BinaryPrimitives.ReadUInt32LittleEndian(head[(HeadBytes - 4)..]) != Crc32C.Of(head[..(HeadBytes - 4)])
        )
            return false;
        number = BinaryPrimitives.ReadInt64LittleEndian(head[8..]);
        continues = head[16] != 0;
        version = Encoding.UTF8.GetString(head.Slice(40, 48)).TrimEnd('\0');
        return true;
    }

    public static AesGcm Cipher(ReadOnlySpan<byte> key, ReadOnlySpan<byte> head)
    {
        Span<byte> derived = stackalloc byte[16];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, key, derived, head[..HeadBytes], "quorate record segment"u8);
        return new AesGcm(derived, TagBytes);
    }

    public static void PieceHead(Span<byte> into, int length, int index, RecordPiece piece)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(into, PieceMagic);
        BinaryPrimitives.WriteInt32LittleEndian(into[4..], length);
        BinaryPrimitives.WriteInt32LittleEndian(into[8..], index);
        BinaryPrimitives.WriteInt32LittleEndian(into[12..], (byte)piece);
        BinaryPrimitives.WriteUInt32LittleEndian(into[16..], Crc32C.Of(into[..16]));
    }

    public static bool TryPieceHead(ReadOnlySpan<byte> head, int index, out int length, out RecordPiece piece)
    {
        length = BinaryPrimitives.ReadInt32LittleEndian(head[4..]);
        piece = (RecordPiece)BinaryPrimitives.ReadInt32LittleEndian(head[12..]);
        return BinaryPrimitives.ReadUInt32LittleEndian(head) == PieceMagic
            && BinaryPrimitives.ReadUInt32LittleEndian(head[16..]) == Crc32C.Of(head[..16])
            && BinaryPrimitives.ReadInt32LittleEndian(head[8..]) == index
            && length >= 0
            && piece is RecordPiece.Opening or RecordPiece.Events;
    }

    public static void Nonce(Span<byte> nonce, int index)
    {
        nonce.Clear();
        BinaryPrimitives.WriteInt32LittleEndian(nonce, index);
    }
}
