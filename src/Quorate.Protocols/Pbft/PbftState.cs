using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Pbft;

/// <summary>The latest status of another member and when it arrived.</summary>
internal sealed class PbftPeer(Signer who)
{
    public Signer Signer { get; } = who;

    /// <summary>The peer's latest status, or null if none has arrived since startup or reconnection.</summary>
    public Status? LastStatus;

    /// <summary>Judged time of its last word, and of the last help that it was given: who asks all the time is helped once a beat.</summary>
    public long LastContact;
    public long RetransmittedAt;

    /// <summary>The newest of its rounds that came here, and the newest own round that it echoed.</summary>
    public long Round;
    public long Echoed;

    /// <summary>Its link was reset and it has not spoken since.</summary>
    public bool Lost;

    /// <summary>Payload bytes that were sent to it since the last beat because it asked.</summary>
    public long Served;

    public PbftPeer Copy() => (PbftPeer)MemberwiseClone();
}

/// <summary>The progress of a snapshot download (pbft.md §8.3, §17 H5).</summary>
internal sealed class StateTransfer(StableCheckpoint target)
{
    public StableCheckpoint Target { get; } = target;
    public long Slot => Target.State.SnapshotSlot;

    /// <summary>Checked against the certified root; null until somebody sent it.</summary>
    public Digest[]? Parts;

    /// <summary>By part: it stands here; of whom it was asked (a place among the peers, or -1) and until when that counts.</summary>
    public bool[] Held = [];
    public int[] Asked = [];
    public long[] Until = [];

    /// <summary>The host looks up what of it stands here already.</summary>
    public bool LookedUp;
    public int Turn;
    public long ListAskedUntil;
    public long Bytes;

    /// <summary>The file that the host puts the parts into.</summary>
    public long Token;

    /// <summary>Judged time of the last part that came.</summary>
    public long Moved;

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
    // Durable: mirrors of what was persisted, ahead of the disk by what is on its way to it.

    /// <summary>The highest view that was entered or asked for: it never goes back (D1).</summary>
    public View View;

    /// <summary>It was opened here; else the replica waits for its NEW-VIEW and says nothing of slots.</summary>
    public bool Active = true;

    /// <summary>Decisions only, by slot.</summary>
    public LogMap Log = new();

    /// <summary>What the log begins on.</summary>
    public SnapshotIdentity Snapshot;

    /// <summary>The newest that the host stored, and its parts; the log begins on it when a checkpoint certifies it.</summary>
    public SnapshotIdentity Stored;
    public Digest[] StoredParts = [];
    public long KeepFrom;

    /// <summary>The newest stable checkpoint; null before the first one.</summary>
    public StableCheckpoint? Stable;

    /// <summary>The one that certifies the snapshot which can be handed out from here, and its parts, once the host said them.</summary>
    public StableCheckpoint? Offered;
    public Digest[] OfferedParts = [];

    /// <summary>For each change of the membership: the checkpoint at which it came into force.</summary>
    public List<StableCheckpoint> Handovers = [];

    /// <summary>Who ruled, rules and will rule, by number: as many as the own log still needs.</summary>
    public List<Electorate> Electorates = [];

    /// <summary>The next record's number, and that of the first one that stands.</summary>
    public long NextRecord = 1;
    public long FirstRecord = 1;
    public long StableRecord;
    public long OpenedRecord;

    // Volatile.

    public Signer Self;
    public ulong Run;

    /// <summary>The reason that this replica is inactive, or null if it is healthy (pbft.md §17 H6).</summary>
    public string? InactiveReason;

    /// <summary>h: everything up to it is covered by a certificate that is durable here.</summary>
    public long Low => Stable?.State.Slot ?? 0;

    /// <summary>Everything up to it was handed to the host, in order. What is decided ends at Log.Last.</summary>
    public long Executed;
    public long Applied;
    public Ticket Durable;

    /// <summary>The ticket of the record that entered this view. No message of the view is sent before it is durable.</summary>
    public Ticket ViewTicket;

    /// <summary>A checkpoint that is on its way to the disk: the window moves when it is there (D7).</summary>
    public StableCheckpoint? PendingStable;
    public Ticket PendingStableTicket;

    /// <summary>Slots (Low, Low + 2 L], by number modulo twice the window.</summary>
    public PbftSlot?[] Slots = [];

    /// <summary>What the own state was at checkpoints above Low.</summary>
    public List<OwnCheckpoint> Reached = [];

    /// <summary>What it was before a restart, as far as that was said to others (D6).</summary>
    public List<(StateAt State, long Record)> RecoveredCheckpoints = [];

