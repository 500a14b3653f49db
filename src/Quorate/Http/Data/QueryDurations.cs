namespace Quorate.Http.Data;

/// <summary>Parses the durations of URLs and of --ttl, where a number alone means seconds.</summary>
internal static class QueryDurations
{
    /// <returns>The duration, or <see langword="null"/> if the text is none, or shorter than a millisecond.</returns>
    public static TimeSpan? Parse(string text) =>
        Durations.ParseSeconds(text) is >= 0.001 and <= 1e10 and var seconds ? TimeSpan.FromSeconds(seconds) : null;

    /// <exception cref="FormatException">The text is not a duration.</exception>
    public static TimeSpan Parse(string name, string text) =>
        Parse(text) ?? throw new FormatException($"{name}: '{text}' is not allowed; it must be a duration such as {Durations.Examples}");
}
