using System.Text.Unicode;

namespace Quorate.Wire;

/// <summary>Places the rows of keyed primitives in a group that is partitioned by key (keys.md §1). All clients must agree on it.</summary>
internal static class KeySlots
{
    public static bool IsKeyed(PrimitiveKind kind) =>
        kind is PrimitiveKind.Map or PrimitiveKind.Set or PrimitiveKind.Multimap or PrimitiveKind.CounterMap;

    /// <summary>Gets the slot of an encoded key. If the key starts with a tag in braces, only the tag is hashed.</summary>
    public static int Of(ReadOnlySpan<byte> key)
    {
        int end = key is [(byte)'{', ..] ? key.IndexOf((byte)'}') : 0;
        return GroupRow.SlotOfBytes(end > 1 && IsTag(key[1..end]) ? key[1..end] : key);
    }

    /// <summary>Excludes JSON objects, and almost all binary keys that happen to start with a brace.</summary>
    private static bool IsTag(ReadOnlySpan<byte> text) =>
        !text.Contains((byte)'"') && !text.ContainsAnyInRange((byte)0, (byte)0x1F) && Utf8.IsValid(text);
}
