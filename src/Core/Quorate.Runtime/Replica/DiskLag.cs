namespace Quorate.Runtime.Replica;

/// <summary>
/// Measures how far this member's disk is behind the others: for how long an entry has been committed without being durable here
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

    /// <summary>Returns the lag in microseconds. Call it in every turn. A full disk has its own rules, and does not count.</summary>
    public long Measure(long now, Ticket durable, long commit, bool isFull)
    {
        if (_watched.Ticket <= durable || isFull)
            (_watched, _committedAt) = (_newest, Instant.Never);
        if (_watched.Ticket > durable && commit >= _watched.Index)
            _committedAt = Math.Min(_committedAt, now);
        return now - Math.Min(_committedAt, now);
    }
}
