namespace Quorate.Runtime.Replica;

/// <summary>
/// Detects that this member's disk has fallen behind the others: an entry that they committed long ago is still not durable here
/// (sessions.md §6.2). It watches one write at a time. If all disks are slow, nothing is committed early, and no member is behind.
/// </summary>
internal sealed class DiskLag
{
    private (Ticket Ticket, long Index) _newest;
    private (Ticket Ticket, long Index) _watched;
    private long _committedAt = Instant.Never;

    public void OnWrite(in OutboxAction write)
    {
        if (write.Persist is PersistKind.Append or PersistKind.Put)
            _newest = (write.Ticket, write.First);
    }

    /// <summary>Returns whether the disk is behind. Call it in every turn.</summary>
    public bool IsBehind(long now, Ticket durable, long commit)
    {
        if (_watched.Ticket <= durable)
            (_watched, _committedAt) = (_newest, Instant.Never);
        if (_watched.Ticket > durable && commit >= _watched.Index)
            _committedAt = Math.Min(_committedAt, now);
        return _committedAt <= now - Limits.MaxDiskLagMicros;
    }
}
