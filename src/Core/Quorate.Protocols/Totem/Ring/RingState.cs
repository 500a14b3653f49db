namespace Quorate.Protocols.Totem;

/// <summary>The four protocol states (T95 §5).</summary>
internal enum RingPhase : byte
{
    /// <summary>The members agree on the membership of the next ring.</summary>
    Gather,

    /// <summary>The commit token makes its first rotation.</summary>
    Commit,

    /// <summary>The new ring runs but carries only messages of the old rings.</summary>
    Recovery,

    /// <summary>The ring orders new messages.</summary>
    Operational,
}

/// <summary>A message waiting for the token.</summary>
internal readonly record struct Submission(RingContent Content, bool Safe, Entry Entry);

/// <summary>What this member knows about another member.</summary>
internal sealed class RingPeer(ReplicaId id)
{
    public ReplicaId Id { get; } = id;
    public ulong Directory;
    public ulong Run;

    /// <summary>The counted time of the peer's last message. Messages flagged as old do not count.</summary>
    public long LastContact = -1_000_000_000;

    /// <summary>Whether the link is down, and since when.</summary>
    public bool Down;
    public long DownAt;

    /// <summary>The peer's last Join or Probe, which is immutable, and its number.</summary>
    public Greeting? Greeting;
    public long GreetingNumber;

    /// <summary>Whether the peer has sent a Join during the current Gather phase.</summary>
    public bool JoinedIn;

    /// <summary>How often the peer recently dropped out of this member's ring, and when it last did. Both delay its readmission.</summary>
    public int Dropouts;
    public long DroppedAt;

    public RingPeer Copy() => (RingPeer)MemberwiseClone();
}

/// <summary>The complete state of a <see cref="TotemRing"/>.</summary>
internal sealed class RingState
{
    /// <summary>The durable record, shared with the layer above. Term is the highest ring number entered and never decreases.</summary>
    public Promise Promise;

    public ReplicaId Self;
    public ulong Directory;
    public ulong Run;

    /// <summary>The monotonic time of the last input, and the counted time used for timeouts (DESIGN §3).</summary>
    public long LastNow;
    public long CountedNow;

    public RingPhase Phase;

    /// <summary>
    /// The last installed ring. Forming is set only in Commit and Recovery, so the old ring is saved once, however many attempts fail
    /// (totem.md §12 race 5).
    /// </summary>
    public RingOrder Settled = new(default, []);
    public long InstalledAt;
    public RingOrder? Forming;

    /// <summary>The peers, sorted by ID.</summary>
    public List<RingPeer> Peers = [];

    /// <summary>The messages waiting for the token. <see cref="QueueBytes"/> is their payload size.</summary>
    public List<Submission> Queue = [];
    public int QueueFirst;
    public long QueueBytes;

    // Gather

    /// <summary>proc_set and fail_set, kept until a ring is installed. This member is never in its own fail_set.</summary>
    public MemberSet Proposed;
    public MemberSet Failed;
    public long GatherSince;
    public int FailedRounds;
    public long GreetingNumber;
    public MemberSet HeardSent;

    /// <summary>Whether this member currently declines to join rings. It still sends Joins.</summary>
    public bool IsWithdrawn;

    /// <summary>The highest ring number seen.</summary>
    public ulong HighestNumber;

    /// <summary>The newest commit token seen, kept for retransmission.</summary>
    public CommitToken? Committed;

    // Set by the layer above

    /// <summary>
    /// The voters. A ring without a quorum of them forms only if another member's configuration allows it. If null, as for a ring without a
    /// log, any ring may form.
    /// </summary>
    public ClusterConfiguration? Voters;
    public LogClaim Claim;
    public long Decided;

    /// <summary>The highest ring number that was entered or appears in the log. Only higher numbers may be entered.</summary>
    public ulong Entered => Math.Max(Promise.Term, Claim.Term);

    /// <summary>The durable position that this member writes on the token.</summary>
    public long Mark;

    /// <summary>The local monotonic time of a send after which every member is known to have still been on this ring.</summary>
    public long ProvenMicros = long.MinValue;

    // Deadlines in counted time

    public long LossDeadline = Instant.Never;
    public long RetransmitDeadline = Instant.Never;
    public long RestDeadline = Instant.Never;
    public long JoinDeadline = Instant.Never;
    public long ConsensusDeadline = Instant.Never;
    public long ProbeDeadline = Instant.Never;

    public int Waiting => Queue.Count - QueueFirst;

    /// <summary>The ring whose token is currently accepted.</summary>
    public RingOrder? ActiveRing =>
        Phase switch
        {
            RingPhase.Operational => Settled,
            RingPhase.Recovery => Forming,
            _ => null,
        };

    public RingPeer? Peer(ReplicaId id)
    {
        foreach (var p in Peers)
            if (p.Id == id)
                return p;
        return null;
    }

    public RingState Copy()
    {
        var copy = (RingState)MemberwiseClone();
        copy.Settled = Settled.Copy();
        copy.Forming = Forming?.Copy();
        copy.Peers = [.. Peers.Select(p => p.Copy())];
        copy.Queue = [.. Queue];
        return copy;
    }
}
