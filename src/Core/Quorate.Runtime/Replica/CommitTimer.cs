namespace Quorate.Runtime.Replica;

/// <summary>Reports how long a leader takes to commit the entries that it appends in one turn. It serves only the metrics.</summary>
internal sealed class CommitTimer(LogMap log)
{
    /// <summary>Batches that are appended while this many are uncommitted are not measured.</summary>
    private const int MaxPending = 64;

    private readonly Queue<(long Last, long Since)> _pending = new();
    private long _last = log.Last;

    /// <summary>Runs after each turn of the replica.</summary>
    public void Observe(Instant now, bool leads, long commit)
    {
        if (!leads)
            _pending.Clear();
        else if (log.Last > _last && _pending.Count < MaxPending)
            _pending.Enqueue((log.Last, now.Micros));
        _last = log.Last;
        while (_pending.Count > 0 && _pending.Peek().Last <= commit)
            TurnParts.Complete(TimedOperation.Commit, _pending.Dequeue().Since);
    }
}
