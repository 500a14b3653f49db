using System.Globalization;
using System.Text.Json;

namespace Quorate.Http.Data;

/// <summary>
/// Writes map entries as JSON: {"key":"a","version":"12","value":5}. Versions are strings, because JSON parsers may round large numbers.
/// </summary>
internal static class EntryJson
{
    public static string VersionOf(long version) => version.ToString(CultureInfo.InvariantCulture);

    /// <summary>Writes one object on one line, without a line terminator.</summary>
    public static byte[] Line(Action<Utf8JsonWriter> content)
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes, JsonText.WriterOptions))
        {
            writer.WriteStartObject();
            content(writer);
            writer.WriteEndObject();
        }
        return bytes.ToArray();
    }

    public static void Write(Utf8JsonWriter writer, Entry<string, byte[]> entry)
    {
        writer.WriteString("key", entry.Key);
        writer.WriteString("version", VersionOf(entry.Version));
        JsonText.WriteValue(writer, entry.Value);
    }

    /// <summary>Gets the name of an event that is not a change.</summary>
    public static string NameOf(WatchEventKind kind) => kind.ToString().ToLowerInvariant();

    public static string NameOf(WatchGapReason reason) => JsonNamingPolicy.CamelCase.ConvertName(reason.ToString());

    /// <summary>Writes the reason of a gap, and nothing for other events.</summary>
    public static void Write(Utf8JsonWriter writer, WatchGapReason reason)
    {
        if (reason != WatchGapReason.None)
            writer.WriteString("reason", NameOf(reason));
    }

    /// <summary>A removed entry has neither version nor value.</summary>
    public static void Write(Utf8JsonWriter writer, MapChange<string, byte[]> change)
    {
        if (change.Entry is { } entry)
            Write(writer, entry);
        else
            writer.WriteString("key", change.Key);
        if (change.Entry is null)
            writer.WriteBoolean("removed", true);
    }
}
