using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Pbft;

/// <summary>The latest status of another member and when it arrived.</summary>
internal sealed class PbftPeer(Signer who)
{
    public Signer Signer { get; } = who;

    /// <summary>The peer's latest status, or null if none has arrived since startup or reconnection.</summary>
    public Status? LastStatus;

    /// <summary>The counted times of the last contact and the last retransmission. The latter limits the rate of retransmissions.</summary>
    public long LastContact;
    public long RetransmittedAt;

    /// <summary>The peer's newest round received here, and the newest local round that the peer echoed.</summary>
    public long Round;
    public long Echoed;

    /// <summary>Whether the link was reset and no heartbeat has arrived since.</summary>
    public bool Lost;

    /// <summary>The payload bytes served to the peer since the last heartbeat.</summary>
    public long Served;

    /// <summary>The first slot of the peer's last request for decisions, and its counted time.</summary>
    public (long First, long At) LastFetch;

    /// <summary>The slot of the snapshot whose parts the peer has fetched, or 0 once it has caught up.</summary>
    public long FetchedSnapshot;

    /// <summary>Whether the peer is catching up from that snapshot, and is too far behind for new batches.</summary>
    public bool IsLeftOut;

    /// <summary>The fewest slots that it has lacked since it was last far behind, and the counted time of that status.</summary>
    public long LeastLag;
    public long GainedAt;

    public PbftPeer Copy() => (PbftPeer)MemberwiseClone();
}

/// <summary>The progress of a snapshot download (pbft.md §8.3, §17 H5).</summary>
internal sealed class StateTransfer(StableCheckpoint target)
{
    public StableCheckpoint Target { get; } = target;
    public long Slot => Target.State.SnapshotSlot;

    /// <summary>The part digests, verified against the certified root, or null until a peer sends them.</summary>
    public Digest[]? Parts;

    /// <summary>For each part: whether it is stored locally, the index of the peer that was asked, and when that request expires.</summary>
    public bool[] Held = [];
    public int[] Asked = [];
    public long[] Until = [];

    /// <summary>Whether the host has reported which parts exist locally.</summary>
    public bool LookedUp;
    public int Turn;
    public long ListAskedUntil;
    public long Bytes;

    /// <summary>Identifies the file in which the host stores the parts.</summary>
    public long Token;

    /// <summary>The counted time of the last progress.</summary>
    public long Moved;

    /// <summary>The counted time at which a verified part, or the list, last arrived.</summary>
    public long Verified;

    public StateTransfer Copy()
    {
        var copy = (StateTransfer)MemberwiseClone();
        copy.Held = [.. Held];
        copy.Asked = [.. Asked];
        copy.Until = [.. Until];
        return copy;
    }
}

/// <summary>A read or membership approval that is waiting for its envelope to be ordered.</summary>
internal readonly record struct PendingProposal(long Proposal, ProposalKind Kind, EnvelopeId Envelope);

/// <summary>The local state at a checkpoint and the number of the record that stores it.</summary>
internal readonly record struct OwnCheckpoint(StateAt State, Membership Membership, long Record);

/// <summary>The send time of a heartbeat round, from which an echo extends the permission to serve (pbft.md §17 H3).</summary>
internal readonly record struct RoundBegan(long Round, long Micros);

/// <summary>The complete state of a replica (pbft.md §3).</summary>
internal sealed class PbftState
{
    // Durable state. These copies may be ahead of the disk by the writes in flight.

    /// <summary>The highest view entered or requested. It never decreases (D1).</summary>
    public View View;

    /// <summary>Whether the view is active. Otherwise the replica waits for NEW-VIEW and sends no ordering messages.</summary>
    public bool Active = true;

    /// <summary>The log, indexed by slot. It contains only decisions.</summary>
    public LogMap Log = new();

    /// <summary>The snapshot that the log starts from.</summary>
    public SnapshotIdentity Snapshot;

    /// <summary>The newest stored snapshot and its parts. The log is compacted to it once a checkpoint certifies it.</summary>
    public SnapshotIdentity Stored;
    public Digest[] StoredParts = [];
    public long KeepFrom;

    /// <summary>The host's <see cref="SnapshotStored.HoldAfter"/> for that snapshot.</summary>
    public long HoldAfter = long.MaxValue;

    /// <summary>The newest stable checkpoint; null before the first one.</summary>
    public StableCheckpoint? Stable;

