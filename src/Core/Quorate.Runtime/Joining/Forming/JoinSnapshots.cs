namespace Quorate.Runtime.Joining;

/// <summary>Shortens long logs when instances come and go, so that a new replica starts from a snapshot (joining.md §4).</summary>
internal sealed class JoinSnapshots(Partition root, IReadOnlyList<Partition> partitions)
{
    /// <summary>How long an admission waits for the snapshot of the root.</summary>
    private const long WaitMicros = 2_000_000;

    private long _knownIndex = -1;
    private long _waitingSince = Instant.Never;

    /// <summary>Prepares the partitions for the moves that follow a change of the members.</summary>
    public void Poll()
    {
        if (root.Sessions.ConfigurationIndex == _knownIndex || !root.Sessions.Serving)
            return;
        _knownIndex = root.Sessions.ConfigurationIndex;
        for (int i = 0; i < partitions.Count; i++)
            partitions[i].Host?.IdleCompactor?.CompactIfLong();
    }

    /// <summary>Prepares the root for a new member. Returns false while the admission should wait for that.</summary>
    public bool TryPrepareRoot(long now)
    {
        _waitingSince = root.Host!.IdleCompactor?.CompactIfLong() == true ? Math.Min(_waitingSince, now) : Instant.Never;
        return _waitingSince == Instant.Never || now - _waitingSince >= WaitMicros;
    }
}
