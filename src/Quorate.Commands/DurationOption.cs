using System.CommandLine;
using System.CommandLine.Parsing;

namespace Quorate.Commands;

/// <summary>Parses the options that take a duration. A number alone means seconds.</summary>
internal static class DurationOption
{
    /// <summary>Parses the value of an option into seconds, for <see cref="Option{T}.CustomParser"/>.</summary>
    public static double Seconds(ArgumentResult given)
    {
        string text = given.Tokens[^1].Value;
        if (Durations.ParseSeconds(text) is { } seconds) return seconds;
        given.AddError($"'{text}' is not a number of seconds, or a duration such as {Durations.Examples}");
        return 0;
    }

    public static double? OptionalSeconds(ArgumentResult given) => Seconds(given);
}
