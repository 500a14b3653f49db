using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Quorate.Storage;

/// <summary>
/// A member's statement that one of its processes has made a batch durable. Only the member can create or verify it, so a receipt that its
/// directory contradicts proves an older copy, even if the peer that presents it is Byzantine (storage.md §6.5).
/// </summary>
/// <param name="Run">The run number of the process.</param>
/// <param name="ProcessNonce">The nonce of the process.</param>
/// <param name="Written">The newest durable batch.</param>
/// <param name="Code">The authentication code of the other fields, under the journal's key.</param>
internal readonly record struct ProgressReceipt(ulong Run, ulong ProcessNonce, ulong Written, ulong Code)
{
    public const int Bytes = 32;

    public static ProgressReceipt Create(ReadOnlySpan<byte> key, ulong run, ulong processNonce, ulong written)
    {
        Span<byte> fields = stackalloc byte[3 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(fields, run);
        BinaryPrimitives.WriteUInt64LittleEndian(fields[sizeof(ulong)..], processNonce);
        BinaryPrimitives.WriteUInt64LittleEndian(fields[(2 * sizeof(ulong))..], written);
        Span<byte> code = stackalloc byte[HMACSHA256.HashSizeInBytes];
        HMACSHA256.HashData(key, fields, code);
        return new ProgressReceipt(run, processNonce, written, BinaryPrimitives.ReadUInt64LittleEndian(code));
    }

    public static ProgressReceipt Read(ref ByteReader r) => new(r.UInt64(), r.UInt64(), r.UInt64(), r.UInt64());

    public bool IsAuthentic(ReadOnlySpan<byte> key) => this == Create(key, Run, ProcessNonce, Written);

    public void Write(ByteWriter w)
    {
        w.UInt64(Run);
        w.UInt64(ProcessNonce);
        w.UInt64(Written);
        w.UInt64(Code);
    }
}
