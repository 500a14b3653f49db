using System.Text.RegularExpressions;

namespace Quorate.Hosting;

/// <summary>
/// A regular expression in Java's syntax. Constructs that .NET would read differently are translated or refused. A match that takes too
/// long is repeated in linear time, unless the expression needs backtracking. One thread at a time can use it.
/// </summary>
internal sealed partial class JavaRegex
{
    private Regex _regex;

    /// <exception cref="ArgumentException">The expression is invalid or not supported.</exception>
    public JavaRegex(string pattern, bool matchesWhole)
    {
        pattern = matchesWhole ? $@"\A(?:{Translate(pattern)})\z" : Translate(pattern);
        _regex = new Regex(pattern, RegexOptions.CultureInvariant, TimeSpan.FromMilliseconds(250));
    }

    public bool IsMatch(string text) => Run(regex => regex.IsMatch(text));

    /// <summary>Returns the function that replaces the first match, or all matches.</summary>
    public Func<string, string> Substitution(string replacement, bool replacesAll)
    {
        int groups = _regex.GetGroupNumbers().Length - 1;
        string translated = ReplacementToken()
            .Replace(replacement, token => token.Value switch
                {
                    @"\$" => "$$",
                    ['\\', var literal] => literal.ToString(),
                    ['$', var digit] when digit - '0' <= groups && groups <= 9 => $"${{{digit}}}",
                    _ => throw new ArgumentException($"'{token.Value}' in the replacement must refer to one of at most nine groups"),
                });
        return text => Run(regex => regex.Replace(text, translated, replacesAll ? -1 : 1));
    }

    /// <summary>Builds the automaton for linear time only after a timeout, because it needs about 250 KB.</summary>
    private T Run<T>(Func<Regex, T> match)
    {
        try
        {
            return match(_regex);
        }
        catch (RegexMatchTimeoutException)
        {
            if (CreateLinear() is not { } linear)
                throw;
            return match(_regex = linear);
        }
    }

    /// <summary>Returns null if the expression needs backtracking.</summary>
    private Regex? CreateLinear()
    {
        try
        {
            return new Regex(_regex.ToString(), RegexOptions.CultureInvariant | RegexOptions.NonBacktracking);
        }
        catch (NotSupportedException)
        {
            return null;
        }
    }

    private static string Translate(string pattern)
    {
        bool isInClass = false;
        return PatternToken()
            .Replace(pattern, token =>
            {
                string text = token.Value;
                if (isInClass ? text is ['[', ..] or "&&" : text is "(?<")
                    throw new ArgumentException("named groups, and nested or intersected character classes are not supported");
                isInClass = text[0] == '[' || (isInClass && text != "]");
                if (token.Groups["quoted"] is { Success: true } quoted)
                    return string.Concat(quoted.Value.Select(static c => $@"\u{(int)c:x4}"));
                return RangesOf(text) is not { } ranges ? text
                    : isInClass ? ranges
                    : $"[{ranges}]";
            });
    }

    /// <summary>Returns the characters of a predefined class. Java defines these classes for ASCII, and .NET for Unicode.</summary>
    private static string? RangesOf(string name) =>
        name switch
        {
            @"\d" or @"\p{Digit}" => "0-9",
            @"\D" => @"\x00-/:-\uffff",
            @"\w" => "_a-zA-Z0-9",
            @"\W" => @"\x00-/:-@\x5b-\x5e`{-\uffff",
            @"\s" => @" \t-\r",
            @"\S" => @"\x00-\x08\x0e-\x1f!-\uffff",
            @"\p{Lower}" => "a-z",
            @"\p{Upper}" => "A-Z",
            @"\p{Alpha}" => "a-zA-Z",
            @"\p{Alnum}" => "a-zA-Z0-9",
            @"\_" => "_",
            _ => null,
        };

    [GeneratedRegex(@"\\Q(?<quoted>.*?)(?:\\E|\z)|\\p\{\w+\}|\\.|\[\^?\]?|\]|&&|\(\?<(?![=!])")]
    private static partial Regex PatternToken();

    [GeneratedRegex(@"\\.?|\$[0-9]?")]
    private static partial Regex ReplacementToken();
}
