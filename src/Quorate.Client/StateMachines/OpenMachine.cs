using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;

namespace Quorate.Client.StateMachines;

/// <summary>Implements the calls of one copy, and owns its background tasks.</summary>
[RequiresUnreferencedCode(Codec.UsesReflection), RequiresDynamicCode(Codec.UsesReflection)]
internal sealed class OpenMachine<TState> : QuorateStateMachine<TState>, IDisposable
    where TState : class, new()
{
    private static readonly TimeSpan s_closeTimeout = TimeSpan.FromSeconds(5);
    private static MachineClass? s_class;
    private readonly CancellationTokenSource _closing = new();
    private readonly MachineCopy _copy;
    private readonly CommandSender _sender;
    private readonly CopyRoster _roster;
    private readonly MachineUpkeep _upkeep;
    private readonly Task _sending;
    private readonly Task _running;
    private int _isDisposed;
    private bool _hasTriedLastSnapshot;

    public OpenMachine(MachineStore store, CancellationToken? hostStarted = null)
    {
        _copy = new(store, s_class ??= new(typeof(TState)), hostStarted);
        _copy.Class.Hazards.ForEach(_copy.Problems.WarnOrRefuse);
        _roster = new(_copy);
        var follower = new LogFollower(_copy);
        var watch = new MachineWatch(_copy);
        _upkeep = new(_copy, _roster, follower, watch, _closing.Token);
        _sender = new(_copy, _roster, _upkeep);
        using (ExecutionContext.SuppressFlow())
        {
            _sending = Task.Run(_sender.RunAsync);
            _running = Task.Run(() => RunAsync(follower, watch));
        }
    }

    public override string CopyName => _copy.Name;

    public async Task OpenAsync(CancellationToken token)
    {
        try
        {
            do await _copy.CatchUpAsync(token).ConfigureAwait(false);
            while (!await Signal.WaitBrieflyAsync(_upkeep.FirstRound, token).ConfigureAwait(false));
        }
        finally
        {
            if (_upkeep.FirstRound.IsFaulted)
                await _upkeep.FirstRound.ConfigureAwait(false); // the refusal has closed the copy
        }
    }

    /// <summary>Waits for a limited time, and leaves the copy loading if the cluster is unavailable.</summary>
    public async Task TryOpenAsync(TimeSpan timeout, CancellationToken token)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(timeout);
        try
        {
            await OpenAsync(limit.Token).ConfigureAwait(false);
        }
        catch (Exception late) when (late is OperationCanceledException or QuorateUnavailableException && !token.IsCancellationRequested)
        {
            _copy.Problems.Warn("is not loaded yet. The application starts, and calls wait for the state.");
        }
    }

    public override Task<TResult> ExecuteAsync<TResult>(
        IStateMachineCommand<TResult> command,
        CancellationToken cancellationToken = default
    ) => SendAsync<TResult>(command, cancellationToken);

    public override Task ExecuteAsync(IStateMachineCommand command, CancellationToken cancellationToken = default) =>
        SendAsync<object>(command, cancellationToken);

    public override async Task<TResult> QueryAsync<TResult>(Func<TState, TResult> query, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        ThrowIfInCommand();
        while (true)
            if ((await _copy.CatchUpAsync(cancellationToken).ConfigureAwait(false)).TryQuery(query, CodecOf<TResult>(), out var result))
                return result;
    }

    public override TResult QueryLocal<TResult>(Func<TState, TResult> query)
    {
        ArgumentNullException.ThrowIfNull(query);
        if (_copy.State is { } state && state.TryQuery(query, CodecOf<TResult>(), out var result))
            return result;
        _copy.ThrowIfStopped();
        throw new QuorateUnavailableException($"Cannot query {_copy.Store}: this copy is being loaded. QueryAsync waits for that.");
    }

    public override async Task WaitUntilAsync(Func<TState, bool> condition, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(condition);
        while (true)
        {
            var changed = _copy.Changed.Next;
            _copy.ThrowIfStopped();
            if (_copy.State is { } state && state.TryQuery(condition, CodecOf<bool>(), out bool holds) && holds)
                return;
            _copy.Pacer.Demand();
            await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public override async Task CheckpointAsync(CancellationToken cancellationToken = default)
    {
        ThrowIfInCommand();
        await OpenAsync(cancellationToken).ConfigureAwait(false);
        await _upkeep.CheckpointAsync(SnapshotReason.Needed, cancellationToken).ConfigureAwait(false);
        if (_copy.Problems is { AffectsState: true, Summary: { } problem })
            throw new QuorateException(problem);
    }

    /// <summary>Stores the last commands as a snapshot, so that the next release does not have to apply them again.</summary>
    public async Task TryStoreSnapshotAsync(CancellationToken token)
    {
        if (_hasTriedLastSnapshot || _roster.IsReadOnly || !_upkeep.FirstRound.IsCompleted || _copy.State is null)
            return;
        _hasTriedLastSnapshot = true;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(s_closeTimeout);
        try
        {
            await _upkeep.CloseAsync(limit.Token).WaitAsync(limit.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            _copy.Problems.Warn($"closes without a final snapshot. Its commands stay in the log. {failure.Message}");
        }
    }

    public override async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;
        _sender.Close();
        await _sending.WaitAsync(s_closeTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // later commands fail below
        await TryStoreSnapshotAsync(CancellationToken.None).ConfigureAwait(false);
        _copy.Close();
        await _closing.CancelAsync().ConfigureAwait(false);
        await Signal.WaitBrieflyAsync(_running, CancellationToken.None).ConfigureAwait(false); // in an outage, it ends with the session
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private static void ThrowIfInCommand()
    {
        if (MachineState.IsApplying)
            throw new InvalidOperationException("A command cannot call a state machine, because every copy would make that call.");
    }

    /// <summary>The upkeep ends when the copy or its client is disposed, or when the copy was refused.</summary>
    private async Task RunAsync(LogFollower follower, MachineWatch watch)
    {
        var others = Task.WhenAll(follower.RunAsync(_closing.Token), watch.RunAsync(_closing.Token), _sending);
        await _upkeep.RunAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _copy.Close();
        _sender.Close();
        await _closing.CancelAsync().ConfigureAwait(false);
        await _roster.DisposeAsync().ConfigureAwait(false);
        await others.ConfigureAwait(false);
    }

    private async Task<TResult> SendAsync<TResult>(IStateMachineCommand command, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(command);
        ThrowIfInCommand();
        var (bytes, decoded) = _copy.Class.Encode(command);
        var pending = new PendingCommand(bytes, decoded, token);
        if (!_upkeep.FirstRound.IsCompletedSuccessfully)
            await OpenAsync(token).ConfigureAwait(false);
        for (; ; pending = new(bytes, decoded, token))
        {
            _sender.Enqueue(pending);
            try
            {
                await pending.Task.WaitAsync(token).ConfigureAwait(false);
                break;
            }
            catch (QuorateUnavailableException unsent) when (unsent.IsOutage && token.CanBeCanceled)
            {
                await _copy.CatchUpAsync(token).ConfigureAwait(false); // a call with a token waits through an outage
            }
        }
        var (result, thrown) = pending.Outcome!.Value;
        if (thrown is not null)
            ExceptionDispatchInfo.Throw(thrown);
        return result is null ? default! : (TResult)result;
    }

    private Codec CodecOf<TResult>() => Results<TResult>.Codec ??= _copy.Class.CreateResultCodec(typeof(TResult));

    private static class Results<TResult>
    {
        public static Codec? Codec { get; set; }
    }
}
