namespace Quorate.Protocols.Leading;

/// <summary>How a leader replicates to a peer (raft.md §6).</summary>
internal enum ProgressState : byte
{
    /// <summary>The leader sends one Append and waits for the reply.</summary>
    Probe,

    /// <summary>The leader pipelines Appends, up to the window's limits.</summary>
    Replicate,

    /// <summary>A snapshot is being transferred. The leader sends only heartbeats.</summary>
    Snapshot,
}

/// <summary>A window that finds where the peer's log matches the leader's by probing, as Raft and primary-backup do.</summary>
internal abstract class ProbingWindow(ReplicaId id, ulong directory) : PeerWindow(id, directory)
{
    /// <summary>The payload limit of a probe. A heartbeat can overtake a larger one, whose entries would then be sent twice.</summary>
    private const long MaxProbeBytes = 64 * 1024;

    public ProgressState State;

    public override bool IsReceivingSnapshot => State == ProgressState.Snapshot;

    /// <summary>Whether a probe is outstanding.</summary>
    public bool Paused;

    /// <summary>Whether the peer lost the state that its log builds on, so that entries cannot help it (storage.md §4.5).</summary>
    public bool NeedsSnapshot;

    /// <summary>The index of a snapshot that the peer refused as too old. It is not sent again.</summary>
    public long RefusedSnapshot;

    /// <summary>Whether only heartbeats may be sent for now.</summary>
    public bool IsBlocked => Delayed || State == ProgressState.Snapshot || (State == ProgressState.Probe && Paused);

    /// <summary>Returns a heartbeat's previous index. It must not name delayed entries, or the peer would reject it.</summary>
    public long HeartbeatPrev(LogMap log) => Math.Max(Delayed && State == ProgressState.Replicate ? Match : Next - 1, log.BeginIndex);

    /// <summary>Pauses the peer and returns the last index of the probe, which starts at the next index and may be empty.</summary>
    public long StartProbe(LogMap log, in WindowLimits limits)
    {
        Paused = true;
        if (Next > log.Last)
            return Next - 1;
        long last = limits.LastOfMessage(log, Next, log.Last);
        return log.BytesOf(Next, last) <= MaxProbeBytes ? last : Next - 1;
    }

    /// <summary>Returns to probing, because the messages in flight may be lost (raft.md §6.8).</summary>
    public void BecomeProbe(long next)
    {
        State = ProgressState.Probe;
        Paused = Delayed = false;
        ClearFlights();
        Next = Math.Max(next, Match + 1);
    }

    /// <summary>
    /// Returns to probing after a link failure. If the peer has acknowledged nothing yet, probing starts at the end of the log. Starting
    /// at index 1 would send a snapshot to a restarted peer that has the whole log.
    /// </summary>
    public void ProbeAfterLoss(LogMap log) => BecomeProbe(Match > 0 ? Match + 1 : log.Last + 1);

    /// <summary>Records an acknowledged index, which may complete a probe or a snapshot transfer.</summary>
    public void Advance(long match, LogMap log)
    {
        bool probed = match >= Next - 1; // the early echo of a round may cover less than the probe; the full reply follows
        Acknowledge(match);
        if (State == ProgressState.Probe && probed)
        {
            State = ProgressState.Replicate;
            Paused = false;
            ClearFlights();
        }
        else if (State == ProgressState.Snapshot && Match >= Math.Min(SnapshotIndex, log.BeginIndex))
            BecomeProbe(Match + 1);
    }

    /// <summary>Returns whether a rejection refers to an outdated message and must be ignored (raft.md §5.4.4, bug 5).</summary>
    public bool IsStaleRejection(long rejectedPrev, LogMap log) =>
        State switch
        {
            ProgressState.Snapshot => true,
            ProgressState.Replicate => rejectedPrev <= Match,
            _ => rejectedPrev != HeartbeatPrev(log), // a peer below the start of the log may only ever reject heartbeats
        };

    /// <summary>
    /// Probes again after the leader's last entry whose index and term do not exceed the peer's hint (raft.md §5.4.3). Returns false if
    /// that entry was compacted, in which case the peer will be sent a snapshot.
    /// </summary>
    public bool BackUp(long rejectedPrev, long hintIndex, ulong hintTerm, LogMap log)
    {
        long index = log.LastAtMost(hintIndex, hintTerm);
        bool compacted = hintIndex < log.BeginIndex || (index == log.BeginIndex && index > 0 && log.BeginTerm > hintTerm);
        BecomeProbe(compacted ? log.BeginIndex : Math.Max(1, Math.Min(index + 1, rejectedPrev)));
        return !compacted;
    }
}
