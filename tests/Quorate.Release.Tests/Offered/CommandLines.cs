using System.CommandLine;
using System.Globalization;

namespace Quorate.Release.Tests.Offered;

/// <summary>
/// What a script can write behind `quorate`: each command, its arguments and flags, the words that a flag takes, and what it does without
/// the flag.
/// </summary>
internal static class CommandLines
{
    /// <summary>Flags whose default the machine decides.</summary>
    private static readonly string[] s_ofTheMachine = ["--workers"];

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
        Option[] handedDown = [.. inherited, .. command.Options.Where(o => o.Recursive)];
        foreach (var part in command.Subcommands.Where(c => !c.Hidden))
        foreach (string line in Of(part, path + " " + part.Name, handedDown))
            yield return line;
    }

    private static IEnumerable<string> Of(Option option, string path)
    {
        bool takesValue = option.ValueType != typeof(bool) && option.Arity.MaximumNumberOfValues > 0;
        foreach (string name in option.Aliases.Prepend(option.Name))
            yield return $"{path} {name}{(takesValue ? " VALUE" : "")}";
        if (!option.Required)
            yield return $"{path} without {option.Name}";
        if (takesValue && option.HasDefaultValue && !s_ofTheMachine.Contains(option.Name) && option.GetDefaultValue() is { } value)
            yield return $"{path} without {option.Name} is {option.Name} {Convert.ToString(value, CultureInfo.InvariantCulture)}";
        // disk|mapped|memory are words to write; HOST:PORT only says what to write.
        foreach (string word in (option.HelpName ?? "").Split('|'))
            if (takesValue && word.Length > 0 && word != "..." && !word.Any(char.IsAsciiLetterUpper))
                yield return $"{path} {option.Name} {word}";
    }
}
