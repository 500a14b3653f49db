using Quorate.Client;
using Quorate.Wire;

namespace Quorate.Http.Data;

/// <summary>Parses a time to live in a URL or a command into a <see cref="DataChange.TtlMillis"/>.</summary>
internal static class TtlText
{
    public const string None = "none";
    public const string Keep = "keep";

    /// <exception cref="FormatException">The text is neither a duration nor one of the two words.</exception>
    public static long Parse(string name, string text) =>
        text.Equals(None, StringComparison.OrdinalIgnoreCase) ? TimesToLive.None
        : text.Equals(Keep, StringComparison.OrdinalIgnoreCase) ? DataChange.KeepTtl
        : QueryDurations.Parse(text) is { } time ? TimesToLive.Millis(time)
        : throw new FormatException(
            $"{name}: '{text}' is not allowed; it must be a duration such as {Durations.Examples}; {None} for a permanent entry; or {Keep}"
        );

    /// <summary>Describes a write that has kept a time to live without asking for that. The option ends with its separator.</summary>
    public static string DescribeKept(string option) =>
        $"the entry has kept its time to live, and will expire; use {option}{None} for a permanent value, or {option}{Keep}";
}
