namespace Quorate.Cli.Tests.Processes;

/// <summary>Tests <c>quorate completion</c>, by pressing Tab in real shells.</summary>
[Trait("Tier", "Slow"), Trait("Platform", "Linux")]
public sealed class CompletionTests : IDisposable
{
    private readonly Bash _bash = new("");

    [Theory]
    [InlineData(":ma", "map")]
    [InlineData("queue dead :", "list retry remove")]
    [InlineData("help map :p", "put")]
    [InlineData("map put m k :--st", "--stdin")]
    [InlineData("sessions show :--gr", "--group")]
    [InlineData("serve --log-format :", "text json")]
    [InlineData("serve --data :", "")]
    [InlineData("sessions --group list :sh", "show")]
    [InlineData("lock build -- make :--", "")]
    public void The_candidates_depend_on_the_words_before(string typed, string candidates)
    {
        string output = InProcessCommand.Run(["--complete", .. typed.Split(' ')]).AssertSuccess();
        Assert.Equal(candidates, output.Replace('\n', ' ').TrimEnd());
    }

    [Fact]
    public void Bash_completes_commands_and_options() =>
        AssertCompletes("bash --norc +o history -i", "eval \"$(quorate completion bash)\"");

    [NeedsFact(Needs.Zsh)]
    public void Zsh_completes_commands_and_options() =>
        AssertCompletes("zsh -f -i", "autoload -U compinit && compinit -u -D && eval \"$(quorate completion zsh)\"");

    public void Dispose() => _bash.Dispose();

    private void AssertCompletes(string shell, string setup)
    {
        using var terminal = _bash.StartInTerminal("PS1='> ' exec " + shell);
        terminal.WriteLine(setup + "; echo loaded $((6 * 7))");
        terminal.WaitForOutput("loaded 42");
        terminal.WriteLine("quorate que\tdea\tret\t--hel\t");
        terminal.WaitForOutput("Move dead letters back to their queue");
    }
}
