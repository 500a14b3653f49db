using System.Text;
using System.Text.Json;
using Quorate.Http.Data;

namespace Quorate.Cli.Data;

/// <summary>What these commands print.</summary>
internal static class Shown
{
    public static void Line(Action<Utf8JsonWriter> content) => Line(EntryJson.Line(content));

    /// <summary>A text without its quotes, anything else as it is kept. What goes to a file or to another program is whole.</summary>
    public static void Value(byte[] value)
    {
        byte[] plain = JsonText.TextIn(value) is { } text ? Encoding.UTF8.GetBytes(text) : value;
        if (Console.IsOutputRedirected) Line(plain);
        else Console.WriteLine(Tame(Encoding.UTF8.GetString(plain), "\n\t"));
    }

    /// <summary>An entry on one line.</summary>
    public static string Entry(Entry<string, byte[]> entry) =>
        $"{Tame(entry.Key)}\t{Tame(JsonText.TextIn(entry.Value) ?? Encoding.UTF8.GetString(entry.Value))}";

    /// <summary>Nothing that somebody stored commands the terminal, or looks like another line.</summary>
    public static string Tame(string text, string kept = "") =>
        string.Concat(text.Select(c => char.IsControl(c) && !kept.Contains(c, StringComparison.Ordinal) ? '·' : c));

    private static void Line(byte[] bytes)
    {
        using var output = Console.OpenStandardOutput();
        output.Write([.. bytes, (byte)'\n']);
    }
}
