namespace Quorate.Client.StateMachines;

/// <summary>Runs a copy's comparisons, registration and snapshots, one round at a time.</summary>
internal sealed class MachineUpkeep
{
    private static readonly TimeSpan s_roundTimeout = TimeSpan.FromSeconds(10);
    private readonly MachineCopy _copy;
    private readonly CopyRoster _roster;
    private readonly LogFollower _follower;
    private readonly MachineWatch _watch;
    private readonly CancellationToken _closing;
    private readonly SnapshotComparer _comparer;
    private readonly SnapshotWriter _writer;
    private readonly TaskCompletionSource _firstRound = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _lastTurn = Task.CompletedTask;

    /// <summary>The catalog of the last comparison, or null if the next round must read the catalog and the registrations.</summary>
    private Catalog? _catalog;
    private long _retryAt;
    private int _failures;

    public MachineUpkeep(MachineCopy copy, CopyRoster roster, LogFollower follower, MachineWatch watch, CancellationToken closing)
    {
        (_copy, _roster, _follower, _watch, _closing) = (copy, roster, follower, watch, closing);
        _comparer = new(copy, roster);
        _writer = new(copy, roster, _comparer);
    }

    /// <summary>Gets the task that completes when a loaded copy has tried to register and to create the machine, or was refused.</summary>
    public Task FirstRound => _firstRound.Task;

    public async Task RunAsync()
    {
        for (var due = Task.CompletedTask; ; )
        {
            (var earlier, due) = (due, _copy.UpkeepDue.Next);
            await InTurnAsync(() => TryRoundAsync(mustRead: earlier.IsCompleted, _closing), _closing).ConfigureAwait(false);
            if (FirstRound.IsCompleted)
                await Task.Delay(_copy.Problems.AffectsState ? 500 : 20, _closing).ConfigureAwait(false);
            await Signal.WaitBrieflyAsync(due, _closing).ConfigureAwait(false);
        }
    }

    public Task CheckpointAsync(SnapshotReason reason, CancellationToken token) => InTurnAsync(() => StoreAsync(reason, token), token);

    /// <summary>Stores a last snapshot. If an older copy must store it, compares it, because no later copy knows this one's results.</summary>
    public async Task CloseAsync(CancellationToken token)
    {
        await CheckpointAsync(SnapshotReason.Closing, token).ConfigureAwait(false);
        while (_copy is { IsInUse: true, Problems.AffectsState: false, State: { } state } && AwaitsOlderCopy(state))
        {
            await Task.Delay(50, token).ConfigureAwait(false);
            await InTurnAsync(() => TryRoundAsync(mustRead: true, token), token).ConfigureAwait(false);
        }
    }

    /// <summary>Trims the log after a full cluster has refused a command. Returns false if no snapshot can be stored.</summary>
    public async Task<bool> TryFreeMemoryAsync()
    {
        _copy.NeedsSpace = true;
        return await TryRoundNowAsync(mustRead: false).ConfigureAwait(false) && _failures == 0;
    }

    public Task ReadAgainAsync() => TryRoundNowAsync(mustRead: true);

    private async Task<bool> TryRoundNowAsync(bool mustRead)
    {
        var round = InTurnAsync(() => TryRoundAsync(mustRead, _closing), _closing);
        await round.WaitAsync(s_roundTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the round reports its own failure
        return round.IsCompletedSuccessfully;
    }

    private bool AwaitsOlderCopy(MachineState state) =>
        _comparer.Position < state.Checkpoint.Info.Position
        && state.Version < _copy.Class.Version
        && _roster.Others.Exists(other => other.Serves && other.Copy.Version == state.Version);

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

    private async Task TryRoundAsync(bool mustRead, CancellationToken closing)
    {
        var state = _copy.State;
        _copy.Problems.Set(Problem.Stalled, _copy.DescribeStall());
        if (_watch.TakeChange() || mustRead || _roster.HasOlderCopy || !FirstRound.IsCompleted || !_comparer.Knows(state))
            _catalog = null;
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
            _catalog = null;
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
        var loaded = state ?? _copy.Applying;
        var catalog = _catalog ??= await ReadAsync(state, token).ConfigureAwait(false);
        await _roster.RegisterAsync(_comparer.Position, token).ConfigureAwait(false);
        if (loaded is not null && catalog.Voids(loaded))
            _follower.Reload(loaded, catalog);
        else if (state is null)
            return;
        else if (_roster.IsReadOnly || !_writer.HasWork(state, catalog))
            EndFailures();
        else if (Environment.TickCount64 >= _retryAt)
            await StoreAsync(SnapshotReason.Due, token).ConfigureAwait(false);
    }

    private async Task<Catalog> ReadAsync(MachineState? state, CancellationToken token)
    {
        await _roster.RefreshAsync(token).ConfigureAwait(false);
        if (!FirstRound.IsCompleted)
            _roster.CheckFields();
        return await (state is null ? _copy.Store.ReadCatalogAsync(token) : _comparer.CompareAsync(state, token)).ConfigureAwait(false);
    }

    private async Task StoreAsync(SnapshotReason reason, CancellationToken token)
    {
        _catalog = null;
        try
        {
            await _writer.RunAsync(reason, token).ConfigureAwait(false);
            EndFailures();
        }
        catch (Exception failure)
            when (reason == SnapshotReason.Due
                && !IsInterruption(failure)
                && failure is not (OperationCanceledException or ObjectDisposedException)
            )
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
