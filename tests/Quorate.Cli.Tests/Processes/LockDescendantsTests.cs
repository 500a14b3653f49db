using Quorate.Cli.Locking;

namespace Quorate.Cli.Tests.Processes;

/// <summary>Ends <c>quorate lock</c> in every way, and checks that no descendant runs when the lock passes on (command-line.md §4).</summary>
[Trait("Tier", "Slow"), Trait("Platform", "Linux")]
public sealed class LockDescendantsTests(ServedMember member) : IClassFixture<ServedMember>, IDisposable
{
    /// <summary>
    /// Starts a child, an orphan, and an orphan in another session. They inherit a file lock, which is free only after all have exited.
    /// </summary>
    private const string Workers =
        "exec 9>resource; flock 9; sleep 90 & (sleep 90 &); (setsid sh -c 'touch detached; exec sleep 90' &); "
        + "until [ -e detached ]; do sleep 0.01; done; echo guard $PPID";

    private const string IsFree = "flock --nonblock resource true";

    private readonly Bash _bash = new(member.Servers + ";sessionTimeout=00:00:03");
    private readonly string _lock = $"job-{Guid.NewGuid():N}";

    [Fact]
    public void Breaking_the_lock_kills_orphans()
    {
        using var holder = Hold("wait");
        _bash.Run($"quorate break lock {_lock} --yes").AssertSuccess();
        AssertNextHolderIsAlone();
        Assert.Equal(123, holder.WaitForExitCode());
    }

    [Theory]
    [InlineData("kill -KILL {0}")]
    [InlineData("kill -KILL -- -{0}")]
    [InlineData("while kill -SEGV {0}; do sleep 0.05; done")] // the runtime returns from the first one, and expects the fault to recur
    [FullData("while kill -ABRT {0}; do sleep 0.05; done")] // likewise, unless the command is native
    public void A_holder_that_dies_takes_its_command_with_it(string kill)
    {
        using var holder = Hold("wait");
        _bash.Run(string.Format(kill, holder.Pid)).AssertSuccess();
        _bash.Run("flock --timeout 10 resource true").AssertSuccess();
    }

    [Theory]
    [InlineData("kill -STOP -- -{0}")]
    [FullData("kill -STOP {0}")]
    public void The_command_of_a_stopped_holder_is_killed_before_the_lock_passes_on(string stop)
    {
        using var holder = Hold("wait");
        _bash.Run(string.Format(stop, holder.Pid)).AssertSuccess();
        AssertNextHolderIsAlone();
        holder.Signal(ChildProcess.SigCont);
        Assert.Equal(123, holder.WaitForExitCode());
        Assert.Equal($"quorate: {LockGuard.LostMessage(_lock)}\n", holder.Error);
    }

    [Fact]
    public void The_holder_kills_the_command_if_the_guard_dies_but_spares_its_other_children()
    {
        using var holder = Hold("wait", "2> >(cat; echo spared)");
        _bash.Run($"kill -KILL {holder.Output.Split(' ')[1]}").AssertSuccess();
        AssertNextHolderIsAlone();
        Assert.Equal(137, holder.WaitForExitCode());
        Wait.Until(() => holder.Output.EndsWith("spared\n"));
    }

    [Theory]
    [InlineData("exit 7")]
    [FullData("trap '' TERM; sleep 90 & exit 7")]
    public void Processes_that_outlive_the_command_are_stopped_before_the_release(string end)
    {
        using var holder = Hold(end);
        AssertNextHolderIsAlone();
        Assert.Equal(7, holder.WaitForExitCode());
        Assert.Contains("left processes running", holder.Error);
    }

    [Theory]
    [InlineData("TERM")]
    [InlineData("USR1")]
    [FullData("HUP")]
    [FullData("INT")]
    [FullData("QUIT")]
    [FullData("USR2")]
    [FullData("ALRM")]
    [InlineData("35")]
    public void A_signal_reaches_the_command(string signal)
    {
        using var holder = Hold("wait", trap: $"trap 'exit 9' {signal};");
        _bash.Run($"kill -{signal} {holder.Pid}").AssertSuccess();
        Assert.Equal(9, holder.WaitForExitCode(20));
        _bash.Run(IsFree).AssertSuccess();
    }

    [Fact]
    public void The_command_has_the_signal_actions_and_descriptors_of_a_shell_s_child()
    {
        const string Show = "sh -c 'ls /proc/self/fd; trap; yes | head -1; kill -HUP $$; echo survived' 5</dev/null";

        // One shell runs both, because a shell inherits the files that the test host's runtime happens to have open.
        string[] outputs = _bash
            .Run($"exec 2>&1; nohup {Show} && echo NEXT && nohup quorate lock {_lock} -- {Show}")
            .AssertSuccess()
            .Split("NEXT\n");

        Assert.EndsWith("survived\n", outputs[0]);
        Assert.Equal(outputs[0], outputs[1]);
    }

