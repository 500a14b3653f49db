using System.Globalization;
using System.Text;

namespace Quorate.Hosting;

/// <summary>One login module in a section of a JAAS file.</summary>
internal sealed record JaasModule(string ClassName, IReadOnlyDictionary<string, string> Options);

/// <summary>Parses a JAAS file by Java's rules. Its errors name a line but quote nothing, because any text may be a password.</summary>
internal sealed class JaasParser(string content)
{
    private readonly string _text = content.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
    private int _at;

    private ReadOnlySpan<char> Rest => _text.AsSpan(_at);

    /// <summary>Returns the modules of each section.</summary>
    /// <exception cref="FormatException">The file is malformed.</exception>
    public Dictionary<string, List<JaasModule>> Parse()
    {
        var sections = new Dictionary<string, List<JaasModule>>();
        while (SkipToToken())
        {
            var modules = new List<JaasModule>();
            if (!sections.TryAdd(ReadText("the name of a section"), modules))
                throw Expected("a section name that is not used yet");
            Read('{');
            while (!TryRead('}'))
                modules.Add(ReadModule());
            Read(';');
        }
        return sections;
    }

    private JaasModule ReadModule()
    {
        const string flags = "required, requisite, sufficient or optional";
        string className = ReadText("the class of a login module, or '}'");
        if (ReadText(flags).ToUpperInvariant() is not ("REQUIRED" or "REQUISITE" or "SUFFICIENT" or "OPTIONAL"))
            throw Expected(flags);
        var options = new Dictionary<string, string>();
        while (!TryRead(';'))
        {
            string name = ReadText("an option, or ';' after the last option");
            Read('=');
            options[name] = ReadText("a value in double quotes");
        }
        return new(className, options);
    }

    private string ReadText(string expected)
    {
        if (TryRead('"'))
            return ReadQuoted();
        if (Rest.IsEmpty || !StartsWord(Rest[0]))
            throw Expected(expected);
        int start = _at;
        while (Rest is [var c, ..] && (StartsWord(c) || char.IsAsciiDigit(c) || c is '.' or '-'))
            _at++;
        return _text[start.._at];
    }

    private static bool StartsWord(char c) => char.IsAsciiLetter(c) || c is '$' or '_' or '*' or >= '\u00a0';

    /// <summary>Reads up to the closing quote. The end of the line also ends the string.</summary>
    private string ReadQuoted()
    {
        var value = new StringBuilder();
        while (!Rest.IsEmpty && _text[_at++] is not ('"' or '\n') and var c)
            value.Append(c == '\\' && !Rest.IsEmpty ? ReadEscape() : c);
        return value.ToString();
    }

    private char ReadEscape()
    {
        char first = _text[_at++];
        if (first is < '0' or > '7')
            return "abfnrtv".IndexOf(first, StringComparison.Ordinal) is >= 0 and var known ? "\a\b\f\n\r\t\v"[known] : first;
        int octal = first - '0';
        for (int left = first <= '3' ? 2 : 1; left > 0 && Rest is [>= '0' and <= '7', ..]; left--)
            octal = (octal * 8) + _text[_at++] - '0';
        return (char)octal;
    }

    private void Read(char symbol)
    {
        if (!TryRead(symbol))
            throw Expected($"'{symbol}'");
    }

    private bool TryRead(char symbol)
    {
        if (!SkipToToken() || Rest[0] != symbol)
            return false;
        _at++;
        return true;
    }

    /// <summary>Skips white space and comments, which even a single slash starts. Returns false at the end of the file.</summary>
    private bool SkipToToken()
    {
        while (Rest is [<= ' ' or '/', ..])
        {
            if (Rest is ['/', '*', ..])
                SkipPast("*/", _at + 2);
            else if (Rest[0] == '/')
                SkipPast("\n", _at);
            else
                _at++;
        }
        return !Rest.IsEmpty;
    }

    private void SkipPast(string end, int from) =>
        _at = _text.IndexOf(end, from, StringComparison.Ordinal) is >= 0 and var found ? found + end.Length : _text.Length;

    private FormatException Expected(string what) =>
        new(string.Create(CultureInfo.InvariantCulture, $"line {_text.AsSpan(0, _at).Count('\n') + 1}: expected {what}"));
}
