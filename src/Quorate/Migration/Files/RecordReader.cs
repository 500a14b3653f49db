using System.Buffers.Binary;

namespace Quorate.Migration.Files;

/// <summary>Reads Jute values from a record in memory, and reports a malformed one as <see cref="InvalidDataException"/>.</summary>
internal ref struct RecordReader(ReadOnlySpan<byte> bytes)
{
    public ReadOnlySpan<byte> Rest { get; private set; } = bytes;

    public int ReadInt() => BinaryPrimitives.ReadInt32BigEndian(Take(4));

    public long ReadLong() => BinaryPrimitives.ReadInt64BigEndian(Take(8));

    public ReadOnlySpan<byte> ReadBuffer() => ReadBuffer(out _);

    public ReadOnlySpan<byte> ReadBuffer(out bool isNull)
    {
        int length = ReadInt();
        isNull = length == -1;
        return isNull ? [] : Take(length);
    }

    public ReadOnlySpan<byte> Take(int count)
    {
        if ((uint)count > Rest.Length)
            throw new InvalidDataException("the record is malformed");
        var taken = Rest[..count];
        Rest = Rest[count..];
        return taken;
    }
}