    [Theory]
    [InlineData("ignore")]
    [InlineData("block")]
    public void The_exit_code_arrives_although_the_parent_has_disabled_SIGCHLD(string how) =>
        Assert.Equal(4, _bash.Run($"exec env --{how}-signal=CHLD quorate lock {_lock} -- sh -c 'exit 4'").Code);

    [Theory]
    [InlineData("holder")]
    [InlineData("guard")]
    public void A_descendant_that_keeps_replacing_itself_is_killed(string victim)
    {
        // Each generation ends the chain once the test's directory is gone.
        File.WriteAllText(_bash.PathOf("relay"), "[ -e relay ] || exit; [ $1 != 20 ] || echo relayed; exec setsid -f sh relay $(($1 + 1))");
        using var holder = Hold("sh relay 0; wait");
        holder.WaitForOutput("relayed");
        _bash.Run($"kill -KILL {(victim == "guard" ? holder.Output.Split(' ', '\n')[1] : $"{holder.Pid}")}").AssertSuccess();
        _bash.Run("flock --timeout 20 resource true").AssertSuccess();
    }

    [Fact]
    public void A_guard_without_a_free_descriptor_kills_all_descendants()
    {
        using var holder = Hold("wait");
        _bash.Run($"prlimit --nofile=3 --pid {holder.Output.Split(' ', '\n')[1]} && kill -KILL {holder.Pid}").AssertSuccess();
        _bash.Run("flock --timeout 20 resource true").AssertSuccess();
    }

    [Fact]
    public void Arguments_and_variables_that_are_not_UTF8_reach_the_command_unchanged()
    {
        const string Show = """sh -c 'printf %s "$V" "$@" | od -An -tx1' - $'a\xe9' $'a\xe8' é""";
        Assert.Equal("ff fe 61 e9 61 e8 c3 a9", _bash.Run($"V=$'\\xff\\xfe' quorate lock {_lock} -- {Show}").AssertSuccess().Trim());
    }

    [Fact]
    public void Control_C_also_stops_the_shell_loop_that_runs_the_command()
    {
        File.WriteAllText(_bash.PathOf("loop"), $"for i in 1 2; do quorate lock {_lock} -- sh -c 'echo running; exec sleep 90'; done");
        using var terminal = _bash.StartInTerminal("exec env --default-signal bash loop");
        terminal.WaitForOutput("running");
        terminal.WriteLine("\u0003");
        Assert.Equal(130, terminal.WaitForExitCode(20));
    }

    [Fact]
    public void An_interactive_command_reads_the_terminal_and_obeys_job_control()
    {
        using var bash = new Bash(member.Servers);
        File.WriteAllText(bash.PathOf("ask"), "trap 'echo interrupted; exit 9' INT; echo asking; while read line; do echo got $line; done");
        using var terminal = bash.StartInTerminal("env --default-signal bash --norc +o history -i");
        foreach (
            var (keys, answer) in new[]
            {
                ($"quorate lock {_lock} -- sh ask", "asking"),
                ("one", "got one"),
                ("\u001a", "Stopped"), // Ctrl-Z
                ("fg; echo code $?\ntwo", "got two"),
                ("\u0003", "code 9"), // Ctrl-C
            }
        )
        {
            terminal.WriteLine(keys);
            terminal.WaitForOutput(answer);
        }
        Assert.Contains("interrupted", terminal.Output);
    }

    [Fact]
    public void Without_adoption_an_orphan_is_found_if_it_was_seen_before()
    {
        using var root = _bash.Start("sh -c 'sleep 90 & echo $!; read line'; echo orphaned; read line");
        root.WaitForOutput("\n");
        var tree = new ProcessTree(root.Pid, adoptsOrphans: false);
        Assert.Equal(2, tree.Find().Count);
        root.WriteLine("");
        root.WaitForOutput("orphaned");
        Assert.Equal([int.Parse(root.Output.Split('\n')[0])], tree.Find());
        Assert.Empty(tree.Kill());
        Assert.Empty(tree.Find());
    }

    public void Dispose() => _bash.Dispose();

    /// <summary>Starts a holder in a process group of its own, and waits until its workers run.</summary>
    private ChildProcess Hold(string end, string redirection = "", string trap = "")
    {
        File.WriteAllText(_bash.PathOf("job"), $"{trap} {Workers}; {end}");
        var holder = _bash.Start($"exec setsid quorate lock {_lock} -- sh job {redirection}");
        holder.WaitForOutput("\n");
        return holder;
    }

    private void AssertNextHolderIsAlone() => _bash.Run($"quorate lock {_lock} -- {IsFree}").AssertSuccess();
}
