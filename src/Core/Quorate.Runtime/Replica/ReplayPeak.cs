namespace Quorate.Runtime.Replica;

/// <summary>
/// Tracks the most memory that a state has needed since its newest snapshot began. A restart restores that snapshot and replays the log, so
/// it needs this much again, even if the data has been deleted since (sessions.md §4.5).
/// </summary>
internal sealed class ReplayPeak
{
    private long _sinceBegun;

    public long Bytes { get; private set; }

    /// <summary>Gets the memory of the state when it was last measured.</summary>
    public long Live { get; private set; }

    public void Observe(long live)
    {
        Live = live;
        Bytes = Math.Max(Bytes, live);
        _sinceBegun = Math.Max(_sinceBegun, live);
    }

    public void OnSnapshotBegun() => _sinceBegun = Live;

    public void OnSnapshotStored() => Bytes = _sinceBegun;

    /// <summary>Forgets the past, because the newest snapshot holds the state that was last measured.</summary>
    public void ResetToPresent() => Bytes = _sinceBegun = Live;

    /// <summary>Forgets the past, because a snapshot has replaced the state.</summary>
    public void Reset() => Bytes = _sinceBegun = 0;
}
