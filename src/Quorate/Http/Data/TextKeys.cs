using System.Globalization;
using System.Text.Json;
using Quorate.Client;
using Quorate.Wire;

namespace Quorate.Http.Data;

/// <summary>Converts keys to and from text, for the command line and HTTP. A tuple is written as a JSON array.</summary>
internal sealed class TextKeys(KeyFamily family) : KeyFormat<string>(family)
{
    public const string Types = "string, integer, guid, date, time, bytes (in hexadecimal), or a tuple such as string,integer";

    private readonly KeyPart[] _parts = [.. family.Parts];
    private readonly KeyFormat[] _formats = [.. family.Parts.Select(KeyFormats.Of)];

    public static KeyFormat<string> Of(KeyFamily family) => family == KeyFamily.String ? KeyFormats.Of<string>() : new TextKeys(family);

    /// <summary>Gets the format that a key type names. The names of .NET's types are accepted too.</summary>
    /// <exception cref="FormatException">There is no such type.</exception>
    public static KeyFormat<string> Of(string type)
    {
        string[] names = type.Trim().Trim('(', ')').ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries);
        if (names is ["bytes"])
            return new HexKeys();
        KeyPart[] parts =
        [
            .. names.Select(static name =>
                name switch
                {
                    "string" => KeyPart.String,
                    "integer" or "int" or "long" or "uint" or "ulong" or "short" or "ushort" or "byte" or "sbyte" or "enum" =>
                        KeyPart.Integer,
                    "guid" => KeyPart.Guid,
                    "date" or "dateonly" => KeyPart.Date,
                    "time" or "datetime" or "datetimeoffset" => KeyPart.Time,
                    _ => default,
                }
            ),
        ];
        return parts.Length <= KeyFamily.MaxParts && !parts.Contains(default)
            ? Of(KeyFamily.Of(parts))
            : throw new FormatException($"'{type}' is not a key type. Use {Types}");
    }

    /// <summary>Determines whether a string can be read as a key of a family.</summary>
    public static bool IsKey(KeyFamily family, string text)
    {
        try
        {
            Of(family).BytesOf(text);
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }

    public override void Write(string key, ByteWriter into)
    {
        string[] texts = _parts.Length == 1 ? [key] : ElementsOf(key);
        for (int i = 0; i < _parts.Length; i++)
            _formats[i].WriteBoxed(Parse(_parts[i], texts[i]), into, isLast: i == _parts.Length - 1);
    }

    public override string Read(ReadOnlySpan<byte> key)
    {
        string[] texts = new string[_parts.Length];
        for (int i = 0; i < texts.Length; i++)
            texts[i] = Format(_formats[i].ReadBoxed(ref key, isLast: i == texts.Length - 1));
        if (texts is [var only])
            return only;
        var elements = texts.Select(
            (text, i) => _parts[i] == KeyPart.Integer ? text : $"\"{JsonEncodedText.Encode(text, JsonText.WriterOptions.Encoder)}\""
        );
        return $"[{string.Join(',', elements)}]";
    }

    public override string ReadFirst(ReadOnlySpan<byte> keys, out int length) =>
        throw new NotSupportedException("Only maps support text keys.");

    private static string Format(object element) =>
        element switch
        {
            DateOnly date => date.ToString("O", CultureInfo.InvariantCulture),
            DateTimeOffset time => time.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", CultureInfo.InvariantCulture),
            _ => Convert.ToString(element, CultureInfo.InvariantCulture)!,
        };

    private object Parse(KeyPart part, string text)
    {
        var plain = CultureInfo.InvariantCulture;
        return part switch
        {
            KeyPart.String => text,
            KeyPart.Integer when Int128.TryParse(text, plain, out var number) && number >= long.MinValue && number <= ulong.MaxValue =>
                number,
            KeyPart.Guid when Guid.TryParse(text, out var guid) => guid,
            KeyPart.Date when DateOnly.TryParseExact(text.Trim(), "O", plain, default, out var date) => date,
            KeyPart.Time
                when text.Trim() is [_, _, _, _, '-', ..]
                    && DateTimeOffset.TryParse(text, plain, DateTimeStyles.AssumeUniversal, out var time) => time,
            _ => throw InvalidKey(text),
        };
    }

    private string[] ElementsOf(string key)
    {
        try
        {
            using var read = JsonDocument.Parse(key);
            string[] elements =
            [
                .. read
                    .RootElement.EnumerateArray()
                    .Select(element =>
                        element.ValueKind is JsonValueKind.String or JsonValueKind.Number ? $"{element}" : throw InvalidKey(key)
                    ),
            ];
            return elements.Length == _parts.Length ? elements : throw InvalidKey(key);
        }
        catch (Exception wrong) when (wrong is JsonException or InvalidOperationException)
        {
            throw InvalidKey(key);
        }
    }

    private FormatException InvalidKey(string text)
    {
        string[] examples =
        [
            .. _parts.Select(static part =>
                part switch
                {
                    KeyPart.String => "\"a\"",
                    KeyPart.Integer => "42",
                    KeyPart.Guid => "\"0f8fad5b-d9cb-469f-a165-70867728950e\"",
                    KeyPart.Date => "\"2026-12-31\"",
                    _ => "\"2026-12-31T23:59:59Z\"",
                }
            ),
        ];
        string example = examples is [var only] ? only.Trim('"') : $"[{string.Join(',', examples)}]";
        return new($"'{text}' is not a valid key: the keys of this map are of type {Family}, such as {example}");
    }

    /// <summary>Represents any key in hexadecimal. It reports no key family, so its writes are never refused.</summary>
    private sealed class HexKeys() : KeyFormat<string>(default(KeyFamily))
    {
        public override void Write(string key, ByteWriter into) =>
            into.Bytes(Convert.FromHexString(key.StartsWith("0x", StringComparison.Ordinal) ? key[2..] : key));

        public override string Read(ReadOnlySpan<byte> key) => Convert.ToHexString(key);

        public override string ReadFirst(ReadOnlySpan<byte> keys, out int length) => Read(keys[..(length = keys.Length)]);
    }
}
