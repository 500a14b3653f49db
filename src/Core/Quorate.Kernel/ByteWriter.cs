using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Quorate.Kernel;

/// <summary>A growable buffer that appends fields, little-endian unless the name says otherwise. It is reused, never shared.</summary>
internal sealed class ByteWriter(int capacity = 0)
{
    /// <summary>The unused capacity that is not worth releasing.</summary>
    public const int SmallBytes = 512;

    private byte[] _buffer = capacity == 0 ? [] : new byte[capacity];

    /// <summary>Gets or sets the number of bytes written. Lowering it discards the tail.</summary>
    public int Length { get; set; }

    public int Capacity => _buffer.Length;
    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, Length);
    public Span<byte> WrittenMutable => _buffer.AsSpan(0, Length);
    public byte[] Array => _buffer;

    public void Clear() => Length = 0;

    /// <summary>Releases the buffer, so that an idle owner holds no memory.</summary>
    public void Release()
    {
        _buffer = [];
        Length = 0;
    }

    /// <summary>Releases a scratch buffer, with its content, if it has grown beyond the specified size.</summary>
    public void Trim(int max)
    {
        if (_buffer.Length > max)
            Release();
    }

    /// <summary>Releases unused capacity. A buffer that has just doubled keeps it, so that it is not copied repeatedly.</summary>
    public void Shrink()
    {
        if (Capacity <= 3L * Length + SmallBytes)
            return;
        var content = Written;
        Release();
        Bytes(content);
    }

    public void Consume(int count)
    {
        Length -= count;
        if (Length > 0)
            Buffer.BlockCopy(_buffer, count, _buffer, 0, Length);
    }

    /// <summary>Appends <paramref name="count"/> bytes with undefined content, and returns them for the caller to fill.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Take(int count)
    {
        if (_buffer.Length - Length < count)
            Grow(count);
        var span = _buffer.AsSpan(Length, count);
        Length += count;
        return span;
    }

    public void Ensure(int count)
    {
        if (_buffer.Length - Length < count)
            Grow(count);
    }

    private void Grow(int count)
    {
        // Start small: each of many idle connections keeps the buffer of its last reply until a sweep releases it.
        int size = Math.Max(Math.Max(64, _buffer.Length * 2), Length + count);
        var grown = new byte[size]; // zeroed: recordings copy whole buffers, and reused memory may hold a password
        Buffer.BlockCopy(_buffer, 0, grown, 0, Length);
        _buffer = grown;
    }

    public void Bytes(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Take(bytes.Length));

    public void Byte(byte value) => Take(1)[0] = value;

    public void Bool(bool value) => Take(1)[0] = value ? (byte)1 : (byte)0;

    public void UInt16(ushort value) => BinaryPrimitives.WriteUInt16LittleEndian(Take(2), value);

    public void Int32(int value) => BinaryPrimitives.WriteInt32LittleEndian(Take(4), value);

    public void UInt32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Take(4), value);

    public void Int64(long value) => BinaryPrimitives.WriteInt64LittleEndian(Take(8), value);

    public void UInt64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Take(8), value);

    public void Int32Big(int value) => BinaryPrimitives.WriteInt32BigEndian(Take(4), value);

    public void Int64Big(long value) => BinaryPrimitives.WriteInt64BigEndian(Take(8), value);

    /// <summary>Writes an Int32 length, followed by the bytes.</summary>
    public void Sized(ReadOnlySpan<byte> bytes)
    {
        Int32(bytes.Length);
        Bytes(bytes);
    }

    /// <summary>Writes an Int32 length, followed by the string in UTF-8.</summary>
    public void Text(string value)
    {
        int n = System.Text.Encoding.UTF8.GetByteCount(value);
        Int32(n);
        System.Text.Encoding.UTF8.GetBytes(value, Take(n));
    }

    public void PatchInt32(int at, int value) => BinaryPrimitives.WriteInt32LittleEndian(_buffer.AsSpan(at), value);

    public void PatchUInt32(int at, uint value) => BinaryPrimitives.WriteUInt32LittleEndian(_buffer.AsSpan(at), value);

    public void PatchInt64(int at, long value) => BinaryPrimitives.WriteInt64LittleEndian(_buffer.AsSpan(at), value);

    public void PatchInt32Big(int at, int value) => BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(at), value);
}
