using System.Globalization;
using System.Text;
using System.Text.Json;
using Quorate.Client;

namespace Quorate;

/// <summary>
/// Reads a JSON settings file, such as {"id": 1, "data": "d1", "members": {"1": "HOST:PORT"}, "jute": {"maxbuffer": 4096}}, or an
/// appsettings.json with a Quorate section. Nested names are joined with dots. Comments, trailing commas, UTF-16 and UTF-32 are accepted.
/// </summary>
internal sealed class JsonSettings
{
    private const string Section = "Quorate.";
    private const string ExampleHint = """expected a file such as {"id": 1, "data": "d1"}""";
    private readonly byte[] _utf8;
    private readonly string _file;
    private readonly List<GivenSetting> _given = [];
    private bool _hasSection;
    private int _line = 1;
    private int _counted;

    private JsonSettings(byte[] utf8, string file)
    {
        _utf8 = utf8;
        _file = file;
    }

    /// <summary>Returns the settings, and the values beside the section Quorate if the file has one.</summary>
    /// <exception cref="QuorateConfigurationException">The file is not a JSON object. The message has line and column.</exception>
    public static (IReadOnlyList<GivenSetting> Inside, IReadOnlyList<GivenSetting> Outside) Read(byte[] bytes, string file)
    {
        var settings = new JsonSettings(Utf8(bytes), file);
        try
        {
            settings.ReadAll();
        }
        catch (Exception no) when (no is JsonException or InvalidOperationException)
        {
            string place = no is JsonException { LineNumber: { } line, BytePositionInLine: { } column }
                ? string.Create(CultureInfo.InvariantCulture, $"line {line + 1}, column {column + 1}")
                : "it contains invalid UTF-8";
            throw new QuorateConfigurationException($"{file} is not valid JSON ({place}); {ExampleHint}", no);
        }
        if (!settings._hasSection)
            return (settings._given, []);
        var inSection = settings._given.ToLookup(static g => g.Name.StartsWith(Section, StringComparison.OrdinalIgnoreCase));
        return ([.. inSection[true].Select(static g => g with { Name = g.Name[Section.Length..] })], [.. inSection[false]]);
    }

    private void ReadAll()
    {
        if (_utf8.AsSpan().Trim(" \t\r\n"u8).IsEmpty)
            throw new QuorateConfigurationException($"{_file} is empty; {ExampleHint}");
        var reader = new Utf8JsonReader(
            _utf8,
            new JsonReaderOptions { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true }
        );
        reader.Read();
        if (reader.TokenType != JsonTokenType.StartObject)
            throw new QuorateConfigurationException($"{_file} must be one JSON object; {ExampleHint}");
        if (!new ExpansionBudget().TryReserve("", _utf8))
            throw new QuorateConfigurationException($"{_file} cannot be read: {ExpansionBudget.Refusal}");
        ReadObject(ref reader, "");
    }

    private void ReadObject(ref Utf8JsonReader reader, string prefix)
    {
        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
        {
            string key = prefix + reader.GetString();
            int line = LineAt((int)reader.TokenStartIndex);
            reader.Read();
            if (reader.TokenType == JsonTokenType.StartObject)
            {
                _hasSection |= prefix.Length == 0 && (key + ".").Equals(Section, StringComparison.OrdinalIgnoreCase);
                int before = _given.Count;
                ReadObject(ref reader, key + ".");
                // An empty object still declares a group.
                if (_given.Count == before && key.Contains("groups.", StringComparison.OrdinalIgnoreCase))
                    _given.Add(new GivenSetting(key, "", SourceAt(line)));
            }
            else if (reader.TokenType != JsonTokenType.Null)
                _given.Add(new GivenSetting(key, ReadValue(ref reader), SourceAt(line)));
        }
    }

    private int LineAt(int offset)
    {
        _line += _utf8.AsSpan(_counted..offset).Count((byte)'\n');
        _counted = offset;
        return _line;
    }

    private string SourceAt(int line) => string.Create(CultureInfo.InvariantCulture, $"{_file} line {line}");

    /// <summary>Joins an array of scalars with commas. Any other array stays JSON, which no setting accepts.</summary>
    private string ReadValue(ref Utf8JsonReader reader)
    {
        if (reader.TokenType == JsonTokenType.String)
            return reader.GetString()!;
        if (reader.TokenType != JsonTokenType.StartArray)
            return Encoding.UTF8.GetString(reader.ValueSpan);
        int start = (int)reader.TokenStartIndex;
        var parts = new List<string>();
        bool isPlain = true;
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            isPlain &= reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.StartArray);
            if (isPlain)
                parts.Add(ReadValue(ref reader));
            else
                reader.Skip();
        }
        return isPlain ? string.Join(',', parts) : Encoding.UTF8.GetString(_utf8.AsSpan(start, (int)reader.BytesConsumed - start));
    }

    /// <summary>Converts to UTF-8. PowerShell and old editors write UTF-16 or a byte order mark.</summary>
    private static byte[] Utf8(byte[] bytes)
    {
        Encoding? other = bytes switch
        {
            [0xEF, 0xBB, 0xBF, ..] => Encoding.UTF8,
            [0xFF, 0xFE, 0, 0, ..] => Encoding.UTF32,
            [0xFF, 0xFE, ..] or [_, 0, _, 0, ..] => Encoding.Unicode,
            [0xFE, 0xFF, ..] or [0, _, 0, _, ..] => Encoding.BigEndianUnicode,
            _ => null,
        };
        return other is null ? bytes : Encoding.UTF8.GetBytes(other.GetString(bytes).TrimStart('\uFEFF'));
    }
}
