using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;

namespace Quorate.Protocols.Pbft;

/// <summary>A SHA-256 digest. The default value, which has no known preimage, represents the null batch (C99 §4.4).</summary>
internal readonly record struct Digest(ulong A, ulong B, ulong C, ulong D) : IComparable<Digest>
{
    public const int Bytes = 32;

    public bool IsNull => this == default;

    public static Digest Of(ReadOnlySpan<byte> bytes)
    {
        Span<byte> hash = stackalloc byte[Bytes];
        SHA256.HashData(bytes, hash);
        return From(hash);
    }

    public static Digest From(ReadOnlySpan<byte> hash) =>
        new(
            BinaryPrimitives.ReadUInt64LittleEndian(hash),
            BinaryPrimitives.ReadUInt64LittleEndian(hash[8..]),
            BinaryPrimitives.ReadUInt64LittleEndian(hash[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(hash[24..])
        );

    public static Digest Read(ref ByteReader r) => new(r.UInt64(), r.UInt64(), r.UInt64(), r.UInt64());

    public void Write(ByteWriter w)
    {
        w.UInt64(A);
        w.UInt64(B);
        w.UInt64(C);
        w.UInt64(D);
    }

    /// <summary>Copies the raw hash bytes, for signing.</summary>
    public void CopyTo(Span<byte> hash)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(hash, A);
        BinaryPrimitives.WriteUInt64LittleEndian(hash[8..], B);
        BinaryPrimitives.WriteUInt64LittleEndian(hash[16..], C);
        BinaryPrimitives.WriteUInt64LittleEndian(hash[24..], D);
    }

    public void AddTo(ref Fingerprint print)
    {
        print.Add(A);
        print.Add(B);
        print.Add(C);
        print.Add(D);
    }

    /// <summary>Compares digests in an arbitrary order that is the same on all members.</summary>
    public int CompareTo(Digest other) => (A, B, C, D).CompareTo((other.A, other.B, other.C, other.D));

    /// <summary>Returns the first bytes, which are enough to distinguish digests in a trace.</summary>
    public override string ToString() =>
        IsNull ? "null" : BinaryPrimitives.ReverseEndianness(A).ToString("x16", CultureInfo.InvariantCulture)[..8];
}
