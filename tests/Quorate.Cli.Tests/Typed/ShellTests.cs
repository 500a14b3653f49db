using Quorate.Cli.Prompt;

namespace Quorate.Cli.Tests.Typed;

/// <summary>Tests <c>quorate shell</c> with piped input, and its line editor.</summary>
[Trait("Tier", "Slow")]
public class ShellTests(ServedMember member) : IClassFixture<ServedMember>
{
    [Fact]
    public void Commands_over_HTTP_go_to_the_address_of_the_shell()
    {
        using var shell = TestedCommand.Start(["shell", "--servers", member.Servers, "--http", member.Http]);
        shell.WriteLine("status --json");
        shell.WriteLine("exit");
        Assert.Equal(0, shell.WaitForExitCode());
        Assert.Contains(member.Http, shell.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unexpected_exception_is_an_exit_code()
    {
        var failing = new System.CommandLine.Command("quorate");
        failing.SetAction(int (_) => throw new InvalidCastException("unexpected"));
        Assert.Equal(1, Program.Run(failing, []));
    }

    [Fact]
    public void Lines_from_a_pipe_are_commands()
    {
        using var shell = TestedCommand.Start(["shell", "--servers", member.Servers]);
        shell.WriteLine(
            """
            # a remark

            map put piped 'a key' "it's blue"
            map get piped 'a key'
            map put piped brief 1 --ttl 5m
            map list piped
            lock acquire build -- echo held
            map get piped none
            map got piped
            export - --map piped
            map get 'piped
            counter add piped 3 --json
            """
        );
        shell.WaitUntil(() => shell.Output.EndsWith("}\n", StringComparison.Ordinal));
        shell.WriteLine("map get piped none");
        shell.WriteLine("exit");
        Assert.Equal(3, shell.WaitForExitCode());
        string[] output = [.. shell.Output.Split('\n').Where(l => !l.All(char.IsAsciiDigit))]; // without versions
        Assert.Equal(["it's blue", "a key\tit's blue", "brief\t1", "held", "{\"value\":3}"], output);
        Assert.Equal(
            [
                "quorate: key none does not exist in map piped",
                "quorate: unknown command got; did you mean get? (see: quorate map --help)",
                "quorate: export is not available in the shell. Exit the shell and run `quorate export`",
                "quorate: unterminated quote: map get 'piped",
                "quorate: key none does not exist in map piped",
            ],
            shell.Error.TrimEnd().Split('\n')
        );
    }

    [Theory]
    [InlineData("a  b\tc", "a|b|c")]
    [InlineData("put '{\"a\": 1}' \"x \\\"y\\\" \\n\" '' z\\ z", "put|{\"a\": 1}|x \"y\" \\n||z z")]
    [InlineData("  # all of it", "")]
    [InlineData("a#b '#'", "a#b|#")]
    public void Arguments_are_split_as_in_a_shell(string line, string words) =>
        Assert.Equal(words, string.Join('|', ShellWords.Split(line)!));

    [Fact]
    public void A_line_is_edited_at_the_cursor()
    {
        static string[] Complete(string text) => text.Contains(' ', StringComparison.Ordinal) ? ["get", "put", "push"] : ["map", "members"];
        var edit = new LineEdit(["first", "second"], Complete);
        Type(edit, "mxp");
        Press(edit, ConsoleKey.LeftArrow, ConsoleKey.Backspace);
        Type(edit, "a");
        Assert.Equal(("map", 2), (edit.Text, edit.Cursor));
        Press(edit, ConsoleKey.UpArrow, ConsoleKey.UpArrow, ConsoleKey.UpArrow);
        Assert.Equal("first", edit.Text);
        Press(edit, ConsoleKey.DownArrow, ConsoleKey.DownArrow);
        Assert.Equal("map", edit.Text); // the unfinished line is restored
        Type(edit, " p");
        Press(edit, ConsoleKey.Tab);
        Assert.Equal("map pu", edit.Text);
        Press(edit, ConsoleKey.Tab);
        Assert.Equal(["put", "push"], edit.Choices);
        Type(edit, "t");
        Press(edit, ConsoleKey.Tab);
        Assert.Equal(("map put ", 8), (edit.Text, edit.Cursor));
        Assert.Equal(LineEnd.None, edit.Press(new('\u0004', ConsoleKey.D, false, false, control: true)));
        Assert.Equal(LineEnd.Dropped, edit.Press(new('\u0003', ConsoleKey.C, false, false, control: true)));
        Assert.Equal(LineEnd.Last, new LineEdit([], _ => []).Press(new('\u0004', ConsoleKey.D, false, false, control: true)));
    }

    private static void Type(LineEdit edit, string text)
    {
        foreach (char c in text)
            Assert.Equal(LineEnd.None, edit.Press(new(c, default, false, false, false)));
    }

    private static void Press(LineEdit edit, params ConsoleKey[] keys)
    {
        foreach (var key in keys)
            Assert.Equal(LineEnd.None, edit.Press(new('\0', key, false, false, false)));
    }
}
