using System.Text.Json;

namespace Quorate.Client;

/// <summary>
/// Limits the memory of the settings that JSON values expand to. Each setting repeats the names of all its sections, so that memory is a
/// product of two sizes (settings-map.md §3).
/// </summary>
internal sealed class ExpansionBudget
{
    /// <summary>Explains why a value does not fit.</summary>
    public const string Refusal =
        "the settings would need more than 32 MiB beyond 16 times the size of their JSON, because each item of an array or object becomes "
        + "a setting with the full name of its section. Use shorter names, or store a long list as one string";

    private const long SharedBytes = 32 * 1024 * 1024;
    private const int BytesPerInputByte = 16;

    /// <summary>The memory of a setting without the characters of its name.</summary>
    private const int SettingBytes = 128;

    /// <summary>The typical number of digits in the index of a long array.</summary>
    private const int IndexChars = 6;

    private static readonly JsonReaderOptions s_lenient = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };
    private long _left = SharedBytes;

    /// <summary>Reserves the memory for the settings of a value. Returns false, and reserves nothing, if they do not fit.</summary>
    /// <param name="section">The name of the value.</param>
    /// <param name="json">The value in UTF-8.</param>
    /// <exception cref="JsonException">The value is not JSON.</exception>
    public bool TryReserve(string section, ReadOnlySpan<byte> json)
    {
        long excess = Measure(section, json) - SettingBytes - (BytesPerInputByte * ((long)section.Length + json.Length));
        if (excess > _left)
            return false;
        _left -= Math.Max(0, excess);
        return true;
    }

    private static long Measure(string section, ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, s_lenient);
        var sections = new Stack<long>();
        long bytes = 0;
        var (name, colons) = (section.Length, section.AsSpan().Count(':'));
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.PropertyName)
            {
                (name, colons) = (reader.ValueSpan.Length, reader.ValueSpan.Count((byte)':'));
                continue;
            }
            long path = sections.TryPeek(out long parent) ? parent + 1 + name : name;
            if (reader.TokenType is JsonTokenType.EndObject or JsonTokenType.EndArray)
                sections.Pop();
            else
                bytes += SettingBytes + (sizeof(char) * path) + (colons * path); // a colon begins a section, whose name is half as long
            if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
                sections.Push(path);
            (name, colons) = (IndexChars, 0);
        }
        return bytes;
    }
}
