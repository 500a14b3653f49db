using System.CommandLine;
using System.Globalization;

namespace Quorate.Release.Tests.Contracts;

/// <summary>Describes the command line: each command, its arguments and flags, and the values and default of each flag.</summary>
internal static class CommandLines
{
    /// <summary>The flags whose default depends on the machine.</summary>
    private static readonly string[] s_machineDependent = ["--workers"];

    public static IEnumerable<string> Of(Command command) => Of(command, command.Name, []).Distinct();

    private static IEnumerable<string> Of(Command command, string path, IReadOnlyList<Option> inherited)
    {
        yield return path;
        foreach (var (position, argument) in command.Arguments.Where(a => !a.Hidden).Index())
        {
            yield return $"{path} ARGUMENT-{position + 1}";
            if (argument.Arity.MinimumNumberOfValues == 0 || argument.HasDefaultValue)
                yield return $"{path} without ARGUMENT-{position + 1}";
            if (argument.Arity.MaximumNumberOfValues > 1)
                yield return $"{path} ARGUMENT-{position + 1}...";
        }
        foreach (var option in command.Options.Concat(inherited).Where(o => !o.Hidden))
        foreach (string line in Of(option, path))
            yield return line;
        Option[] recursive = [.. inherited, .. command.Options.Where(o => o.Recursive)];
        foreach (var subcommand in command.Subcommands.Where(c => !c.Hidden))
        foreach (string line in Of(subcommand, path + " " + subcommand.Name, recursive))
            yield return line;
    }

    private static IEnumerable<string> Of(Option option, string path)
    {
        bool takesValue = option.ValueType != typeof(bool) && option.Arity.MaximumNumberOfValues > 0;
        foreach (string name in option.Aliases.Prepend(option.Name))
            yield return $"{path} {name}{(takesValue ? " VALUE" : "")}";
        if (!option.Required)
            yield return $"{path} without {option.Name}";
        if (takesValue && option.HasDefaultValue && !s_machineDependent.Contains(option.Name) && option.GetDefaultValue() is { } value)
            yield return $"{path} without {option.Name} is {option.Name} {Convert.ToString(value, CultureInfo.InvariantCulture)}";
        // In a help name, disk|mapped|memory lists literal values, whereas HOST:PORT is a placeholder.
        foreach (string word in (option.HelpName ?? "").Split('|'))
            if (takesValue && word.Length > 0 && word != "..." && !word.Any(char.IsAsciiLetterUpper))
                yield return $"{path} {option.Name} {word}";
    }
}
