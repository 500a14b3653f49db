using System.CommandLine;
using System.Globalization;
using Quorate.Cli.Data;
using Quorate.Cli.Operate;
using Quorate.Client;

namespace Quorate.Cli.Prompt;

/// <summary>`quorate shell`: the commands for data and members, one after the other, over one connection.</summary>
internal static class ShellCommand
{
    private const string Words = """
        Here are also:
          history  what you have entered; the arrow keys bring it back
          exit     ends this shell, as Ctrl-D does
        Tab completes a word. Ctrl-C ends a watch, or drops what you type.
        """;

    public static Command Make()
    {
        var command = new Command("shell",
            "Takes commands line by line, without the word quorate: map put settings colour blue. From a pipe, too; then the exit code is "
                + "that of the last command.");
        var talking = new Talking(command, hasJson: false);
        var http = new Option<string?>("--http")
        {
            Description = "the HTTP address for status, members and transfer; default: port 8080 of the hosts in --servers",
            HelpName = "HOST:PORT[/PREFIX],...",
        };
        command.Options.Add(http);
        command.SetAction(parsed => talking.RunAsync(parsed, client =>
        {
            Talking.Kept = client;
            AskingOptions.DefaultHttp = parsed.GetValue(http) ?? DefaultHttpOf(talking.ServersOf(parsed));
            return Task.FromResult(Run(Console.IsInputRedirected ? Console.In.ReadLine : null));
        }).GetAwaiter().GetResult());
        return command;
    }

    private static string DefaultHttpOf(string servers) => string.Join(',', ConnectionString.Addresses(servers.Split(';')[0])
        .Select(static server => $"{server[..server.LastIndexOf(':')]}:{AskingOptions.DefaultPort}").Distinct());

    /// <param name="piped">Where lines come from; null: somebody types them.</param>
    private static int Run(Func<string?>? piped)
    {
        var root = Root();
        var terminal = new Terminal("quorate> ", text => Complete(root, text));
        if (piped is null) Console.WriteLine("help shows what there is; exit ends this.");
        for (int code = 0; ;)
        {
            if ((piped ?? terminal.Read)() is not { } line) return code;
            switch (ShellWords.Split(line))
            {
                case null: code = Program.Fail("a quote has no end: " + line); break;
                case []: break;
                case ["exit" or "quit"]: return code;
                case ["history"]: code = Show(terminal.History); break;
                case var words: code = Run(root, ShellWords.AsCommand(words)); break;
            }
        }
    }

    private static int Run(Command root, string[] words)
    {
        int code = Program.Run(root, words);
        if (words is ["--help"]) Console.WriteLine(Words);
        return code;
    }

    /// <summary>Those that ask a cluster. Whoever wants to start something has another window.</summary>
    private static Command Root() => Program.WithExamples(new Command("quorate", "Commands for a running cluster.")
    {
        new System.CommandLine.Help.HelpOption(), MapCommand.Make(), CounterCommand.Make(), LockCommand.Make(), HolderCommand.Make(),
        MessageCommands.Publish(), MessageCommands.Subscribe(),
        StatusCommand.Make(), MembersCommand.Make(), GroupsCommand.Make(), RingCommand.Make(), TransferCommand.Make(),
    }, ExamplesOf);

    /// <summary>As they are typed here: without the program's name.</summary>
    private static IEnumerable<string> ExamplesOf(string path) => path == "quorate"
        ? ["map put settings colour blue", "lock build -- make", "status"]
        : Examples.Of(path).Select(static line => line.Replace("quorate ", "", StringComparison.Ordinal));

    private static IReadOnlyList<string> Complete(Command root, string text)
    {
        string[] own = text.Contains(' ', StringComparison.Ordinal) ? [] : ["help", "history", "exit"];
        return [.. root.Parse(text).GetCompletions(text.Length).Select(c => c.Label).Concat(own).Distinct().Order(StringComparer.Ordinal)];
    }

    private static int Show(List<string> history)
    {
        for (int i = 0; i < history.Count; i++) Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{i + 1,4}  {history[i]}"));
        return 0;
    }
}
