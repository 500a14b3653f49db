using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace Quorate.Http.Data;

/// <summary>
/// Values as programs that are not .NET give and get them. The client for .NET keeps them as JSON unless told otherwise, so they are JSON
/// here, too; what is none is told as bytes.
/// </summary>
internal static class JsonText
{
    /// <summary>Names and texts as they are: what comes out is JSON alone, and never a part of a page.</summary>
    public static readonly JsonWriterOptions Writing = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true,
    };

    /// <summary>The deepest nesting that System.Text.Json reads by default, and therefore the .NET client.</summary>
    public const int MaxDepth = 64;

    public static bool IsJson(ReadOnlySpan<byte> text, int maxDepth = MaxDepth)
    {
        if (!Utf8.IsValid(text)) return false;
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

    /// <summary>What somebody typed: JSON as it is, anything else as a text.</summary>
    public static byte[] Of(string typed)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(typed);
        return IsJson(bytes) ? bytes : OfText(typed);
    }

    /// <summary>A text without its quotes; null for any other value.</summary>
    public static string? TextIn(ReadOnlySpan<byte> value)
    {
        if (!IsJson(value)) return null;
        var reader = new Utf8JsonReader(value);
        reader.Read();
        if (reader.TokenType != JsonTokenType.String) return null;
        try
        {
            return reader.GetString();
        }
        catch (InvalidOperationException)
        {
            return null; // half a character, which no text has
        }
    }

    /// <summary>On one line: outside of texts, which have none, JSON may break lines anywhere.</summary>
    public static byte[] OneLine(byte[] json)
    {
        if (json.AsSpan().IndexOfAny((byte)'\r', (byte)'\n') < 0) return json;
        return [.. json.Select(b => b is (byte)'\r' or (byte)'\n' ? (byte)' ' : b)];
    }

    /// <summary>The members "value", or "bytes" for what is no JSON.</summary>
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

    private static byte[] OfText(string text)
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes, Writing)) writer.WriteStringValue(text);
        return bytes.ToArray();
    }
}
