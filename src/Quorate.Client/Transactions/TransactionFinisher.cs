using Quorate.Wire;
using static Quorate.Client.CrossPartitionTransactions;

namespace Quorate.Client;

/// <summary>
/// Sends the outcomes of transactions to their partitions, and then lets the root forget them (transactions.md §2). No caller waits for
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

    /// <summary>Sends the outcome to the partitions. The caller's next requests there are ordered after it.</summary>
    public void FinishAll(TransactionShare[] shares, TransactionId id, bool commits) =>
        Observe(TrackAsync(FinishAndSettleAsync(shares, id, commits)));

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

    private static async Task<bool> FinishAsync(TransactionShare share, TransactionId id, bool commits)
    {
        var call = share.Begin();
        call.Timeout = null;
        id.Write(call.Arguments);
        call.Arguments.Bool(commits);
        bool isDone = await call.Start((DataOperation)TransactionOperation.Finish, "finish", default).ConfigureAwait(false);
        call.Recycle();
        return isDone;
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

    private async Task FinishAndSettleAsync(TransactionShare[] shares, TransactionId id, bool commits)
    {
        bool[] finished = await Task.WhenAll(Array.ConvertAll(shares, share => FinishAsync(share, id, commits))).ConfigureAwait(false);
        if (!commits || finished.Contains(false))
            return; // an abort leaves nothing in the root, and the members settle what they must finish
        lock (_gate)
        {
            _finished.Add(id);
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
