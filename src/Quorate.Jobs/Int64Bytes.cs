using System.Buffers.Binary;

namespace Quorate.Jobs;

/// <summary>Encodes a number without the serializer of the application's client.</summary>
internal static class Int64Bytes
{
    public static byte[] Of(long number)
    {
        byte[] bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        return bytes;
    }

    /// <summary>Returns 0 for a value that is missing or too short.</summary>
    public static long Read(byte[]? bytes) => BinaryPrimitives.TryReadInt64LittleEndian(bytes, out long number) ? number : 0;
}
