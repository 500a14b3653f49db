using System.Globalization;
using System.Text;

namespace Quorate.Cli.ZooCfg;

/// <summary>Parses the format of <c>java.util.Properties</c>.</summary>
internal static class JavaProperties
{
    private static readonly char[] s_blanks = [' ', '\t', '\f'];
    private static readonly char[] s_trimmed = [.. Enumerable.Range(0, ' ' + 1).Select(static c => (char)c)];

    /// <summary>Returns all entries in order, including duplicates. Keys and values are trimmed, as ZooKeeper trims them.</summary>
    /// <param name="sourceOf">Describes a line number for messages.</param>
    public static IEnumerable<ZooEntry> Parse(string text, Func<int, ZooSource> sourceOf)
    {
        string[] lines = text.Split(["\r\n", "\r", "\n"], StringSplitOptions.None);
        var logical = new StringBuilder();
        int first = 0;
        for (int i = 0; i < lines.Length; i++)
        {
            string line = lines[i].TrimStart(s_blanks);
            if (logical.Length == 0)
            {
                if (line is "" or ['#' or '!', ..])
                    continue;
                first = i + 1;
            }
            bool continues = (line.Length - line.TrimEnd('\\').Length) % 2 == 1;
            logical.Append(continues ? line[..^1] : line);
            if (logical.Length == 0 || (continues && i + 1 < lines.Length))
                continue;
            yield return Split(logical.ToString(), sourceOf(first));
            logical.Clear();
        }
    }

    private static ZooEntry Split(string line, ZooSource source)
    {
        int end = 0;
        while (end < line.Length && line[end] is not ('=' or ':' or ' ' or '\t' or '\f'))
            end += line[end] == '\\' ? 2 : 1;
        string rest = line[end..].TrimStart(s_blanks);
        if (rest is ['=' or ':', ..])
            rest = rest[1..];
        string? key = Unescape(line[..end]);
        string? value = Unescape(rest);
        var entry = new ZooEntry(key ?? line[..end], value ?? "", source) { RawValue = rest };
        if (key is null || value is null)
            entry.Refuse(@"\u must be followed by four hexadecimal digits; write a backslash as \\");
        return entry;
    }

    private static string? Unescape(string text)
    {
        var plain = new StringBuilder(text.Length);
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] != '\\')
                plain.Append(text[i]);
            else if (text[++i] != 'u')
                plain.Append(
                    text[i] switch
                    {
                        't' => '\t',
                        'n' => '\n',
                        'r' => '\r',
                        'f' => '\f',
                        var c => c,
                    }
                );
            else
            {
                if (
                    i + 4 >= text.Length
                    || !ushort.TryParse(text.AsSpan(i + 1, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code)
                )
                    return null;
                plain.Append((char)code);
                i += 4;
            }
        }
        return plain.ToString().Trim(s_trimmed);
    }
}