    /// <summary>The checkpoint that certifies the snapshot served to peers, and its parts once the host has reported them.</summary>
    public StableCheckpoint? Offered;
    public Digest[] OfferedParts = [];

    /// <summary>The checkpoint at which each membership change took effect.</summary>
    public List<StableCheckpoint> Handovers = [];

    /// <summary>The past, current and next electorates, sorted by number, as far back as the local log needs them.</summary>
    public List<Electorate> Electorates = [];

    /// <summary>The numbers of the next record and of the oldest retained record.</summary>
    public long NextRecord = 1;
    public long FirstRecord = 1;
    public long StableRecord;
    public long OpenedRecord;

    // Volatile.

    public Signer Self;
    public ulong Run;

    /// <summary>The reason that this replica is inactive, or null if it is healthy (pbft.md §17 H6).</summary>
    public string? InactiveReason;

    /// <summary>h: the slot of the newest checkpoint whose certificate is durable here.</summary>
    public long Low => Stable?.State.Slot ?? 0;

    /// <summary>The last slot delivered to the host. The last decided slot is Log.Last.</summary>
    public long Executed;
    public long Applied;
    public Ticket Durable;

    /// <summary>The ticket of the record that entered this view. No message of the view is sent before it is durable.</summary>
    public Ticket ViewTicket;

    /// <summary>A stable checkpoint that is being persisted. The window advances once it is durable (D7).</summary>
    public StableCheckpoint? PendingStable;
    public Ticket PendingStableTicket;

    /// <summary>Slots (Low, Low + 2 L], by number modulo twice the window.</summary>
    public PbftSlot?[] Slots = [];

    /// <summary>The local state at each checkpoint above Low.</summary>
    public List<OwnCheckpoint> Reached = [];

    /// <summary>The checkpoint states that this replica recorded, and may have announced, before a restart (D6).</summary>
    public List<(StateAt State, long Record)> RecoveredCheckpoints = [];

    /// <summary>CHECKPOINTs above Low, by slot and voter: one each.</summary>
    public SortedDictionary<long, Signed<Checkpoint>?[]> Checkpoints = [];

    /// <summary>The newest membership that the host reported, which may schedule a change.</summary>
    public Membership? Scheduled;

    // Views.

    /// <summary>For each voter, the first VIEW-CHANGE received for its highest view.</summary>
    public Signed<ViewChange>?[] ViewChanges = [];

    /// <summary>The NEW-VIEW of the current view, kept while its plan has slots above Low, and the last slot of that plan.</summary>
    public Signed<NewView>? Opened;
    public long OpenedUpTo;

    /// <summary>Whether this replica, as primary, has already created the NEW-VIEW of the current view.</summary>
    public bool OpensView;

    /// <summary>Whether the primary of this view has provably violated the protocol.</summary>
    public bool Blamed;
    public bool Complains;

    /// <summary>The number of violations detected per member. It is informational only.</summary>
    public SortedDictionary<byte, long> ViolationCounts = [];

    /// <summary>The current timeout, T. It doubles with each failed view and decays gradually while slots are decided.</summary>
    public long Timeout;

    /// <summary>The last slot of the current primary's turn, or <see cref="long.MaxValue"/> without rotation.</summary>
    public long TurnEnds = long.MaxValue;

    /// <summary>Whether this view follows a planned rotation, directly or by skipping unreachable primaries.</summary>
    public bool Planned;

    /// <summary>Whether a slot was decided in this view, and the counted time of the last decision.</summary>
    public bool Progressed;
    public long DecidedSince;
    public long TimeoutDecayedAt;

    /// <summary>The counted time at which a pending view that a quorum has reached is abandoned (C99 §4.5.2).</summary>
    public long ViewDeadline = Instant.Never;
    public long ViewSince;
    public PrimaryMonitor Pace = new();

    /// <summary>After a restart without records of its votes: the view and the last slot in which it may have voted (pbft.md §9, D3').</summary>
    public View AbstainsIn;
    public long AbstainsUpTo;

    // Fast reads.

    /// <summary>The ticket of the first view record, if any. With fast reads, no reply is sent before it is durable.</summary>
    public Ticket? FirstViewTicket;

    /// <summary>The slot from which the state is at least as new as any that this replica exposed before a restart or state loss.</summary>
    public long ReadsFrom;

    // Only at a primary.

    /// <summary>The next slot that the primary assigns.</summary>
    public long Next;

