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

    /// <summary>Whether the host refuses new writes. Raft and Multi-Paxos then prefer another leader.</summary>
    public bool LogSpaceLow;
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

    /// <summary>Returns the ticket that an acknowledgment up to this index must wait for: that of the entries or the promise.</summary>
    public Ticket GateFor(long index)
    {
        var gate = Spans.Covering(index);
        return PromisePending && PromiseTicket > gate ? PromiseTicket : gate;
    }

    /// <summary>Restarts a recovered log at the snapshot if it ends before it or conflicts with it (raft.md, bug 14).</summary>
    public bool TryRestartLogAtSnapshot(Outbox outbox)
    {
        if (Snapshot.Index <= 0 || Log.Matches(Snapshot.Index, Snapshot.Term) || Snapshot.Index < Log.BeginIndex)
            return false;
        Log.Reset(Snapshot.Index, Snapshot.Term);
        outbox.PersistLogBegin(Snapshot.Index, Snapshot.Term, Snapshot);
        return true;
    }

    /// <summary>Returns whether a stored snapshot was superseded by an installed one, or was already reported.</summary>
    public bool IsSuperseded(in SnapshotIdentity stored) => stored.Index < Snapshot.Index || stored.Index <= Log.BeginIndex;

    /// <summary>
    /// Adopts a stored snapshot and compacts the log, keeping <paramref name="trailingBytes"/> before it for slow peers. It also keeps, up
    /// to a limit, the entries that follow a snapshot in transit; otherwise its receiver would need one after another (raft.md §11.7).
    /// That includes a peer that has installed the previous snapshot and still fetches those entries, unless the host keeps no log at all.
    /// </summary>
    /// <remarks>Within the host's <see cref="SnapshotStored.HoldAfter"/>, it keeps all that such a peer still needs (links.md §6).</remarks>
    public void Compact<T>(SnapshotStored report, long trailingBytes, T[] peers, Func<T, bool> isResponsive, Outbox outbox)
        where T : PeerWindow
    {
        var (stored, keepFrom) = (report.Snapshot, report.KeepFrom);
        long previous = Snapshot.Index;
        bool keepsAfterPrevious = previous > 0 && previous < stored.Index && keepFrom <= stored.Index;
        Snapshot = stored;
        long begin = Math.Max(Log.TrailingBegin(stored.Index, trailingBytes), Math.Min(keepFrom - 1, stored.Index));
        long bound = Log.TrailingBegin(stored.Index, 4 * trailingBytes);
        foreach (var p in peers.Where(isResponsive))
        {
            if (p.IsReceivingSnapshot)
                begin = Math.Max(bound, Math.Min(begin, p.SnapshotIndex));
            else if (keepsAfterPrevious && p.SnapshotIndex == previous && p.Match >= bound)
                begin = Math.Min(begin, p.Match);
        }
        foreach (var p in peers)
        {
            long needed = Math.Max(p.SnapshotIndex, p.Match);
            // Having passed this snapshot is not enough, because the peer may still be behind the next one when that is stored.
            bool isBehind = p.Match < stored.Index || Log.BytesOf(p.Match + 1, Log.Last) > trailingBytes;
            Mutants.Swap(Mutant.CatchUpEndsEarly, ref isBehind, p.Match < stored.Index);
            p.IsCatchingUp &= isBehind;
            if (
                p.IsCatchingUp
                && needed >= Math.Max(report.HoldAfter, Log.BeginIndex)
                && CountedNow - p.Contact < Limits.CatchUpSilenceMicros
            )
                begin = Math.Min(begin, needed);
        }
        if (begin > Log.BeginIndex)
            Log.BeginAt(begin);
        outbox.PersistLogBegin(Log.BeginIndex, Log.BeginTerm, stored);
        outbox.Log("log begins behind, snapshot", Log.BeginIndex, stored.Index);
    }

    /// <summary>
    /// Starts the log at a received snapshot. A tail that does not match the snapshot must not be kept, because it would hide a conflict
    /// (raft.md, bug 14). Multi-Paxos, whose tail holds votes, has its own rule.
    /// </summary>
    public void SwitchTo(in SnapshotIdentity snapshot, bool keepTail, Ticket ticket)
    {
        if (keepTail)
            Log.BeginAt(snapshot.Index);
        else
            Log.Reset(snapshot.Index, snapshot.Term);
        Spans.Clear();
        Spans.Add(new WriteSpan(1, Log.Last, ticket)); // nothing is durable until the switch is: a crash restores the old log
        Snapshot = snapshot;
    }

    public void CollectLogMetrics(CoreMetrics metrics, long durableIndex)
    {
        metrics.Gauge("log.begin", "the index just before the first log entry", Log.BeginIndex);
        metrics.Gauge("log.last", "the last index of the log", Log.Last);
        metrics.Gauge("log.durable", "the last index that is durable on this member", durableIndex);
    }

    /// <summary>Adds the order of the deadlines to a fingerprint, but not their values.</summary>
    public static void AddDeadlineOrder(ref Fingerprint print, scoped ReadOnlySpan<long> deadlines)
    {
        foreach (long mine in deadlines)
        {
            int earlier = 0;
            foreach (long other in deadlines)
                if (other < mine)
                    earlier++;
            print.Add(mine == Instant.Never ? -1L : earlier);
        }
    }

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
