using System.Net;
using System.Net.Sockets;
using Quorate.Commands;

namespace Quorate.Cli.Tests.Processes;

/// <summary>Interrupts commands that wait, and checks their exit codes and what they leave behind (command-line.md §3).</summary>
[Trait("Tier", "Slow"), Trait("Platform", "Linux")]
public sealed class SignalTests(StreamTests.Data data) : IClassFixture<StreamTests.Data>, IDisposable
{
    private readonly Bash _bash = new(data.Member.Servers);

    [Theory]
    [InlineData("backup out", 3, 131)]
    [InlineData("export out --map m", 10, 138)]
    [InlineData("status", 15, 130)]
    [InlineData("map get m k", 1, 129)]
    [FullData("backup out", 1, 130)]
    [FullData("backup out", 2, 130)]
    [FullData("backup out", 12, 140)]
    [FullData("backup out", 14, 142)]
    [FullData("backup out", 24, 152)]
    [FullData("backup out", 64, 192)]
    [FullData("members", 2, 130)]
    [FullData("map get m k", 15, 143)]
    [FullData("lock job touch out", 14, 142)]
    public async Task A_command_that_waits_for_a_member_ends_and_leaves_no_file(string command, int signal, int code)
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        using var waiting = _bash.Start($"exec quorate {command} --servers {silent.LocalEndpoint}");
        using var connection = await silent.AcceptSocketAsync().WaitAsync(Wait.Timeout);
        waiting.Signal(signal);
        Assert.Equal(code, waiting.WaitForExitCode());
        Assert.Empty(_bash.Files);
    }

    [Fact]
    public void A_command_whose_reader_has_stopped_reading_can_be_interrupted()
    {
        using var watch = _bash.Start("exec quorate map watch big > >(head -c 1 >&2; exec tail --pid $$ -f /dev/null)");
        watch.WaitForOutput("k");
        watch.Signal(Signals.Term);
        Assert.Equal(130, watch.WaitForExitCode(15));
    }

    [Fact]
    public void A_signal_during_a_command_ends_the_shell()
    {
        using var shell = _bash.Start("exec quorate shell <<<$'map watch small\\nmap list small'");
        shell.WaitForOutput("k\tv\n");
        shell.Signal(Signals.Term);
        Assert.Equal((130, "k\tv\n"), (shell.WaitForExitCode(), shell.Output));
    }

    [Fact]
    public void A_member_stops_cleanly_on_a_signal_that_requests_no_stop_but_does_not_report_success()
    {
        using var serve = _bash.Start("exec quorate serve --storage memory --zookeeper 127.0.0.1:0 --http none --pid-file pid");
        serve.WaitForOutput("ready: ");
        serve.Signal(12);
        Assert.Equal(140, serve.WaitForExitCode());
        Assert.Empty(_bash.Files);
    }

    [Fact]
    public void An_interrupted_search_does_not_report_success()
    {
        using var explore = ManagedCommand.Start("explore", "--protocol", "raft", "--members", "5", "--crashes", "3");
        explore.WaitForOutput("depth");
        explore.Signal(Signals.Term);
        Assert.Equal(130, explore.WaitForExitCode());
    }

    [Fact]
    public async Task The_workers_of_a_simulation_do_not_keep_a_failed_command_running()
    {
        var isBackground = new TaskCompletionSource<bool>();
        Lab.Sim.SimThreads.Start(1, () => isBackground.SetResult(Thread.CurrentThread.IsBackground));
        Assert.True(await isBackground.Task);
    }

    [Fact]
    public Task An_interrupted_search_for_planted_bugs_stops_its_child() =>
        Assert.ThrowsAsync<OperationCanceledException>(() =>
            Task.Run(() => Lab.Sim.PlantedBuild.Start("sleep", ["90"], null, new CancellationToken(true))).WaitAsync(Wait.Timeout)
        );

    [Fact]
    public void Dev_runs_through_the_dotnet_host_and_outlives_the_reader_of_its_log()
    {
        using var cluster = new DevCluster(1);
        string arguments = string.Join(' ', cluster.Command("--nodes", "1", "--set", "storage=memory"));
        using var dev = _bash.Start(
            $"exec dotnet {TestedCommand.Managed}.dll {arguments} > >(sed '/ready: \\|exited/q'; exec <&-; echo closed)"
        );
        dev.WaitForOutput("closed\n");
        Assert.Contains("ready: ", dev.Output);

        _bash.Run($"quorate status --http {cluster.HttpAddress(1)}").AssertSuccess();

        dev.Signal(Signals.Term);
        Assert.Equal(0, dev.WaitForExitCode());
        Assert.False(Signals.Send(int.Parse(dev.Output.Split("started, pid ")[1].Split('\n')[0]), 0));
    }

    public void Dispose() => _bash.Dispose();
}
