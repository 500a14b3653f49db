using System.Globalization;
using System.Text.Json;

namespace Quorate.Jobs;

/// <summary>Summarizes the JSON values at one path, regardless of their order and notation.</summary>
/// <remarks>Null and default values add nothing, because the serializer may omit them.</remarks>
internal sealed class ValueDigest
{
    private long _sum;
    private bool _hasStrings;

    public bool HasNumbers { get; private set; }

    /// <summary>Determines whether the values differ. Numbers cannot be compared with strings, such as the names of an enum.</summary>
    public static bool Differ(ValueDigest? one, ValueDigest? other) =>
        (one?._sum ?? 0) != (other?._sum ?? 0)
        && !(one is { HasNumbers: true } && other is { _hasStrings: true })
        && !(one is { _hasStrings: true } && other is { HasNumbers: true });

    /// <summary>Counts an object, or an item of a collection.</summary>
    public void AddItem() => _sum++;

    /// <param name="json">The value.</param>
    /// <param name="isText">Whether a string is text, and not the notation of another type.</param>
    public void Add(JsonElement json, bool isText)
    {
        HasNumbers |= json.ValueKind == JsonValueKind.Number;
        _hasStrings |= json.ValueKind == JsonValueKind.String;
        _sum += json.ValueKind switch
        {
            JsonValueKind.True => 1,
            JsonValueKind.Number => json.TryGetDecimal(out decimal number) ? HashOf(number) : 1,
            JsonValueKind.String => isText ? HashOf(json.GetString()) : HashOfNotation(json),
            _ => 0,
        };
    }

    private static long HashOfNotation(JsonElement json) =>
        json.TryGetDateTimeOffset(out var time) ? HashOf(time.Ticks == 0 ? 0 : time.UtcTicks)
        : json.TryGetGuid(out var id) ? HashOf(id)
        : TimeSpan.TryParse(json.GetString(), CultureInfo.InvariantCulture, out var span) ? HashOf(span)
        : 1;

    private static long HashOf<T>(T value) => EqualityComparer<T>.Default.Equals(value, default) ? 0 : 1L + (uint)HashCode.Combine(value);
}
