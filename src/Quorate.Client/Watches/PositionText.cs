using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>
/// Converts a <see cref="WatchPosition"/> to a string and back. Users store these strings, so every later release must read this format.
/// <code>
/// string: "w1"; base64url of: UInt64 cluster; UInt32 subject; cursors; UInt32 CRC-32C of the bytes before it
/// cursor: 7-bit encoded numbers: upper and lower half of Version, Received, Through - Version + 1, Listed - Version or 0;
/// then UInt32 Checksum; UInt32 Branch
/// </code>
/// </summary>
internal static class PositionText
{
    private const string Prefix = "w1";

    public static string Format(WatchPosition position)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(position.Cluster);
        writer.Write(position.Subject);
        foreach (var cursor in position.Cursors)
        {
            writer.Write7BitEncodedInt((int)(cursor.Version >> 32));
            writer.Write7BitEncodedInt((int)cursor.Version);
            writer.Write7BitEncodedInt(cursor.Received);
            writer.Write7BitEncodedInt64(cursor.Through - cursor.Version + 1);
            writer.Write7BitEncodedInt64(Math.Max(cursor.Listed - cursor.Version, 0));
            writer.Write(cursor.Checksum);
            writer.Write(cursor.Branch);
        }
        writer.Write(Crc32C.Of(bytes.ToArray()));
        return Prefix + Convert.ToBase64String(bytes.ToArray()).TrimEnd('=').Replace('+', '-').Replace('/', '_');
    }

    /// <returns>The position, or <see langword="null"/> if the string is not one.</returns>
    public static WatchPosition? Parse(string text)
    {
        text = text.Trim().TrimStart('\uFEFF'); // it may have been read from a file
        if (!text.StartsWith(Prefix, StringComparison.Ordinal))
            return null;
        string base64 = text[Prefix.Length..].Replace('-', '+').Replace('_', '/');
        byte[] bytes = new byte[base64.Length];
        if (!Convert.TryFromBase64String(base64.PadRight((base64.Length + 3) / 4 * 4, '='), bytes, out int length))
            return null;
        length -= sizeof(uint);
        if (length < 0 || Crc32C.Of(bytes.AsSpan(0, length)) != new ByteReader(bytes.AsSpan(length)).UInt32())
            return null;
        try
        {
            using var reader = new BinaryReader(new MemoryStream(bytes, 0, length));
            return Read(reader);
        }
        catch (Exception malformed) when (malformed is EndOfStreamException or FormatException)
        {
            return null;
        }
    }

    private static WatchPosition Read(BinaryReader reader)
    {
        ulong cluster = reader.ReadUInt64();
        uint subject = reader.ReadUInt32();
        var cursors = new List<FollowCursor>();
        while (reader.BaseStream.Position < reader.BaseStream.Length)
        {
            long version = (long)reader.Read7BitEncodedInt() << 32 | (uint)reader.Read7BitEncodedInt();
            int received = reader.Read7BitEncodedInt();
            long through = reader.Read7BitEncodedInt64() + version - 1;
            long listed = reader.Read7BitEncodedInt64() is not 0 and var later ? version + later : 0;
            cursors.Add(new FollowCursor(version, received, reader.ReadUInt32(), through, listed, reader.ReadUInt32()));
        }
        return new WatchPosition(cluster, subject, [.. cursors]);
    }
}
