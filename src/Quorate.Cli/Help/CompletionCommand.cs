using System.CommandLine;
using Quorate.Commands;

namespace Quorate.Cli.Help;

/// <summary>
/// Implements <c>quorate completion</c>. The scripts call the program for each completion, so they stay valid after an upgrade.
/// </summary>
internal static class CompletionCommand
{
    /// <summary>
    /// The first argument of a script's call. The typed words follow. The last one has a colon in front, because Windows PowerShell drops
    /// empty arguments.
    /// </summary>
    public const string Argument = "--complete";

    private const string Bash = """
        _quorate() {
            local IFS=$'\n'
            COMPREPLY=($("${1/#\~/$HOME}" --complete "${COMP_WORDS[@]:1:COMP_CWORD-1}" ":$2" 2>/dev/null))
        }
        complete -o default -F _quorate quorate
        """;

    private const string Zsh = """
        #compdef quorate
        _quorate() {
            local -a found
            found=(${(f)"$(${~words[1]} --complete "${(@)words[2,CURRENT-1]}" ":$PREFIX" 2>/dev/null)"})
            if (( $#found )); then compadd -a found; else _files; fi
        }
        if [[ $funcstack[1] == _quorate ]]; then _quorate; else compdef _quorate quorate; fi
        """;

    private const string PowerShell = """
        Register-ArgumentCompleter -Native -CommandName quorate, quorate.exe, quorate.cmd -ScriptBlock {
            param($word, $line, $cursor)
            $before = @($line.CommandElements | Select-Object -Skip 1 |
                Where-Object { $_.Extent.EndOffset -lt $cursor } | ForEach-Object { $_.Extent.Text })
            & $line.GetCommandName() --complete @before ":$word" 2>$null
        }
        """;

    public static Command Create()
    {
        var shell = new Argument<string>("SHELL") { Description = "The shell: bash, zsh or powershell" };
        var command = new Command(
            "completion",
            "Print a script that completes commands and options with Tab. Add the example for your shell to its startup file."
        )
        {
            shell,
        };
        command.SetAction(parsed =>
        {
            string script = parsed.GetValue(shell)!.ToLowerInvariant() switch
            {
                "bash" => Bash,
                "zsh" => Zsh,
                "powershell" or "pwsh" => PowerShell,
                var other => throw new CommandException($"there is no completion for '{other}'; specify bash, zsh or powershell"),
            };
            Console.Write(script.ReplaceLineEndings("\n") + "\n");
        });
        return command;
    }

    /// <summary>Prints the words that complete <paramref name="start"/>. If there are none, the shell offers file names.</summary>
    public static int Complete(Command root, string[] before, string start)
    {
        foreach (string word in Candidates(root, before, start).Where(word => word.StartsWith(start, StringComparison.Ordinal)))
            Console.Write(word + "\n");
        return 0;
    }

    private static IEnumerable<string> Candidates(Command command, string[] before, string start)
    {
        List<Option> inherited = [];
        Option? awaitingValue = null;
        foreach (string word in before is ["help", ..] ? before[1..] : before)
        {
            if (word == "--")
                return [];
            if (awaitingValue is null && CommandHelp.Find(command, word) is { } child)
            {
                inherited.AddRange(command.Options.Where(static option => option.Recursive));
                command = child;
            }
            awaitingValue = command.Options.Concat(inherited).FirstOrDefault(option => TakesValue(option, word));
        }
        if (awaitingValue is not null)
            return ChoicesOf(awaitingValue);
        return start.StartsWith('-')
            ? command.Options.Concat(inherited).Where(static o => !o.Hidden).SelectMany(NamesOf).Where(IsLongOption)
            : command.Subcommands.Select(static child => child.Name);
    }

    private static bool TakesValue(Option option, string word) => option.HelpName is not null && NamesOf(option).Contains(word);

    private static IEnumerable<string> NamesOf(Option option) => option.Aliases.Prepend(option.Name);

    private static bool IsLongOption(string name) => name.StartsWith("--", StringComparison.Ordinal);

    /// <summary>Returns the literal values in a placeholder such as <c>text|json</c>. Capitals stand for a value of the user's.</summary>
    private static IEnumerable<string> ChoicesOf(Option option) =>
        option.HelpName!.Split('|').Where(static choice => !choice.Any(char.IsAsciiLetterUpper));
}