    // Requests, peers, time.

    public RequestQueues Queues = new();
    public List<PendingProposal> Proposals = [];
    public long LastNumber;

    /// <summary>The other voters of the current and the next electorate, sorted by ID.</summary>
    public PbftPeer[] Peers = [];
    public long Round;
    public List<RoundBegan> Rounds = [];
    public long MayServeUntil;
    public bool LowSpace;

    public long LastNow;
    public long LastWall;
    public long CountedNow;
    public long HeartbeatDeadline = Instant.Never;

    // Catching up.

    /// <summary>Damaged decisions, sorted by slot, that must be restored from peers (pbft.md §17 H6).</summary>
    public List<DamagedEntry> Mark = [];

    /// <summary>Whether the local state is missing or differs from the certified one, so that a snapshot must replace it.</summary>
    public bool StateLost;
    public int FetchTurn;

    /// <summary>The fetch deadline, the number of consecutive failed fetches, and Log.Last at the previous heartbeat.</summary>
    public long FetchUntil;

    /// <summary>The peer that was last asked for decisions, and when the missing one was first requested, or 0.</summary>
    public ReplicaId FetchSource;
    public long FetchBegan;

    /// <summary>For how long after that time a reply may keep arriving, or 0 before any fetch was timed.</summary>
    public long FetchAllowance;
    public int FetchedNothing;
    public long DecidedAtHeartbeat = -1;

    /// <summary>Whether a snapshot is needed because no peer has the next decision.</summary>
    public bool WantsState;

    /// <summary>How often in a row the same peer was asked for decisions again.</summary>
    public int FetchRepeats;
    public StateTransfer? Transfer;

    public Electorate? ElectorateAt(long slot)
    {
        for (int i = Electorates.Count - 1; i >= 0; i--)
            if (Electorates[i].Above < slot)
                return Electorates[i];
        return null;
    }

    /// <summary>The electorate of the slots above the stable checkpoint.</summary>
    public Electorate Electorate = new(0, 0, ClusterConfiguration.None);

    /// <summary>The index of this replica among the voters, or -1.</summary>
    public int VoterIndex;

    public Signer Primary => Electorate.PrimaryOf(View);
    public bool IsPrimary => VoterIndex >= 0 && Primary == Self;

    /// <summary>The slot after which the next electorate takes over, or <see cref="long.MaxValue"/> (pbft.md §17 H7).</summary>
    public long Boundary
    {
        get
        {
            foreach (var e in Electorates)
                if (e.Number > Electorate.Number)
                    return e.Above;
            return long.MaxValue;
        }
    }

    public PbftSlot? Find(long slot) => Slots[(int)(slot % Slots.Length)] is { } s && s.Number == slot ? s : null;

    public PbftPeer? Peer(Signer who)
    {
        foreach (var p in Peers)
            if (p.Signer == who)
                return p;
        return null;
    }

    /// <summary>Returns the largest value that the given number of voters have reached, including this replica if it votes.</summary>
    public long Reach(Func<PbftPeer, long> others, long own, int count)
    {
        Span<long> values = stackalloc long[Electorate.Voters.Length];
        for (int i = 0; i < values.Length; i++)
            values[i] =
                i == VoterIndex ? own
                : Peer(Electorate.Voters[i]) is { } p ? others(p)
                : -1;
        return Byzantine.Reached(values, count);
    }

    public PbftState Copy()
    {
        var copy = (PbftState)MemberwiseClone();
        copy.Log = Log.Copy();
        copy.Handovers = [.. Handovers];
        copy.Electorates = [.. Electorates];
        copy.Slots = [.. Slots.Select(s => s?.Copy())];
        copy.Reached = [.. Reached];
        copy.RecoveredCheckpoints = [.. RecoveredCheckpoints];
        copy.Checkpoints = [];
        foreach (var (slot, votes) in Checkpoints)
            copy.Checkpoints.Add(slot, [.. votes]);
        copy.ViewChanges = [.. ViewChanges];
        copy.Pace = Pace.Copy();
        copy.Queues = Queues.Copy();
        copy.Proposals = [.. Proposals];
        copy.Peers = [.. Peers.Select(p => p.Copy())];
        copy.Rounds = [.. Rounds];
        copy.Mark = [.. Mark];
        copy.ViolationCounts = new(ViolationCounts);
        copy.Transfer = Transfer?.Copy();
        return copy;
    }
}
