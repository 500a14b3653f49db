using System.Diagnostics;
using System.Runtime.ExceptionServices;

namespace Quorate.Testing;

/// <summary>Runs a test without faults, then with each possible fault, and then with combinations (testing.md §4).</summary>
internal sealed class FaultSearch(
    Func<QuorateInMemoryCluster, Task> test,
    QuorateFaultOptions options,
    ClusterSupply clusters,
    CancellationToken cancellationToken
)
{
    private const int MaxFaults = 3;

    private QuorateFaultReport _report = new(0, QuorateFaults.None, 0);

    /// <summary>The first run that ended with an injected error. A wrong result in a later run says more, so the search continues.</summary>
    private QuorateFaultException? _unhandled;

    public async Task<QuorateFaultReport> RunAsync()
    {
        if (string.IsNullOrWhiteSpace(options.Replay))
            await SearchAsync().ConfigureAwait(false);
        else if (!(await RunAsync(FaultPoint.Parse(options.Replay)).ConfigureAwait(false)).IsComplete)
            throw new InvalidOperationException($"Cannot replay \"{options.Replay}\": the test did not make such a call. Remove Replay.");
        if (_unhandled is not null)
            throw _unhandled;
        return _report.Injected != QuorateFaults.None
            ? _report
            : throw new InvalidOperationException(
                $"No fault was injected, because the test repeats no call to which the faults {options.Faults} apply. Use a client from "
                    + "cluster.Connect() or services.UseQuorateInMemory(cluster)."
            );
    }

    private async Task SearchAsync()
    {
        var combinations = new List<(FaultPoint[] Earlier, FaultPoint Last)>();
        var first = await RunAsync([]).ConfigureAwait(false);
        foreach (var (_, point) in ExtensionsOf(first))
        {
            var run = await RunAsync([point]).ConfigureAwait(false);
            if (!run.HasCall(point.Call))
                run = await RunAsync([first.WithoutName(point)]).ConfigureAwait(false);
            combinations.AddRange(ExtensionsOf(run));
            if (point.Fault == QuorateFaults.LostLock && options.Combinations > 0)
                await PauseSuccessorAsync(run, point).ConfigureAwait(false);
        }
        var random = new Prng(unchecked((ulong)options.Seed));
        for (int i = 0; i < options.Combinations && combinations.Count > 0 && _unhandled is null; i++)
        {
            int index = (int)random.Below(combinations.Count);
            var (earlier, last) = combinations[index];
            combinations.RemoveAt(index);
            combinations.AddRange(ExtensionsOf(await RunAsync([.. earlier, last]).ConfigureAwait(false)));
        }
    }

    /// <summary>Pauses the successor at the former holder's call, so that a stale write lands between its read and its write.</summary>
    private async Task PauseSuccessorAsync(FaultSchedule run, FaultPoint loss)
    {
        var pauses = ExtensionsOf(run).Select(static plan => plan.Last).Where(static next => next.Fault == QuorateFaults.Pause);
        foreach (var pause in pauses.Where(next => next.Call == loss.Call).Take(1))
            await RunAsync([loss, pause]).ConfigureAwait(false);
    }

    /// <summary>Lists the plans that add one fault to a run. They include the calls with which the application has recovered.</summary>
    private IEnumerable<(FaultPoint[] Earlier, FaultPoint Last)> ExtensionsOf(FaultSchedule run) =>
        run is { IsComplete: true, Injected: { Length: < MaxFaults } earlier }
            ? run.Further.Where(point => options.Faults.HasFlag(point.Fault)).Select(point => (earlier, point))
            : [];

    private async Task<FaultSchedule> RunAsync(FaultPoint[] plan)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var cluster = await clusters.TakeAsync().ConfigureAwait(false);
        var schedule = new FaultSchedule(plan);
        cluster.Faults = new FaultRun(cluster.Members, schedule);
        var failure = await TryTestAsync(cluster).ConfigureAwait(false);
        schedule.End();
        failure = await cluster.Faults.Callbacks.JudgeAsync().ConfigureAwait(false) ?? failure;
        clusters.Return(cluster);
        cancellationToken.ThrowIfCancellationRequested();
        _report = new(_report.Runs + 1, _report.Injected | schedule.Faults, _report.Incomplete + (schedule.IsComplete ? 0 : 1));
        if (failure is not null && plan.Length == 0)
            ExceptionDispatchInfo.Throw(failure);
        if (failure is not null)
            await ReportAsync(schedule, failure).ConfigureAwait(false);
        return schedule;
    }

    private async Task ReportAsync(FaultSchedule schedule, Exception failure)
    {
        var report = FaultMessage.Create(schedule, _report.Runs, failure);
        if (FaultRun.IsReportedFault(failure) && failure is not OperationCanceledException)
        {
            _unhandled ??= report;
            return;
        }
        if (_report.Runs == 2)
            await CheckIndependenceAsync().ConfigureAwait(false);
        throw report;
    }

    /// <summary>A test that keeps state between its runs fails in the second one, and the fault of that run is not the cause.</summary>
    private async Task CheckIndependenceAsync()
    {
        try
        {
            await RunAsync([]).ConfigureAwait(false);
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            throw FaultMessage.Create(new FaultSchedule([]), _report.Runs, failure);
        }
    }

    /// <summary>Runs the test without the caller's synchronization context, whose only thread a fault could block.</summary>
    private async Task<Exception?> TryTestAsync(QuorateInMemoryCluster cluster)
    {
        var running = Task.Run(() => test(cluster), cancellationToken);
        var timeout = Debugger.IsAttached ? Timeout.InfiniteTimeSpan : options.RunTimeout;
        await running.WaitAsync(timeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!running.IsCompleted)
            return new TimeoutException($"The test did not end within the RunTimeout of {options.RunTimeout}.");
        try
        {
            await running.ConfigureAwait(false);
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }
}
