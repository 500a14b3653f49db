using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Quorate;

/// <summary>The dimension of a numeric setting, which determines the unit suffixes that it accepts.</summary>
internal enum SettingUnit : byte
{
    None,
    Millis,
    Bytes,
}

/// <summary>
/// Parses setting values leniently: surrounding spaces and quotes, True and yes, 2s and 64MiB. Ambiguous values are rejected with a
/// suggestion. Methods with an out parameter return an error, or null on success.
/// </summary>
internal static partial class SettingValues
{
    /// <summary>Removes surrounding spaces, and the quotes that <c>docker run --env-file</c> and cmd.exe leave in place.</summary>
    public static string Unquote(string text)
    {
        text = text.Trim();
        return text.Length >= 2 && text[0] is '"' or '\'' && text[^1] == text[0] ? text[1..^1].Trim() : text;
    }

    public static string? Flag(string text, out bool flag)
    {
        string plain = Unquote(text).ToLowerInvariant();
        flag = plain is "true" or "yes" or "on" or "1";
        return flag || plain is "false" or "no" or "off" or "0" ? null : "is neither true nor false";
    }

    /// <summary>Returns the matching allowed value, ignoring case and punctuation, or else the text, which validation rejects.</summary>
    public static string MatchChoice(string text, IEnumerable<string> allowed)
    {
        string plain = Unquote(text);
        string letters = Normalize(plain);
        return allowed.FirstOrDefault(a => Normalize(a) == letters) ?? plain;
    }

    /// <summary>Normalizes a log level, also accepting the .NET names.</summary>
    public static string Level(string text, IEnumerable<string> allowed) =>
        Normalize(Unquote(text)) switch
        {
            "trace" or "verbose" => "debug",
            "information" => "info",
            "warning" => "warn",
            "critical" or "fatal" => "error",
            _ => MatchChoice(text, allowed),
        };

    /// <summary>Keeps only letters and digits, in lowercase, so that jute.maxbuffer and JUTE_MAXBUFFER compare equal.</summary>
    public static string Normalize(string text)
    {
        var letters = new StringBuilder(text.Length);
        foreach (char c in text)
            if (char.IsLetterOrDigit(c))
                letters.Append(char.ToLowerInvariant(c));
        return letters.ToString();
    }

    /// <summary>Splits a list at commas, semicolons and white space, and drops empty items.</summary>
    public static string[] SplitList(string text) =>
        AroundEquals().Replace(Unquote(text), "=").Split([',', ';', ' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    public static string? Number(string text, SettingUnit unit, long min, long max, out long number)
    {
        number = 0;
        string plain = Unquote(text);
        if (unit == SettingUnit.Millis && Durations.Parse(plain) is { } span)
        {
            return span.Ticks % TimeSpan.TicksPerMillisecond != 0 && !plain.Contains(':', StringComparison.Ordinal)
                ? "is not a whole number of milliseconds"
                : InRange(span.Ticks / TimeSpan.TicksPerMillisecond, min, max, out number);
        }
        var match = WithUnit().Match(plain);
        if (!match.Success)
            return unit switch
            {
                SettingUnit.Millis => "is not a number of milliseconds, as in 2000 or 2s",
                SettingUnit.Bytes => "is not a number of bytes, as in 67108864 or 64MiB",
                _ => "is not a number",
            };
        string digits = match.Groups["digits"].Value.Replace("_", "", StringComparison.Ordinal);
        string name = match.Groups["unit"].Value;
        if (!long.TryParse(digits, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long count))
            return "is too large";
        return Factor(digits, name, unit, out long factor) ?? InRange((decimal)count * factor, min, max, out number);
    }

    private static string? InRange(decimal value, long min, long max, out long number)
    {
        number = value >= min && value <= max ? (long)value : 0;
        return value > max ? "is too large"
            : value < min ? "is too small"
            : null;
    }

    private static string? Factor(string digits, string name, SettingUnit unit, out long factor)
    {
        factor = 1;
        if (name.Length == 0)
            return null;
        string lower = name.ToLowerInvariant();
        if (unit == SettingUnit.Millis)
        {
            factor = Durations.MillisOf(name) ?? 0;
            return factor > 0 ? null : "has an unknown unit: use ms, s, m, min, h or d";
        }
        if (unit == SettingUnit.None)
            return "is not a number";
        factor = lower switch
        {
            "b" or "byte" or "bytes" => 1,
            "kib" => 1L << 10,
            "mib" => 1L << 20,
            "gib" => 1L << 30,
            "tib" => 1L << 40,
            _ => 0,
        };
        if (factor > 0)
            return null;
        int power = "kmgt".IndexOf(lower[0], StringComparison.Ordinal) + 1;
        if (power == 0 || lower.Length > 2 || (lower.Length == 2 && lower[1] != 'b'))
            return "has an unknown unit: use B, KiB, MiB or GiB";
        string zeros = string.Concat(Enumerable.Repeat("000", power));
        return $"has an ambiguous unit (1000 or 1024): write {digits}{char.ToUpperInvariant(lower[0])}iB or {digits}{zeros}";
    }

    [GeneratedRegex(@"\s*=\s*")]
    private static partial Regex AroundEquals();

    /// <summary>Accepts the ".0" that scripts append to integers. Rejects 2.000, which is two thousand in some locales.</summary>
    [GeneratedRegex(@"^(?<digits>[+-]?[0-9]+(_[0-9]+)*)(\.0)?\s*(?<unit>[A-Za-z]*)$")]
    private static partial Regex WithUnit();
}
