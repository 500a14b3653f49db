using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Quorate.Migration.Files;

/// <summary>Computes ZooKeeper's digest of a node, a CRC-32 of path, data and stat. The digest of a tree is the sum.</summary>
internal static class ZooKeeperDigest
{
    public const int Version = 2;

    private static readonly uint[] s_tables = CreateTables();

    public static long Of(ReadOnlySpan<byte> path, ReadOnlySpan<byte> data, in PersistedStat stat) =>
        Covers(path) ? Finish(Begin(path, data), stat) : 0;

    public static bool Covers(ReadOnlySpan<byte> path) => !path.StartsWith("/zookeeper/"u8);

    /// <summary>Returns the state of the CRC after path and data, so that a change of the stat does not read them again.</summary>
    public static uint Begin(ReadOnlySpan<byte> path, ReadOnlySpan<byte> data) =>
        Update(Update(uint.MaxValue, path.SequenceEqual("/"u8) ? [] : path), data);

    public static long Finish(uint state, in PersistedStat stat)
    {
        Span<byte> bytes = stackalloc byte[PersistedStat.Size];
        stat.WriteTo(bytes);
        // The digest has pzxid as the third field; a snapshot has it as the last.
        return ~Update(Update(Update(state, bytes[..16]), bytes[52..]), bytes[16..52]);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static uint Update(uint crc, ReadOnlySpan<byte> bytes)
    {
        uint[] tables = s_tables;
        for (; bytes.Length >= 8; bytes = bytes[8..])
        {
            uint first = crc ^ BinaryPrimitives.ReadUInt32LittleEndian(bytes);
            crc =
                tables[0x300 + bytes[4]]
                ^ tables[0x200 + bytes[5]]
                ^ tables[0x100 + bytes[6]]
                ^ tables[bytes[7]]
                ^ tables[0x700 + (byte)first]
                ^ tables[0x600 + (byte)(first >> 8)]
                ^ tables[0x500 + (byte)(first >> 16)]
                ^ tables[0x400 + (byte)(first >> 24)];
        }
        foreach (byte value in bytes)
            crc = tables[(byte)(crc ^ value)] ^ crc >> 8;
        return crc;
    }

    /// <summary>Creates the eight tables of the slicing-by-8 algorithm.</summary>
    private static uint[] CreateTables()
    {
        uint[] tables = new uint[8 * 256];
        for (uint i = 0; i < tables.Length; i++)
        {
            uint crc = i < 256 ? i : tables[i - 256];
            for (int bit = 0; bit < 8; bit++)
                crc = crc >> 1 ^ (crc & 1) * 0xEDB88320;
            tables[i] = crc;
        }
        return tables;
    }
}
