using System.Diagnostics;
using System.Globalization;
using Quorate.Cli.Serve;
using Quorate.Commands;

namespace Quorate.Cli.Dev;

/// <summary>
/// Supervises the members of a local cluster: starts them, copies their output, restarts them when they exit, and stops them.
/// </summary>
internal sealed class DevSession(LocalCluster cluster, Demo? demo, bool showsLogs)
{
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan s_demoGrace = TimeSpan.FromSeconds(1);

    /// <summary>The time until a member restarts. In a demo it is long enough to see the failure in the console.</summary>
    private readonly TimeSpan _restartDelay = TimeSpan.FromSeconds(demo is null ? 2 : 10);
    private readonly int[] _pids = new int[cluster.Count];
    private readonly TaskCompletionSource[] _ready =
    [
        .. Enumerable
            .Range(0, cluster.Count)
            .Select(static _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)),
    ];

    public async Task<int> RunAsync(CancellationToken cancelled)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        using var stopMembers = new CancellationTokenSource();
        DevLog.Line(
            -1,
            $"{cluster.Count} members, data in {cluster.Directory}; a killed member restarts after "
                + $"{_restartDelay.TotalSeconds} s; press Ctrl-C to stop"
        );
        var members = Task.WhenAll(
            Enumerable
                .Range(0, cluster.Count)
                .Select(i => Task.Run(() => SuperviseAsync(i, ending, stopMembers.Token), CancellationToken.None))
        );
        var clients = RunWhenReadyAsync(ending.Token);
        await Task.WhenAny(members, Task.Delay(Timeout.Infinite, ending.Token));
        // The demo closes its sessions first. Without a quorum it cannot, and they expire after the next start.
        await Task.WhenAny(clients, Task.Delay(s_demoGrace, CancellationToken.None));
        await stopMembers.CancelAsync();
        int[] codes = await members;
        DevLog.Line(-1, "all members stopped");
        if (clients.IsFaulted)
            await clients;
        return codes.Max();
    }

    /// <summary>Runs the demo, and prints the instructions after the startup log. One member that fails only delays them.</summary>
    private async Task RunWhenReadyAsync(CancellationToken ending)
    {
        var ready = Array.ConvertAll(_ready, static member => member.Task);
        await Task.WhenAny(ready).WaitAsync(ending);
        await Task.WhenAny(Task.WhenAll(ready), Task.Delay(s_grace, ending));
        ending.ThrowIfCancellationRequested();
        if (demo is null)
            PrintInstructions();
        else
            await demo.RunAsync(PrintInstructions, ending);
    }

    private void PrintInstructions()
    {
        if (!showsLogs)
        {
            int ready = _ready.Count(static member => member.Task.IsCompleted);
            DevLog.Line(-1, $"{ready} of {cluster.Count} members are ready; start with --logs to see their logs");
            DevLog.Line(-1, "clients: " + string.Join(',', Enumerable.Range(0, cluster.Count).Select(cluster.ZooKeeper)));
        }
        DevLog.Line(-1, "console: " + string.Join("  ", Enumerable.Range(0, cluster.Count).Select(i => $"http://{cluster.Http(i)}/")));
        if (demo is null)
            return;
        string kill = OperatingSystem.IsWindows() ? "taskkill /F /PID" : "kill -9";
        DevLog.Line(-1, $"the demo is running; kill a member and watch the console (it restarts after {_restartDelay.TotalSeconds} s):");
        for (int i = 0; i < cluster.Count; i++)
            DevLog.Line(-1, $"    {kill} {_pids[i]}    # member {i + 1}");
        if (!OperatingSystem.IsWindows())
            DevLog.Line(-1, "for a longer outage, pause it with kill -STOP, and resume it with kill -CONT");
    }

    /// <summary>Runs and restarts one member. A configuration error on its first start stops the whole cluster.</summary>
    private async Task<int> SuperviseAsync(int index, CancellationTokenSource ending, CancellationToken stop)
    {
        for (bool first = true; ; first = false)
        {
            int code;
            using (var process = cluster.Start(index))
            {
                _pids[index] = process.Id;
                DevLog.Line(index, "started, pid " + process.Id.ToString(CultureInfo.InvariantCulture));
                var copying = Task.WhenAll(
                    CopyAsync(process.StandardOutput, index, showsLogs),
                    CopyAsync(process.StandardError, index, isShown: true)
                );
                code = await WaitForExitAsync(process, stop);
                await copying;
            }
            if (ending.IsCancellationRequested)
                return code is 0 or 137 or 143 ? 0 : code;
            DevLog.Line(index, "exited with code " + code.ToString(CultureInfo.InvariantCulture));
            if (first && code == Program.UsageError)
            {
                await ending.CancelAsync();
                return code;
            }
            await Task.Delay(_restartDelay, ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ending.IsCancellationRequested)
                return 0;
        }
    }

    /// <summary>Waits for the process to exit. On cancellation it sends SIGTERM, and SIGKILL after the grace period.</summary>
    private static async Task<int> WaitForExitAsync(Process process, CancellationToken ending)
    {
        var ended = process.WaitForExitAsync(CancellationToken.None);
        await ended.WaitAsync(ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!ended.IsCompleted && !Signals.Send(process.Id, Signals.Term))
            process.StandardInput.Close(); // Windows has no SIGTERM, but a member also stops at the end of its input
        await ended.WaitAsync(s_grace, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!ended.IsCompleted)
            Signals.Send(process.Id, Signals.Kill);
        await ended;
        return process.ExitCode;
    }

    private async Task CopyAsync(StreamReader from, int index, bool isShown)
    {
        while (await from.ReadLineAsync() is { } line)
        {
            if (isShown || ServeLog.IsError(line))
                DevLog.Line(index, line);
            if (line.Contains("ready: id=", StringComparison.Ordinal))
                _ready[index].TrySetResult();
        }
    }
}
