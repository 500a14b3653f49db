using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace Quorate.Http.Data;

/// <summary>
/// Converts values for HTTP and the command line. They are JSON, the .NET client's default format; other values are returned as bytes.
/// </summary>
internal static class JsonText
{
    /// <summary>Uses minimal escaping, which is safe because the output is never embedded in HTML.</summary>
    public static readonly JsonWriterOptions WriterOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        SkipValidation = true,
    };

    /// <summary>The deepest nesting that System.Text.Json reads by default, and therefore the .NET client.</summary>
    public const int MaxDepth = 64;

    public static bool IsJson(ReadOnlySpan<byte> text, int maxDepth = MaxDepth)
    {
        if (!Utf8.IsValid(text))
            return false;
        try
        {
            var reader = new Utf8JsonReader(text, new JsonReaderOptions { MaxDepth = maxDepth });
            while (reader.Read()) { }
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Encodes user input: valid JSON as is, anything else as a JSON string.</summary>
    public static byte[] Of(string typed)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(typed);
        return IsJson(bytes) ? bytes : EncodeString(typed);
    }

    /// <summary>Returns the content of a JSON string, or null for any other value.</summary>
    public static string? TextIn(ReadOnlySpan<byte> value)
    {
        if (!IsJson(value))
            return null;
        var reader = new Utf8JsonReader(value);
        reader.Read();
        if (reader.TokenType != JsonTokenType.String)
            return null;
        try
        {
            return reader.GetString();
        }
        catch (InvalidOperationException)
        {
            return null; // an unpaired surrogate
        }
    }

    /// <summary>Replaces line breaks with spaces. This is safe because JSON strings cannot contain raw line breaks.</summary>
    public static byte[] OneLine(byte[] json)
    {
        if (json.AsSpan().IndexOfAny((byte)'\r', (byte)'\n') < 0)
            return json;
        return [.. json.Select(b => b is (byte)'\r' or (byte)'\n' ? (byte)' ' : b)];
    }

    /// <summary>Writes the property "value", or "bytes" if the value is not JSON.</summary>
    public static void WriteValue(Utf8JsonWriter writer, byte[] value)
    {
        if (!IsJson(value))
        {
            writer.WriteBase64String("bytes", value);
            return;
        }
        writer.WritePropertyName("value");
        writer.WriteRawValue(OneLine(value), skipInputValidation: true);
    }

    private static byte[] EncodeString(string text)
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes, WriterOptions))
            writer.WriteStringValue(text);
        return bytes.ToArray();
    }
}
