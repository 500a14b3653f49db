using System.Text;
using System.Text.RegularExpressions;
using Quorate.Commands;

namespace Quorate.Cli.ZooCfg;

/// <summary>
/// Follows the assignments in shell scripts such as java.env. An assignment that depends on a condition is not applied, but its words
/// are kept in <see cref="Candidates"/>, so that no option is missed.
/// </summary>
internal sealed partial class ShellVariables(Dictionary<string, string> values)
{
    private const int MaxFiles = 32;
    private const int MaxExpandedMiB = 8;
    private readonly Dictionary<string, ZooSource> _sources = [];
    private readonly HashSet<string> _candidates = [];
    private int _files;
    private long _expanded;

    /// <summary>Gets the words of commands and assignments that could be options, whether or not they reach the JVM.</summary>
    public IEnumerable<string> Candidates => _candidates;

    /// <summary>Returns the file and line in which a word first appears.</summary>
    public ZooSource? SourceOf(string word) => _sources.GetValueOrDefault(word);

    /// <summary>Reads a script. Throws <see cref="CommandException"/> if it cannot be understood.</summary>
    public void Read(string path, bool isConditional = false)
    {
        if (isConditional && !File.Exists(path))
            return;
        if (++_files > MaxFiles)
            throw new CommandException($"cannot read {path}: the scripts include more than {MaxFiles} files");
        var lexer = new ShellLexer(ConfigText.Read(path, Encoding.UTF8).ReplaceLineEndings("\n"), ValueOf);
        try
        {
            ReadCommands(lexer, path, isConditional ? 1 : 0);
        }
        catch (FormatException error)
        {
            throw new CommandException($"cannot read the JVM options in {path} line {lexer.Line}: {error.Message}");
        }
    }

    /// <summary>Limits all expansions together, because each short reference can repeat a long value.</summary>
    private string? ValueOf(string name)
    {
        string? value = values.GetValueOrDefault(name);
        _expanded += value?.Length ?? 0;
        return _expanded <= MaxExpandedMiB << 20
            ? value
            : throw new FormatException(
                $"its variables expand to more than {MaxExpandedMiB} MiB in total; assign the options in fewer steps"
            );
    }

    private void ReadCommands(ShellLexer lexer, string path, int depth)
    {
        string? command = null;
        bool isChained = false;
        bool hasWords = false;
        int parentheses = 0;
        while (lexer.Next() is var (word, isOperator))
        {
            bool isConditional = depth > 0 || parentheses > 0 || isChained;
            var source = new ZooSource(path, lexer.Line);
            if (isOperator)
            {
                parentheses = Math.Max(
                    0,
                    parentheses
                        + (
                            word == "(" ? 1
                            : word == ")" ? -1
                            : 0
                        )
                );
                isChained = word is "&" or "|" || (isChained && !hasWords);
                command = null;
            }
            else if (word == "{" || (command is null && word is "if" or "case" or "for" or "while" or "until" or "return" or "exit"))
                depth++;
            else if (command is null && word is "fi" or "esac" or "done" or "}")
                depth--;
            else if (command is null or "export" or "declare" or "readonly" && Assignment().Match(word) is { Success: true } parts)
            {
                string name = parts.Groups["name"].Value;
                Assign(name, (parts.Groups["append"].Success ? ValueOf(name) : "") + word[parts.Length..], source, isConditional);
            }
            else if (command is "." or "source")
                Read(ShellLexer.IsKnown(word) ? word : throw new FormatException("write the included file's full path"), isConditional);
            else if (command is "unset")
                Assign(word, "", source, isConditional);
            else if (command is "read" or "mapfile" or "readarray" && !JvmOptions.IsOption(word))
                Assign(word, ShellLexer.Computed, source, isConditional);
            else if (word is not ("then" or "else" or "do"))
            {
                command ??= word;
                bool mayAssign = command is "eval" or "export" or "declare" or "typeset" or "readonly" or "local";
                _candidates.UnionWith(Record(Assignment().Replace(word, ""), source).Where(w => mayAssign || JvmOptions.IsOption(w)));
            }
            hasWords = !isOperator;
        }
    }

    private void Assign(string name, string value, ZooSource source, bool isConditional)
    {
        string[] words = Record(value, source);
        bool isForServer = JvmOptions.Variables.Contains(name);
        // What looks like a later assignment may be none, as in a here-document, so replaced options are kept too.
        if (name != "CLIENT_JVMFLAGS")
            _candidates.UnionWith(words.Where(word => isForServer || JvmOptions.IsOption(word)));
        if (!isConditional)
            values[name] = value;
        else if (!isForServer)
            values[name] = value.Contains(ShellLexer.Computed, StringComparison.Ordinal) ? ShellLexer.Computed : ShellLexer.Unset;
    }

    private string[] Record(string value, ZooSource source)
    {
        string[] words = JvmOptions.Split(value);
        foreach (string word in words)
        {
            if (JvmOptions.IsOption(word))
                _sources.TryAdd(word, source);
            else
                _sources[word] = source;
        }
        return words;
    }

    [GeneratedRegex(@"^(?<name>[A-Za-z_]\w*)(?<append>\+)?=")]
    private static partial Regex Assignment();
}
