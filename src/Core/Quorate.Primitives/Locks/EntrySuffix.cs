using Quorate.Wire;

namespace Quorate.Primitives.Locks;

/// <summary>Reads and writes what may follow a <see cref="WaiterEntry"/> in its row: Byte flags, and then the user of its lease.</summary>
internal static class EntrySuffix
{
    public static ReadOnlySpan<byte> UserOf(ReadOnlySpan<byte> value) => value[Math.Min(value.Length, EntryBytesOf(value) + 1)..];

    public static byte[] WithUser(ReadOnlySpan<byte> value, ReadOnlySpan<byte> user) =>
        user.IsEmpty ? value.ToArray() : [.. value[..EntryBytesOf(value)], (byte)WaiterEntry.FlagsOf(value), .. user];

    public static byte[] WithFlags(ReadOnlySpan<byte> value, EntryFlags flags) =>
        [.. value[..EntryBytesOf(value)], (byte)flags, .. UserOf(value)];

    private static int EntryBytesOf(ReadOnlySpan<byte> value)
    {
        var r = new ByteReader(value);
        WaiterEntry.Read(ref r);
        return r.Position;
    }
}
