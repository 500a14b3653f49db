using System.Text;
using System.Text.Json;
using Quorate.Commands;
using Quorate.Http.Data;
using Quorate.Http.Responses;

namespace Quorate.Cli.Data;

/// <summary>Formats the output of the data commands.</summary>
internal static class DataOutput
{
    public static void WriteLine(Action<Utf8JsonWriter> content) => WriteLine(JsonLine.Of(content));

    public static void WriteLine(ResponseJson response) => WriteLine(JsonLine.Of(response));

    /// <summary>Writes the properties of a change. A removed entry has neither version nor value.</summary>
    public static void WriteChange(Utf8JsonWriter json, MapChange<string, byte[]> change)
    {
        json.WriteString("key", change.Key);
        if (change.Entry is not { } entry)
        {
            json.WriteBoolean("removed", true);
            return;
        }
        json.WriteString("version", JsonLine.VersionOf(entry.Version));
        JsonText.WriteValue(json, entry.Value);
    }

    /// <summary>Prints a string without quotes, and any other value as stored. Redirected output is not sanitized.</summary>
    public static void WriteValue(byte[] value)
    {
        byte[] plain = JsonText.TextIn(value) is { } text ? Encoding.UTF8.GetBytes(text) : value;
        if (Console.IsOutputRedirected)
            WriteLine(plain);
        else
            Console.WriteLine(Sanitize(Encoding.UTF8.GetString(plain), "\n\t"));
    }

    public static string FormatEntry(Entry<string, byte[]> entry) => $"{Sanitize(entry.Key)}\t{FormatValue(entry.Value)}";

    /// <summary>Formats a value as one column of a line.</summary>
    public static string FormatValue(byte[] value) => Sanitize(JsonText.TextIn(value) ?? Encoding.UTF8.GetString(value));

    /// <summary>Replaces control characters, so that stored data cannot control the terminal or forge a line.</summary>
    public static string Sanitize(string text, string kept = "") =>
        string.Concat(text.Select(c => char.IsControl(c) && !kept.Contains(c, StringComparison.Ordinal) ? '·' : c));

    private static void WriteLine(byte[] bytes)
    {
        if (Console.IsOutputRedirected)
            StandardStreams.Output.Write([.. bytes, (byte)'\n']);
        else
            Console.WriteLine(Encoding.UTF8.GetString(bytes));
    }
}
