using System.Globalization;

namespace Quorate.Lessons.Runs;

/// <summary>Reads the words of one line of a script, and rejects those that are malformed.</summary>
internal sealed class Words(string line)
{
    private readonly string[] _words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    private int _next;

    public bool AtEnd => _next == _words.Length;

    public string Next() => AtEnd ? throw Malformed() : _words[_next++];

    /// <summary>Consumes the next word if it is the specified one.</summary>
    public bool Take(string word)
    {
        bool matches = !AtEnd && _words[_next] == word;
        _next += matches ? 1 : 0;
        return matches;
    }

    public string Rest()
    {
        string rest = string.Join(' ', _words[_next..]);
        _next = _words.Length;
        return rest;
    }

    public int Number(int min, int max) => NumberOf(Next(), min, max);

    public static int NumberOf(string word, int min, int max) =>
        int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= min && number <= max
            ? number
            : throw new ScriptException("number", word, min, max);

    /// <summary>Reads a value to propose.</summary>
    public string Value()
    {
        string value = Next();
        return value.Length <= RunLimits.MaxValueLength && value.All(char.IsLetterOrDigit)
            ? value
            : throw new ScriptException("value", value, RunLimits.MaxValueLength);
    }

    /// <summary>Rejects any further word.</summary>
    public void End()
    {
        if (!AtEnd)
            throw Malformed();
    }

    public ScriptException Malformed() => new("line", line);
}
