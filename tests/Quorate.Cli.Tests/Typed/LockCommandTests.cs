using System.Globalization;
using System.Text.Json;
using Quorate.Commands;

namespace Quorate.Cli.Tests.Typed;

/// <summary>Tests <c>quorate lock</c> with real commands against a real member.</summary>
[Trait("Tier", "Slow")]
public class LockCommandTests(ServedMember member) : IClassFixture<ServedMember>
{
    /// <summary>A script that starts a child, prints its process id and the fencing token, and waits for it.</summary>
    private const string LongScript = "sleep 90 >/dev/null 2>&1 & echo $! $QUORATE_FENCE; wait";

    [Theory]
    [InlineData("exit 0", 0)]
    [InlineData("exit 7", 7)]
    [InlineData("kill -9 $$", 137)]
    public void The_command_s_exit_code_is_passed_on(string script, int code) =>
        Assert.Equal((code, "", ""), member.Run("lock", "codes", "--", "sh", "-c", script));

    [Fact]
    public void Commands_run_one_at_a_time_with_increasing_tokens()
    {
        using var first = Command.Start(member.WithServers(["lock", "turns", "--", "sh", "-c", LongScript]));
        first.WaitFor(output => output.EndsWith('\n'));
        string[] output = first.Out.Trim().Split(' ');
        string token = output[1];
        var holder = JsonDocument.Parse(member.Run("holder", "lock", "turns", "--json").Out).RootElement;
        Assert.Equal(token, holder.GetProperty("token").GetString());
        Assert.Contains($"process {first.Pid}", holder.GetProperty("name").GetString(), StringComparison.Ordinal);
        Assert.Equal(
            (124, "", "quorate: lock turns is held by another client (see: quorate holder lock turns)\n"),
            member.Run("lock", "turns", "--wait", "0", "--", "echo", "ran")
        );

        using var second = Command.Start(member.WithServers(["lock", "turns", "--", "sh", "-c", "echo $QUORATE_FENCE"]));
        // On SIGTERM, it signals its command and that command's children, and releases the lock at once.
        first.Signal(Signals.Term);
        Assert.Equal(143, first.WaitForEnd(12));
        Assert.True(HasEnded(int.Parse(output[0], CultureInfo.InvariantCulture)));
        Assert.Equal(0, second.WaitForEnd(12));
        Assert.True(long.Parse(second.Out, CultureInfo.InvariantCulture) > long.Parse(token, CultureInfo.InvariantCulture));
        Assert.Equal((3, "", "quorate: lock turns is not held\n"), member.Run("holder", "lock", "turns"));
    }

    [Fact]
    public void A_command_that_is_interrupted_while_waiting_runs_nothing()
    {
        using var holder = Command.Start(member.WithServers(["lock", "queue", "--", "sh", "-c", LongScript]));
        holder.WaitFor(output => output.EndsWith('\n'));
        using var waiting = Command.Start(member.WithServers(["lock", "queue", "--", "echo", "ran"]));
        Thread.Sleep(500); // it must run nothing, whether or not it is already waiting
        waiting.Signal(Signals.Term);
        Assert.Contains(waiting.WaitForEnd(12), new[] { 130, 143 });
        Assert.Equal("", waiting.Out);
        holder.Signal(Signals.Term);
        Assert.Equal(143, holder.WaitForEnd(12));
    }

    [Fact]
    public void The_command_and_its_children_are_killed_when_the_lock_is_lost()
    {
        using var own = new ServedMember();
        string[] arguments = ["lock", "lost", "--", "sh", "-c", LongScript];
        using var command = Command.Start(own.WithServers(arguments, ";sessionTimeout=00:00:01"));
        command.WaitFor(output => output.EndsWith('\n'));
        int started = int.Parse(command.Out.Split(' ')[0], CultureInfo.InvariantCulture);
        Assert.True(Signals.Send(started, 0));
        own.Kill();
        Assert.Equal(123, command.WaitForEnd(30));
        Assert.StartsWith("quorate: the command was killed because the lock lost was lost", command.Error, StringComparison.Ordinal);
        Assert.True(HasEnded(started));
    }

    [Theory]
    [InlineData("no-such-command-here", 127, "no-such-command-here: command not found")]
    [InlineData("/no/such/command", 127, "/no/such/command: ")]
    [InlineData("/etc/passwd", 126, "/etc/passwd: ")]
    public void A_command_that_cannot_start_has_the_exit_code_of_a_shell(string command, int code, string message)
    {
        var result = member.Run("lock", "starts", "--", command);
        Assert.Equal((code, ""), (result.Code, result.Out));
        Assert.StartsWith("quorate: " + message, result.Error, StringComparison.Ordinal);
    }

    /// <summary>Returns whether the process has exited. It may still be a zombie.</summary>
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
