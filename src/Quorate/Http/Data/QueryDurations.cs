namespace Quorate.Http.Data;

/// <summary>Parses the durations of URLs and of --ttl, where a number alone means seconds.</summary>
internal static class QueryDurations
{
    /// <returns>The duration, or <see langword="null"/> if the text is none, or shorter than a millisecond.</returns>
    public static TimeSpan? Parse(string text, bool allowsZero = false) =>
        Durations.ParseSeconds(text) is { } seconds && (seconds is >= 0.001 and <= 1e10 || (allowsZero && seconds == 0))
            ? TimeSpan.FromSeconds(seconds)
            : null;

    /// <exception cref="FormatException">The text is not a duration.</exception>
    public static TimeSpan Parse(string name, string text, bool allowsZero = false) =>
        Parse(text, allowsZero)
        ?? throw new FormatException($"{name}: '{text}' is not allowed; it must be a duration such as {Durations.Examples}");
}
