using static System.Buffers.Binary.BinaryPrimitives;

namespace Quorate.Migration.Files;

/// <summary>A stat as ZooKeeper stores it. Unlike the cversion that clients see, this one counts only the children created.</summary>
internal record struct PersistedStat(
    long Czxid,
    long Mzxid,
    long Ctime,
    long Mtime,
    int Version,
    int Cversion,
    int Aversion,
    long EphemeralOwner,
    long Pzxid
)
{
    public const int Size = 60;

    public const long ContainerOwner = long.MinValue;

    /// <summary>The owner of a TTL node, without the milliseconds in <see cref="TtlMask"/>.</summary>
    public const long TtlOwner = -1L << 56;

    public const long TtlMask = (1L << 40) - 1;

    public static PersistedStat Read(ReadOnlySpan<byte> bytes) =>
        new(
            ReadInt64BigEndian(bytes),
            ReadInt64BigEndian(bytes[8..]),
            ReadInt64BigEndian(bytes[16..]),
            ReadInt64BigEndian(bytes[24..]),
            ReadInt32BigEndian(bytes[32..]),
            ReadInt32BigEndian(bytes[36..]),
            ReadInt32BigEndian(bytes[40..]),
            ReadInt64BigEndian(bytes[44..]),
            ReadInt64BigEndian(bytes[52..])
        );

    public readonly void WriteTo(Span<byte> bytes)
    {
        WriteInt64BigEndian(bytes, Czxid);
        WriteInt64BigEndian(bytes[8..], Mzxid);
        WriteInt64BigEndian(bytes[16..], Ctime);
        WriteInt64BigEndian(bytes[24..], Mtime);
        WriteInt32BigEndian(bytes[32..], Version);
        WriteInt32BigEndian(bytes[36..], Cversion);
        WriteInt32BigEndian(bytes[40..], Aversion);
        WriteInt64BigEndian(bytes[44..], EphemeralOwner);
        WriteInt64BigEndian(bytes[52..], Pzxid);
    }
}
