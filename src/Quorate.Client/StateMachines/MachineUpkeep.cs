namespace Quorate.Client.StateMachines;

/// <summary>Runs a copy's comparisons, registration and snapshots, one round at a time.</summary>
internal sealed class MachineUpkeep
{
    private readonly MachineCopy _copy;
    private readonly CopyRoster _roster;
    private readonly LogFollower _follower;
    private readonly SnapshotComparer _comparer;
    private readonly SnapshotWriter _writer;
    private readonly TaskCompletionSource _firstRound = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _lastTurn = Task.CompletedTask;
    private long _reloadedFor;
    private long _retryAt;
    private int _failures;

    public MachineUpkeep(MachineCopy copy, CopyRoster roster, LogFollower follower)
    {
        (_copy, _roster, _follower) = (copy, roster, follower);
        _comparer = new(copy, roster);
        _writer = new(copy, roster, _comparer);
    }

    /// <summary>Gets the task that completes when a loaded copy has tried to register and to raise the version, or was refused.</summary>
    public Task FirstRound => _firstRound.Task;

    public async Task RunAsync(CancellationToken closing)
    {
        while (true)
        {
            var due = _copy.UpkeepDue.Next;
            await InTurnAsync(() => TryRoundAsync(closing), closing).ConfigureAwait(false);
            if (FirstRound.IsCompleted)
                await Task.Delay(_copy.Problems.Summary is null ? 20 : 500, closing).ConfigureAwait(false);
            await Signal.WaitBrieflyAsync(due, closing).ConfigureAwait(false);
        }
    }

    public Task CheckpointAsync(CancellationToken token) => InTurnAsync(() => StoreAsync(isForced: true, token), token);

    private async Task InTurnAsync(Func<Task> work, CancellationToken token)
    {
        var done = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        var earlier = Interlocked.Exchange(ref _lastTurn, done.Task.Unwrap());
        try
        {
            await earlier.WaitAsync(token).ConfigureAwait(false);
            await work().ConfigureAwait(false);
        }
        finally
        {
            done.SetResult(earlier);
        }
    }

    private async Task TryRoundAsync(CancellationToken closing)
    {
        var state = _copy.State;
        _copy.Problems.Set(Problem.Stalled, _copy.Applying is { IsStalled: true } ? MachineCopy.StalledText : null);
        try
        {
            await RoundAsync(state, closing).ConfigureAwait(false);
            _copy.Problems.Set(Problem.NotCompared, null);
        }
        catch (QuorateConfigurationException refusal)
        {
            _copy.Problems.Set(Problem.Stopped, $"is closed. {refusal.Message}");
            _firstRound.TrySetException(refusal);
            throw;
        }
        catch (Exception failure) when (!closing.IsCancellationRequested && failure is not ObjectDisposedException)
        {
            if (state is not null && !IsInterruption(failure))
                _copy.Problems.Set(Problem.NotCompared, $"cannot compare its copies. {failure.Message}", failure);
        }
        if (state is not null)
            _firstRound.TrySetResult();
    }

    /// <summary>The client reports these itself, and the next round repeats the work.</summary>
    private static bool IsInterruption(Exception failure) =>
        failure
            is QuorateUnavailableException { IsOutage: true }
                or QuorateOutcomeUnknownException
                or QuorateLostException
                or QuorateClusterReplacedException;

    private async Task RoundAsync(MachineState? state, CancellationToken token)
    {
        await _roster.RefreshAsync(token).ConfigureAwait(false);
        if (!FirstRound.IsCompleted)
            _roster.CheckFields();
        var catalog = state is null ? null : await _comparer.CompareAsync(state, token).ConfigureAwait(false);
        await _roster.RegisterAsync(_comparer.Position, token).ConfigureAwait(false);
        if (state is null || catalog is null)
            return;
        if (state.LoadedAt < catalog.RepairedAt)
        {
            if (_reloadedFor != catalog.RepairedAt)
                _follower.Reload();
            _reloadedFor = catalog.RepairedAt;
            return;
        }
        _reloadedFor = 0;
        if (_roster.IsReadOnly || !_writer.HasWork(state, catalog))
            EndFailures();
        else if (Environment.TickCount64 >= _retryAt)
            await StoreAsync(isForced: false, token).ConfigureAwait(false);
    }

    private async Task StoreAsync(bool isForced, CancellationToken token)
    {
        try
        {
            await _writer.RunAsync(isForced, token).ConfigureAwait(false);
            EndFailures();
        }
        catch (Exception failure)
            when (!isForced && !IsInterruption(failure) && failure is not (OperationCanceledException or ObjectDisposedException))
        {
            _retryAt = Environment.TickCount64 + (500 << Math.Min(_failures++, 5));
            _copy.Problems.Set(Problem.NotStored, $"cannot store a snapshot, so its log is not trimmed. {failure.Message}", failure);
        }
    }

    private void EndFailures()
    {
        (_failures, _retryAt) = (0, 0);
        _copy.Problems.Set(Problem.NotStored, null);
    }
}
