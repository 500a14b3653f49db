namespace Quorate.Contract.Tests.Operations;

/// <summary>What a finished command printed.</summary>
internal sealed record CommandResult(string Line, int Code, string Out, string Err)
{
    public bool Contains(string text) => (Out + Err).Contains(text, StringComparison.Ordinal);

    public CommandResult Expect(int code, string text = "")
    {
        Assert.True(Code == code && Contains(text), $"quorate {Line}: expected exit code {code} and '{text}', got {Code}: {Out}{Err}");
        return this;
    }
}

/// <summary>Runs the command as an operator does. A command line is split at its spaces.</summary>
internal static class Commands
{
    public static CommandResult Run(string line, params (string, string)[] environment)
    {
        var (code, output, error) = ChildProcess.Run(
            [TestedCommand.Path, .. line.Split(' ')],
            90,
            new ChildOptions { Environment = environment }
        );
        return new CommandResult(line, code, output, error);
    }

    /// <summary>Starts a command that keeps running. The caller disposes it.</summary>
    public static ChildProcess Start(string line) => ChildProcess.Start([TestedCommand.Path, .. line.Split(' ')]);

    /// <summary>Runs a command that uses the client port, such as <c>groups create</c>.</summary>
    public static CommandResult Command(this ProcessCluster cluster, string line) => Run($"{line} --servers {cluster.Servers}");

    /// <summary>Runs a command that uses the HTTP port, such as <c>status</c>.</summary>
    public static CommandResult Command(this ClusterMember member, string line) => Run($"{line} --http 127.0.0.1:{member.HttpPort}");

    /// <summary>Repeats a change of the members, which an election may interrupt, until the command prints one of the texts.</summary>
    public static Task RepeatAsync(this ClusterMember member, string line, params string[] texts) =>
        RepeatAsync(() => member.Command(line), texts);

    /// <summary>Repeats a change of a group, which is refused while a member stalls, until the command prints the text.</summary>
    public static Task RepeatAsync(this ProcessCluster cluster, string line, string text) =>
        RepeatAsync(() => cluster.Command(line), [text]);

    private static Task RepeatAsync(Func<CommandResult> run, string[] texts)
    {
        CommandResult? last = null;
        return Wait.UntilAsync(
            () => texts.Any((last = run()).Contains),
            $"the command prints {string.Join(" or ", texts)}",
            details: () => $"{last}"
        );
    }
}
