using Quorate.Primitives;

namespace Quorate.Typed;

/// <summary>
/// Resumes the requests of all connections of a partition that wait for locked rows (transactions.md §3). The row store reports each lock
/// that changes, so a turn visits only the requests that can continue.
/// </summary>
internal sealed class PartitionLockWaits(TypedFrontend frontend) : ILockWatcher
{
    private readonly WaitTable _table = new(frontend.Shares.Meter);

    /// <summary>The connections with commands that wait for a reservation, which also end when the connection sends many others.</summary>
    private readonly List<LockWaits> _contenders = [];

    private TurnMeter.Claim _claim;
    private int _heldDecisions;

    /// <summary>Gets the time at which a request can continue, times out, or is no longer held by a backup.</summary>
    public long Deadline => Math.Min(_table.NextWake, _heldDecisions > 0 ? frontend.Cluster.Hold!.Until : Instant.Never);

    public static PartitionLockWaits Of(TypedFrontend frontend) =>
        (PartitionLockWaits)(frontend.Store.LockWatcher ??= new PartitionLockWaits(frontend));

    public void OnLockChanged(ReadOnlySpan<byte> key) => _table.Release(key);

    public void Add(LockWait wait)
    {
        if (_table.Count == 0)
            frontend.LockWaits.Add(wait.Owner); // the frontend polls this class through any one connection
        _table.Add(wait, wait.Key);
        if (wait.IsHeldDecision)
            _heldDecisions++;
        else if (wait.Lock == 0)
            _table.Release(wait.Key);
    }

    public void Remove(LockWait wait)
    {
        _table.Remove(wait);
        if (wait.IsHeldDecision)
            _heldDecisions--;
        if (_table.Count == 0)
            frontend.LockWaits.Clear();
    }

    public void AddContender(LockWaits connection) => _contenders.Add(connection);

    /// <summary>Resumes the requests whose row is free or has another holder, and refuses those that have timed out.</summary>
    public void Resume(long now)
    {
        var meter = frontend.Shares.Meter;
        if (_heldDecisions > 0 && !frontend.Cluster.Hold!.IsActive)
            _table.Release([]);
        meter.Spend((long)Work.Visit * _contenders.Count);
        _contenders.RemoveAll(static connection => !connection.CheckWindow());

        // A read that runs again may wait again, so the count ends the loop.
        for (int left = _table.Count; left > 0 && _table.NextDue(now) is LockWait wait; left--)
        {
            if (!meter.MayStep(TurnActivity.CatchingUp, ref _claim))
                break;
            wait.Owner.Resume(wait, now);
        }
        meter.EndStep();
    }
}
