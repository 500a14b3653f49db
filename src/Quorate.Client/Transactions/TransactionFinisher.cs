using Quorate.Client.Core;
using Quorate.Wire;
using static Quorate.Client.CrossPartitionTransactions;

namespace Quorate.Client;

/// <summary>
/// Waits until the partitions have finished transactions, and then lets the root forget them (transactions.md §2). No caller waits for
/// this, and the members complete whatever fails here.
/// </summary>
internal sealed class TransactionFinisher(ConnectedClient client)
{
    /// <summary>The number of transactions that one Settle command names. It stays well within the members' row budget.</summary>
    private const int MaxSettled = 1_000;

    /// <summary>How long finished transactions are collected. A command for each would need a sync that delays the next one.</summary>
    private static readonly TimeSpan s_settleDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>How long disposing waits. After that the members are about to take over anyway.</summary>
    private static readonly TimeSpan s_drain = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HashSet<Task> _running = [];
    private readonly List<TransactionId> _finished = [];
    private readonly TaskCompletionSource _draining = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isCollecting;

    /// <summary>Takes over an attempt whose last round has been sent.</summary>
    public void Track(CommitAttempt attempt, Task lastRound) => Observe(TrackAsync(FinishAndSettleAsync(attempt, lastRound)));

    /// <summary>
    /// Waits briefly for the work that is under way. Without this, a client that is disposed right after a commit would leave its rows
    /// locked until the members notice.
    /// </summary>
    public async Task DrainAsync()
    {
        _draining.TrySetResult();
        Task all;
        lock (_gate)
            all = Task.WhenAll(_running);
        Observe(all);
        await all.WaitAsync(s_drain).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task TrackAsync(Task work)
    {
        lock (_gate)
            _running.Add(work);
        try
        {
            await work.ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
                _running.Remove(work);
        }
    }

    private async Task FinishAndSettleAsync(CommitAttempt attempt, Task lastRound)
    {
        await lastRound.ConfigureAwait(false);
        if (!attempt.MaySettle)
            return;
        lock (_gate)
        {
            _finished.Add(attempt.Name.Id);
            if (_isCollecting)
                return;
            _isCollecting = true;
        }
        await _draining.Task.WaitAsync(s_settleDelay).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(TakeFinished().Chunk(MaxSettled).Select(SettleAsync)).ConfigureAwait(false);
    }

    private TransactionId[] TakeFinished()
    {
        lock (_gate)
        {
            TransactionId[] finished = [.. _finished];
            _finished.Clear();
            _isCollecting = false;
            return finished;
        }
    }

    private async Task SettleAsync(TransactionId[] finished)
    {
        var call = BeginRootCall(client);
        call.Arguments.Int32(finished.Length);
        foreach (var id in finished)
            id.Write(call.Arguments);
        await call.Start((DataOperation)TransactionOperation.Settle, "settle", default).ConfigureAwait(false);
        call.Recycle();
    }
}