    /// <summary>CHECKPOINTs above Low, by slot and voter: one each.</summary>
    public SortedDictionary<long, Signed<Checkpoint>?[]> Checkpoints = [];

    /// <summary>The newest membership that apply told of: what it schedules is waited for.</summary>
    public Membership? Scheduled;

    // Views.

    /// <summary>By voter: the one for the highest view, the first that came.</summary>
    public Signed<ViewChange>?[] ViewChanges = [];

    /// <summary>What opened the present view, as long as slots of its plan are above Low; the last slot of the plan.</summary>
    public Signed<NewView>? Opened;
    public long OpenedUpTo;

    /// <summary>At its primary: the NEW-VIEW of the present view is on its way.</summary>
    public bool OpensView;

    /// <summary>Whether the primary of this view has provably violated the protocol.</summary>
    public bool Blamed;
    public bool Complains;

    /// <summary>The number of violations detected per member. It is informational only.</summary>
    public SortedDictionary<byte, long> ViolationCounts = [];

    /// <summary>T, as it stands: it doubles with each view that fails, and falls step by step while slots are executed.</summary>
    public long Timeout;

    /// <summary>The last slot of the present primary's turn; <see cref="long.MaxValue"/> without rotation.</summary>
    public long TurnEnds = long.MaxValue;

    /// <summary>A turn that ended as planned led to this view, or from it to one whose primary is gone.</summary>
    public bool Planned;

    /// <summary>Something was decided in this view; judged time of the last decision.</summary>
    public bool Progressed;
    public long DecidedSince;
    public long TimeoutDecayedAt;

    /// <summary>Judged time at which a view that a quorum waits for is given up (C99 §4.5.2).</summary>
    public long ViewDeadline = Instant.Never;
    public long ViewSince;
    public PrimaryMonitor Pace = new();

    /// <summary>After a restart without records of its votes: the view and the last slot in which it may have voted (pbft.md §9, D3').</summary>
    public View AbstainsIn;
    public long AbstainsUpTo;

    // Reads past the order.

    /// <summary>
    /// The ticket of the first view record, or null if there is none. With fast reads, no reply is sent before it is durable.
    /// </summary>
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

    /// <summary>The voters of the ruling electorate and of the next one, without this replica, by id.</summary>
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

    /// <summary>Decisions whose bytes were lost, by slot: to be put back from peers (pbft.md §17 H6).</summary>
    public List<DamagedEntry> Mark = [];

    /// <summary>The own state is not what the others certified, or is gone: a snapshot must take its place.</summary>
    public bool StateLost;
    public int FetchTurn;

    /// <summary>Until when an answer is waited for, how many came to nothing in a row, and what was decided at the last beat.</summary>
    public long FetchUntil;
    public int FetchedNothing;
    public long DecidedAtHeartbeat = -1;

    /// <summary>Whether a snapshot is needed because no peer has the next decision.</summary>
    public bool WantsState;
    public StateTransfer? Transfer;

    public Electorate? ElectorateAt(long slot)
    {
        for (int i = Electorates.Count - 1; i >= 0; i--)
            if (Electorates[i].Above < slot) return Electorates[i];
        return null;
    }

    /// <summary>The electorate of the slots above the stable checkpoint.</summary>
    public Electorate Electorate = new(0, 0, ClusterConfiguration.None);

    /// <summary>The index of this replica among the voters, or -1.</summary>
    public int VoterIndex;

    public Signer Primary => Electorate.PrimaryOf(View);
    public bool IsPrimary => VoterIndex >= 0 && Primary == Self;

    /// <summary>The slot at which the next electorate takes over, or none (pbft.md §17 H7).</summary>
    public long Boundary
    {
        get
        {
            foreach (var e in Electorates)
                if (e.Number > Electorate.Number) return e.Above;
            return long.MaxValue;
        }
    }

    public PbftSlot? Find(long slot) => Slots[(int)(slot % Slots.Length)] is { } s && s.Number == slot ? s : null;

    public PbftPeer? Peer(Signer who)
    {
        foreach (var p in Peers)
            if (p.Signer == who) return p;
        return null;
    }

    /// <summary>The largest of a value that so many voters have reached, this replica among them if it votes.</summary>
    public long Reach(Func<PbftPeer, long> others, long own, int count)
    {
        Span<long> values = stackalloc long[Electorate.Voters.Length];
        for (int i = 0; i < values.Length; i++) values[i] = i == VoterIndex ? own : Peer(Electorate.Voters[i]) is { } p ? others(p) : -1;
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
        foreach (var (slot, votes) in Checkpoints) copy.Checkpoints.Add(slot, [.. votes]);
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
