namespace Quorate.Protocols.Leading;

/// <summary>The state that every replica of a leader-based log has: its log, pending writes, clocks and reads.</summary>
internal abstract class ReplicaState(ReadRounds reads)
{
    /// <summary>The term, epoch or ballot of each entry. It is ahead of the disk by the writes in <see cref="Spans"/>.</summary>
    public LogMap Log = new();

    /// <summary>The pending log writes, in ticket order. Except in Multi-Paxos, they are in index order too.</summary>
    public List<WriteSpan> Spans = [];

    /// <summary>The last index that the host has applied.</summary>
    public long Applied;

    /// <summary>The latest stored snapshot. Log.BeginIndex &lt;= Snapshot.Index.</summary>
    public SnapshotIdentity Snapshot;

    /// <summary>The last ticket that is durable.</summary>
    public Ticket Durable;

    /// <summary>The ticket of the last promise record, which is pending while this is above Durable.</summary>
    public Ticket PromiseTicket;

    /// <summary>
    /// The monotonic time of the last input, followed by the counted time that timeouts use. In counted time, a gap between inputs is at
    /// most 200 ms, so a paused replica does not blame its peers (DESIGN §3).
    /// </summary>
    public long LastNow;
    public long CountedNow;

    /// <summary>
    /// The time up to which the host has reported all session activity (<see cref="Kernel.Answered"/>), used as the timestamp of replies.
    /// While it is -1, replies use the current time.
    /// </summary>
    public long AnsweredUpTo = -1;
    public long ClaimedMicros => AnsweredUpTo < 0 ? LastNow : AnsweredUpTo;

    /// <summary>When the permission to serve clients expires, in monotonic time, so that pauses count in full.</summary>
    public long MayServeUntil;

    /// <summary>The last round echoed to the current leader, followed by the ticket that the last acknowledgment waits for.</summary>
    public long EchoedRound;
    public Ticket AckedGate;

    public bool Retiring;
    public long HeartbeatDeadline = Instant.Never;
    public ReadRounds Reads = reads;

    public long Round => Reads.Round;
    public bool PromisePending => PromiseTicket > Durable;

    /// <summary>Advances both clocks to the time of an input.</summary>
    public void Advance(Instant now, long maxGapMicros)
    {
        long micros = Math.Max(now.Micros, LastNow);
        CountedNow += Math.Min(micros - LastNow, maxGapMicros);
        LastNow = micros;
    }

    /// <summary>
    /// Returns the monotonic time at which to wake up for a deadline in counted time. A gap between inputs counts as at most
    /// <paramref name="maxGapMicros"/>, so a later deadline needs an intermediate wakeup.
    /// </summary>
    public long WakeTimeFor(long deadline, long maxGapMicros) =>
        deadline == Instant.Never ? Instant.Never : LastNow + Math.Clamp(deadline - CountedNow, 0, maxGapMicros * 3 / 4);

    /// <summary>Copies the state. A derived class must still copy its own collections.</summary>
    protected virtual ReplicaState CopyShared()
    {
        var copy = (ReplicaState)MemberwiseClone();
        copy.Log = Log.Copy();
        copy.Spans = [.. Spans];
        copy.Reads = Reads.Copy();
        return copy;
    }
}
