using System.Text.Json;

namespace Quorate.Client;

/// <summary>Compares two encodings of a value, apart from the members that differ each time, such as those computed from a clock.</summary>
/// <param name="isOrdered">Whether the order of an array counts. Hash sets are written in any order.</param>
internal sealed class JsonDifference(bool isOrdered)
{
    private static readonly JsonDocumentOptions s_anyDepth = new() { MaxDepth = int.MaxValue };

    /// <summary>
    /// Returns the path of the first member in which <paramref name="actual"/> differs from <paramref name="expected"/>, or null. Members
    /// that differ in <paramref name="again"/>, a second encoding of the expected value, are ignored.
    /// </summary>
    public string? Find(byte[] expected, byte[] again, byte[] actual)
    {
        using JsonDocument first = JsonDocument.Parse(expected, s_anyDepth),
            second = JsonDocument.Parse(again, s_anyDepth),
            other = JsonDocument.Parse(actual, s_anyDepth);
        return Find(first.RootElement, second.RootElement, other.RootElement, "$");
    }

    private string? Find(JsonElement expected, JsonElement again, JsonElement actual, string path)
    {
        if (expected.ValueKind != again.ValueKind)
            return null;
        if (expected.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
            return TextOf(expected) == TextOf(again) && TextOf(expected) != TextOf(actual) ? path : null;
        if (expected.ValueKind != actual.ValueKind)
            return path;
        return expected.ValueKind == JsonValueKind.Object
            ? FindInObject(expected, again, actual, path)
            : FindInArray([.. expected.EnumerateArray()], [.. again.EnumerateArray()], [.. actual.EnumerateArray()], path);
    }

    private string? FindInObject(JsonElement expected, JsonElement again, JsonElement actual, string path)
    {
        Dictionary<string, JsonElement> first = MembersOf(expected);
        Dictionary<string, JsonElement> second = MembersOf(again);
        Dictionary<string, JsonElement> other = MembersOf(actual);
        return first
            .Keys.Union(other.Keys)
            .Select(name =>
                Find(first.GetValueOrDefault(name), second.GetValueOrDefault(name), other.GetValueOrDefault(name), $"{path}.{name}")
            )
            .FirstOrDefault(static found => found is not null);
    }

    private string? FindInArray(JsonElement[] expected, JsonElement[] again, JsonElement[] actual, string path)
    {
        if (expected.Length != again.Length)
            return null;
        if (expected.Length != actual.Length)
            return path;
        if (!isOrdered && Sorted(expected).SequenceEqual(Sorted(actual)))
            return null;
        return expected
            .Select((item, i) => Find(item, again[i], actual[i], $"{path}[{i}]"))
            .FirstOrDefault(static found => found is not null);
    }

    private static Dictionary<string, JsonElement> MembersOf(JsonElement value)
    {
        var members = new Dictionary<string, JsonElement>();
        foreach (var member in value.EnumerateObject())
            members[member.Name] = member.Value;
        return members;
    }

    private static IEnumerable<string> Sorted(JsonElement[] items) => items.Select(TextOf).Order(StringComparer.Ordinal);

    private static string TextOf(JsonElement value) => value.ValueKind == JsonValueKind.Undefined ? "" : value.GetRawText();
}
