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

    public static async Task<int> RunAsync(LocalCluster cluster, DevLog log, CancellationToken cancelled)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        var members = new Task<int>[cluster.Count];
        log.Line(-1, string.Create(CultureInfo.InvariantCulture, $"{cluster.Count} members, data in {cluster.Directory}; a killed member "
            + $"restarts after {s_restartDelay.TotalSeconds} s; press Ctrl-C to stop"));
        for (int i = 0; i < members.Length; i++)
        {
            int index = i;
            members[i] = Task.Run(() => SuperviseAsync(cluster, index, log, ending), CancellationToken.None);
        }
        int[] codes = await Task.WhenAll(members).ConfigureAwait(false);
        log.Line(-1, "all members stopped");
        return codes.Max();
    }

    /// <summary>Runs and restarts one member. A configuration error on its first start stops the whole cluster.</summary>
    private static async Task<int> SuperviseAsync(LocalCluster cluster, int index, DevLog log, CancellationTokenSource ending)
    {
        for (bool first = true; ; first = false)
        {
            int code;
            using (var process = cluster.Start(index))
            {
                log.Line(index, "started, pid " + process.Id.ToString(CultureInfo.InvariantCulture));
                var said = Task.WhenAll(CopyAsync(process.StandardOutput, index, log), CopyAsync(process.StandardError, index, log));
                code = await WaitForExitAsync(process, ending.Token).ConfigureAwait(false);
                await said.ConfigureAwait(false);
            }
            if (ending.IsCancellationRequested) return code is 0 or 137 or 143 ? 0 : code;
            log.Line(index, "exited with code " + code.ToString(CultureInfo.InvariantCulture));
            if (first && code == Program.UsageError)
            {
                await ending.CancelAsync().ConfigureAwait(false);
                return code;
            }
            await Task.Delay(s_restartDelay, ending.Token).ContinueWith(_ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default).ConfigureAwait(false);
            if (ending.IsCancellationRequested) return 0;
        }
    }

    /// <summary>Waits for the process to exit. On cancellation it sends SIGTERM, and SIGKILL after the grace period.</summary>
    private static async Task<int> WaitForExitAsync(Process process, CancellationToken ending)
    {
        var ended = process.WaitForExitAsync(CancellationToken.None);
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using (ending.Register(asked.SetResult))
        {
            if (await Task.WhenAny(ended, asked.Task).ConfigureAwait(false) != ended)
            {
                Signals.Send(process.Id, Signals.Term);
                if (await Task.WhenAny(ended, Task.Delay(s_grace, CancellationToken.None)).ConfigureAwait(false) != ended) Signals.Send(process.Id, Signals.Kill);
            }
        }
        await ended.ConfigureAwait(false);
        return process.ExitCode;
    }

    private static async Task CopyAsync(StreamReader from, int index, DevLog log)
    {
        while (await from.ReadLineAsync().ConfigureAwait(false) is { } line) log.Line(index, line);
    }
}
