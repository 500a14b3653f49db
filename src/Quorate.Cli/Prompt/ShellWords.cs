using System.Text;

namespace Quorate.Cli.Prompt;

/// <summary>Splits a line into arguments as a POSIX shell does, honoring quotes and backslashes.</summary>
internal static class ShellWords
{
    /// <summary>Returns the arguments, or null if a quote is unterminated. A line that starts with # is a comment.</summary>
    public static string[]? Split(string line)
    {
        var words = new List<string>();
        if (line.TrimStart().StartsWith('#'))
            return [];
        var word = new StringBuilder();
        char quote = '\0';
        bool begun = false;
        for (int i = 0; i < line.Length; i++)
        {
            char c = line[i];
            bool escapes = c == '\\' && quote != '\'' && i + 1 < line.Length && (quote == '\0' || line[i + 1] is '"' or '\\');
            if (escapes)
                word.Append(line[++i]);
            else if (quote != '\0' && c == quote)
                quote = '\0';
            else if (quote == '\0' && c is ('"' or '\''))
                quote = c;
            else if (quote == '\0' && char.IsWhiteSpace(c))
            {
                if (begun)
                    words.Add(word.ToString());
                word.Clear();
                begun = false;
                continue;
            }
            else
                word.Append(c);
            begun = true;
        }
        if (begun)
            words.Add(word.ToString());
        return quote == '\0' ? [.. words] : null;
    }

    /// <summary>Rewrites the aliases <c>lock acquire</c>, <c>watch map</c> and <c>help</c> to the actual commands.</summary>
    public static string[] AsCommand(string[] words) =>
        words switch
        {
            ["lock", "acquire", not "--", ..] => ["lock", .. words[2..]],
            ["watch", "map", ..] => ["map", "watch", .. words[2..]],
            ["help", ..] => [.. words[1..], "--help"],
            _ => words,
        };
}
