namespace Quorate.Report.Pauses;

/// <summary>
/// Runs scenarios on one system. Quorate gets a new cluster for each. A peer needs a long warm-up, so it keeps its cluster until a
/// scenario kills a server or fails.
/// </summary>
internal sealed class TrialRunner(Run run, string system) : IAsyncDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);
    private Cluster? _cluster;

    public async Task<TrialResult> RunAsync(Scenario scenario, bool hasProbes = true)
    {
        run.Log($"{scenario.Name} on {system}");
        if (_cluster is null)
        {
            _cluster = await PauseSystem.StartAsync(run, system, scenario.HeapMiB);
            await PauseSystem.WarmUpAsync(run, _cluster);
        }
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(run.Cancelled);
        timeout.CancelAfter(s_timeout);
        using var trial = new Trial(_cluster, hasProbes, timeout.Token);
        await RecordFailureAsync(trial, system == PauseSystem.EtcdName ? scenario.OnEtcd! : scenario.RunAsync);
        await timeout.CancelAsync(); // stops what a failed scenario has left running
        if (!KeepsCluster(trial))
            await DisposeAsync();
        return trial.Result;
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _cluster = null;
    }

    private bool KeepsCluster(Trial trial) => system != PauseSystem.QuorateName && !trial.HasKilled && trial.Result.Failure is null;

    private async Task RecordFailureAsync(Trial trial, Func<Trial, Task> scenario)
    {
        try
        {
            await scenario(trial).WaitAsync(trial.Cancelled);
            if (KeepsCluster(trial))
                await trial.Clients.CloseSessionsAsync();
        }
        catch (Exception error) when (!run.Cancelled.IsCancellationRequested)
        {
            trial.Result.Failure = trial.Cancelled.IsCancellationRequested
                ? $"it did not finish within {s_timeout.TotalSeconds} s"
                : error.Message.Split('\n')[0];
            run.Log($"the scenario failed: {error}");
        }
    }
}
