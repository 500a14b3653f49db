using System.Text;
using System.Text.RegularExpressions;

namespace Quorate.Cli.ZooCfg;

/// <summary>Splits a shell script into words and operators, removing quotes and expanding variables. It executes nothing.</summary>
/// <param name="valueOf">Returns the current value of a variable, or null if it is not set.</param>
internal sealed partial class ShellLexer(string text, Func<string, string?> valueOf)
{
    /// <summary>Stands for text that only running the script would produce.</summary>
    public const string Computed = "\uE000";

    /// <summary>Stands for a variable whose value is not known.</summary>
    public const string Unset = "\uE001";

    private const string Operators = "\n;&|()";
    private int _at;
    private int _counted;

    /// <summary>Gets the line on which the latest token begins.</summary>
    public int Line { get; private set; } = 1;

    public static bool IsKnown(string value) => !value.AsSpan().ContainsAny(Computed[0], Unset[0]);

    /// <summary>Returns the next token, or null at the end. Throws <see cref="FormatException"/> if the syntax is invalid.</summary>
    public (string Text, bool IsOperator)? Next()
    {
        _at += Space().Match(text, _at).Length;
        Line += text.AsSpan(_counted, _at - _counted).Count('\n');
        _counted = _at;
        if (_at == text.Length)
            return null;
        if (Operators.Contains(text[_at], StringComparison.Ordinal))
            return (text[_at++].ToString(), true);
        var word = new StringBuilder();
        bool isQuoted = false;
        while (_at < text.Length && (isQuoted || !(Operators + " \t").Contains(text[_at], StringComparison.Ordinal)))
        {
            char c = text[_at++];
            if (c == '"')
                isQuoted = !isQuoted;
            else
                word.Append(Piece(c, isQuoted));
            if (word.Length > ConfigText.MaxBytes)
                throw new FormatException("a value is larger than 1 MiB");
        }
        return isQuoted ? throw new FormatException("the closing \" is missing") : (word.ToString(), false);
    }

    private string Piece(char c, bool isQuoted)
    {
        switch (c)
        {
            case '\'' when !isQuoted:
                return Until('\'', '\'');
            case '`':
                Until('`', '`');
                return Computed;
            case '\\' when _at < text.Length:
                char escaped = text[_at++];
                return escaped == '\n' ? ""
                    : isQuoted && escaped is not ('$' or '`' or '"' or '\\') ? "\\" + escaped
                    : escaped.ToString();
            case '$' when _at < text.Length && text[_at] is '(' or '{':
                if (text[_at++] == '{')
                    return Expand(Until('{', '}'));
                Until('(', ')');
                return Computed;
            case '$' when Name().Match(text, _at) is { Success: true } name:
                _at += name.Length;
                return valueOf(name.Value) ?? Unset;
            case '$' when !isQuoted:
                return Computed;
            default:
                return c.ToString();
        }
    }

    /// <summary>Expands NAME, NAME:-DEFAULT and NAME:+ALTERNATIVE, with or without the colon.</summary>
    private string Expand(string expression)
    {
        if (Expansion().Match(expression) is not { Success: true } parts)
            return $"{Computed} {expression.Split('=', 2)[^1].Trim('"')}";
        string? value = valueOf(parts.Groups["name"].Value);
        if (!parts.Groups["sign"].Success)
            return value ?? Unset;
        bool isSet = value is not null && (value.Length > 0 || !parts.Groups["colon"].Success);
        string other = new ShellLexer($"\"{parts.Groups["other"].Value.Replace("\"", "", StringComparison.Ordinal)}\"", valueOf)
            .Next()!
            .Value.Text;
        return parts.Groups["sign"].Value == "-" ? (isSet ? value! : other) : (isSet ? other : "");
    }

    private string Until(char open, char close)
    {
        const int maxDepth = 16;
        for (int start = _at, depth = 1; _at < text.Length && depth <= maxDepth; _at++)
        {
            depth +=
                text[_at] == close ? -1
                : text[_at] == open ? 1
                : 0;
            if (depth == 0)
                return text[start.._at++];
        }
        throw new FormatException($"the closing {close} is missing");
    }

    [GeneratedRegex(@"\G(?:[ \t]|\\\n)*(?:#[^\n]*)?")]
    private static partial Regex Space();

    [GeneratedRegex(@"\G[A-Za-z0-9_]+")]
    private static partial Regex Name();

    [GeneratedRegex(@"^(?<name>\w+)((?<colon>:)?(?<sign>[-+])(?<other>.*))?$", RegexOptions.Singleline)]
    private static partial Regex Expansion();
}
