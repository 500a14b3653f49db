using System.Globalization;

namespace Quorate.Simulation.Scenarios;

/// <summary>Ends a scenario because a command is invalid or an expectation failed.</summary>
internal sealed class ScenarioException(string message) : Exception(message);

/// <summary>Splits a command into tokens. Quotes make any text one token. <c>key=value</c> settings may appear anywhere.</summary>
internal sealed class CommandTokens
{
    private readonly List<string> _tokens = [];
    private readonly SortedDictionary<string, string> _settings = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _used = new(StringComparer.Ordinal);
    private int _at;

    public CommandTokens(string line)
    {
        Line = line;
        foreach (var (word, isQuoted) in Split(line))
        {
            int equals = word.IndexOf('=', StringComparison.Ordinal);
            if (!isQuoted && equals > 0 && char.IsAsciiLetter(word[0]))
                _settings[word[..equals]] = word[(equals + 1)..];
            else
                _tokens.Add(word);
        }
    }

    public string Line { get; }

    public bool AtEnd => _at >= _tokens.Count;

    public string Peek => AtEnd ? "" : _tokens[_at];

    public string Next(string what = "a word") => AtEnd ? throw new ScenarioException($"{what} is missing: {Line}") : _tokens[_at++];

    /// <summary>Consumes the next token if it equals the given word.</summary>
    public bool Take(string word)
    {
        if (Peek != word)
            return false;
        _at++;
        return true;
    }

    public List<string> Rest()
    {
        var rest = _tokens[_at..];
        _at = _tokens.Count;
        return rest;
    }

    /// <summary>Consumes the remaining tokens and all settings, and returns them as a command.</summary>
    public string RestAsCommand()
    {
        _used.UnionWith(_settings.Keys);
        var words = Rest().Select(static word => word.AsSpan().ContainsAny(' ', '=') ? $"\"{word}\"" : word);
        return string.Join(' ', words.Concat(_settings.Select(static setting => $"{setting.Key}={setting.Value}")));
    }

    /// <summary>Throws if the command has not used all of its tokens and settings.</summary>
    public void End()
    {
        if (!AtEnd)
            throw new ScenarioException($"unexpected argument '{Peek}': {Line}");
        if (_settings.Keys.FirstOrDefault(key => !_used.Contains(key)) is { } unknown)
            throw new ScenarioException($"unexpected setting '{unknown}': {Line}");
    }

    public string? Setting(string key)
    {
        _used.Add(key);
        return _settings.GetValueOrDefault(key);
    }

    public long Micros(string what = "a time") => MicrosOf(Next(what));

    /// <summary>Parses a duration such as 500ms, 10s or 40us.</summary>
    public static long MicrosOf(string text) => Measured(text, "a duration such as 500ms", ("ms", 1_000), ("us", 1), ("s", 1_000_000));

    /// <summary>Parses a size such as 20KiB, 1MiB or 512.</summary>
    public static long BytesOf(string text) => Measured(text, "a size such as 20KiB", ("KiB", 1024), ("MiB", 1024 * 1024), ("", 1));

    private static long Measured(string text, string expected, params ReadOnlySpan<(string Unit, long Factor)> units)
    {
        foreach (var (unit, factor) in units)
            if (
                text.EndsWith(unit, StringComparison.Ordinal)
                && long.TryParse(
                    text.AsSpan(0, text.Length - unit.Length),
                    NumberStyles.None,
                    CultureInfo.InvariantCulture,
                    out long number
                )
            )
                return number * factor;
        throw new ScenarioException($"'{text}' is not {expected}");
    }

    private static IEnumerable<(string Word, bool IsQuoted)> Split(string line)
    {
        int at = 0;
        while (at < line.Length)
        {
            if (line[at] == ' ')
            {
                at++;
                continue;
            }
            char end = line[at] switch
            {
                '"' => '"',
                '{' => '}',
                _ => ' ',
            };
            int from = end == '"' ? at + 1 : at,
                to = line.IndexOf(end, at + 1);
            if (to < 0)
                to = line.Length;
            if (end == '}')
                to = Math.Min(line.Length, to + 1);
            yield return (line[from..to], end == '"');
            at = to + (end == '"' ? 1 : 0);
        }
    }

    public static int NumberOf(string name) =>
        name.Length > 1 && name[0] == 'n' && int.TryParse(name.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            ? number
            : throw new ScenarioException($"'{name}' is not a member name such as n1");
}
