using System.CommandLine;
using System.CommandLine.Parsing;
using System.Numerics;

namespace Quorate.Commands;

/// <summary>Creates command-line options and validates their values. The placeholder names an option's value in the help.</summary>
internal static class Flag
{
    public static Option<bool> Switch(string name, string description) => new(name) { Description = description };

    public static Option<T> Optional<T>(string name, string placeholder, string description) =>
        new(name) { Description = description, HelpName = placeholder };

    public static Option<T> Required<T>(string name, string placeholder, string description) =>
        new(name)
        {
            Description = description,
            HelpName = placeholder,
            Required = true,
        };

    public static Option<T> WithDefault<T>(string name, string placeholder, T value, string description) =>
        new(name)
        {
            Description = description,
            HelpName = placeholder,
            DefaultValueFactory = _ => value,
        };

    public static Option<string[]> Repeated(string name, string placeholder, string description, params string[] aliases) =>
        new(name, aliases)
        {
            Description = description,
            HelpName = placeholder,
            Arity = ArgumentArity.ZeroOrMore,
        };

    /// <summary>Creates an option that takes a duration. A number without a unit means seconds.</summary>
    public static Option<double> Seconds(string name, double value, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "S",
            DefaultValueFactory = _ => value,
            CustomParser = ParseSeconds,
        };

    public static double? ParseOptionalSeconds(ArgumentResult given) => ParseSeconds(given);

    public static T GetPositive<T>(this ParseResult parsed, Option<T> option)
        where T : struct, INumber<T> =>
        parsed.GetValue(option) is var value && value > T.Zero ? value : throw new CommandException($"{option.Name}: must be more than 0");

    public static T GetInRange<T>(this ParseResult parsed, Option<T> option, T min, T max)
        where T : struct, INumber<T> =>
        parsed.GetValue(option) is var value && value >= min && value <= max
            ? value
            : throw new CommandException($"{option.Name}: '{value}' is not allowed; it must be a number from {min} to {max}");

    private static double ParseSeconds(ArgumentResult given)
    {
        string text = given.Tokens[^1].Value;
        if (Durations.ParseSeconds(text) is { } seconds)
            return seconds;
        given.AddError($"'{text}' is neither a number of seconds nor a duration such as {Durations.Examples}");
        return 0;
    }
}
