using System.Diagnostics;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Cli.Dev;

/// <summary>
/// Supervises the members of a local cluster: starts them, copies their output, restarts them when they exit, and stops them.
/// </summary>
internal static class DevSession
{
    private static readonly TimeSpan s_restartDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(6);

    public static async Task<int> RunAsync(LocalCluster cluster, CancellationToken cancelled)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        DevLog.Line(-1, $"{cluster.Count} members, data in {cluster.Directory}; a killed member restarts after "
            + $"{s_restartDelay.TotalSeconds} s; press Ctrl-C to stop");
        int[] codes = await Task.WhenAll(
            Enumerable.Range(0, cluster.Count).Select(i => Task.Run(() => SuperviseAsync(cluster, i, ending), CancellationToken.None)));
        DevLog.Line(-1, "all members stopped");
        return codes.Max();
    }

    /// <summary>Runs and restarts one member. A configuration error on its first start stops the whole cluster.</summary>
    private static async Task<int> SuperviseAsync(LocalCluster cluster, int index, CancellationTokenSource ending)
    {
        for (bool first = true; ; first = false)
        {
            int code;
            using (var process = cluster.Start(index))
            {
                DevLog.Line(index, "started, pid " + process.Id.ToString(CultureInfo.InvariantCulture));
                var copying = Task.WhenAll(CopyAsync(process.StandardOutput, index), CopyAsync(process.StandardError, index));
                code = await WaitForExitAsync(process, ending.Token);
                await copying;
            }
            if (ending.IsCancellationRequested) return code is 0 or 137 or 143 ? 0 : code;
            DevLog.Line(index, "exited with code " + code.ToString(CultureInfo.InvariantCulture));
            if (first && code == Program.UsageError)
            {
                await ending.CancelAsync();
                return code;
            }
            await Task.Delay(s_restartDelay, ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ending.IsCancellationRequested) return 0;
        }
    }

    /// <summary>Waits for the process to exit. On cancellation it sends SIGTERM, and SIGKILL after the grace period.</summary>
    private static async Task<int> WaitForExitAsync(Process process, CancellationToken ending)
    {
        var ended = process.WaitForExitAsync(CancellationToken.None);
        await ended.WaitAsync(ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!ended.IsCompleted) Signals.Send(process.Id, Signals.Term);
        await ended.WaitAsync(s_grace, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!ended.IsCompleted) Signals.Send(process.Id, Signals.Kill);
        await ended;
        return process.ExitCode;
    }

    private static async Task CopyAsync(StreamReader from, int index)
    {
        while (await from.ReadLineAsync() is { } line) DevLog.Line(index, line);
    }
}
