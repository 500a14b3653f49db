using System.Globalization;
using System.Text.Json;
using Quorate.Commands;

namespace Quorate.Cli.Tests.Typed;

/// <summary>`quorate lock` around real commands, against a real member.</summary>
[Trait("Tier", "Slow")]
public class LockCommandTests(ServedMember member) : IClassFixture<ServedMember>
{
    /// <summary>A shell that waits for something it has started, and says which process that is.</summary>
    private const string Works = "sleep 90 >/dev/null 2>&1 & echo $! $QUORATE_FENCE; wait";

    [Theory]
    [InlineData("exit 0", 0)]
    [InlineData("exit 7", 7)]
    [InlineData("kill -9 $$", 137)]
    public void The_command_s_exit_code_is_passed_on(string script, int code) =>
        Assert.Equal((code, "", ""), member.Run("lock", "codes", "--", "sh", "-c", script));

    [Fact]
    public void One_at_a_time_and_each_with_a_higher_token()
    {
        using var first = Command.Start(member.Asking(["lock", "turns", "--", "sh", "-c", Works]));
        first.WaitFor(said => said.EndsWith('\n'));
        string[] said = first.Out.Trim().Split(' ');
        string token = said[1];
        var holder = JsonDocument.Parse(member.Run("holder", "lock", "turns", "--json").Out).RootElement;
        Assert.Equal(token, holder.GetProperty("token").GetString());
        Assert.Contains($"process {first.Pid}", holder.GetProperty("name").GetString(), StringComparison.Ordinal);
        Assert.Equal(
            (124, "", "quorate: lock turns is held by another client (see: quorate holder lock turns)\n"),
            member.Run("lock", "turns", "--wait", "0", "--", "echo", "ran")
        );

        using var second = Command.Start(member.Asking(["lock", "turns", "--", "sh", "-c", "echo $QUORATE_FENCE"]));
        // It is told to end, tells its command and what that has started, and gives the lock back at once.
        first.Signal(Signals.Term);
        Assert.Equal(143, first.WaitForEnd(12));
        Assert.True(HasEnded(int.Parse(said[0], CultureInfo.InvariantCulture)));
        Assert.Equal(0, second.WaitForEnd(12));
        Assert.True(long.Parse(second.Out, CultureInfo.InvariantCulture) > long.Parse(token, CultureInfo.InvariantCulture));
        Assert.Equal((3, "", "quorate: lock turns is not held\n"), member.Run("holder", "lock", "turns"));
    }

    [Fact]
    public void Who_stops_waiting_has_run_nothing()
    {
        using var holder = Command.Start(member.Asking(["lock", "queue", "--", "sh", "-c", Works]));
        holder.WaitFor(said => said.EndsWith('\n'));
        using var waiting = Command.Start(member.Asking(["lock", "queue", "--", "echo", "ran"]));
        Thread.Sleep(500); // whether it waits by then or has not begun, it ends without running anything
        waiting.Signal(Signals.Term);
        Assert.Contains(waiting.WaitForEnd(12), new[] { 130, 143 });
        Assert.Equal("", waiting.Out);
        holder.Signal(Signals.Term);
        Assert.Equal(143, holder.WaitForEnd(12));
    }

    [Fact]
    public void The_command_ends_with_all_that_it_started_when_the_lock_is_lost()
    {
        using var mortal = new ServedMember();
        string[] words = ["lock", "lost", "--", "sh", "-c", Works];
        using var command = Command.Start(mortal.Asking(words, ";sessionTimeout=00:00:01"));
        command.WaitFor(said => said.EndsWith('\n'));
        int started = int.Parse(command.Out.Split(' ')[0], CultureInfo.InvariantCulture);
        Assert.True(Signals.Send(started, 0));
        mortal.Kill();
        Assert.Equal(123, command.WaitForEnd(30));
        Assert.StartsWith("quorate: the command was killed because the lock lost was lost", command.Error, StringComparison.Ordinal);
        Assert.True(HasEnded(started));
    }

    [Theory]
    [InlineData("no-such-command-here", 127, "no-such-command-here: command not found")]
    [InlineData("/no/such/command", 127, "/no/such/command: ")]
    [InlineData("/etc/passwd", 126, "/etc/passwd: ")]
    public void A_command_that_cannot_start_is_said_as_a_shell_does(string command, int code, string what)
    {
        var ended = member.Run("lock", "starts", "--", command);
        Assert.Equal((code, ""), (ended.Code, ended.Out));
        Assert.StartsWith("quorate: " + what, ended.Error, StringComparison.Ordinal);
    }

    /// <summary>Gone, or dead and not yet collected by whoever inherits it.</summary>
    private static bool HasEnded(int process)
    {
        for (int i = 0; i < 500 && Signals.Send(process, 0); i++)
        {
            string status = $"/proc/{process}/stat";
            if (File.Exists(status) && File.ReadAllText(status).Contains(") Z ", StringComparison.Ordinal))
                return true;
            Thread.Sleep(10);
        }
        return !Signals.Send(process, 0);
    }
}
