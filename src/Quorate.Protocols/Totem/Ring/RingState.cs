namespace Quorate.Protocols.Totem;

/// <summary>T95 §5: four states.</summary>
internal enum RingPhase : byte
{
    /// <summary>Who is there?</summary>
    Gather,

    /// <summary>The commit token goes round for the first time.</summary>
    Commit,

    /// <summary>The new ring runs, and carries old rings' messages only.</summary>
    Recovery,

    /// <summary>The ring orders.</summary>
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

    /// <summary>Judged time of its last word; a word handed over as old does not count.</summary>
    public long LastContact = -1_000_000_000;

    /// <summary>The link was reset and does not stand again yet; and when.</summary>
    public bool Down;
    public long DownAt;

    /// <summary>Its last greeting, and its number; it is never written again.</summary>
    public Greeting? Greeting;
    public long GreetingNumber;

    /// <summary>That was a Join, and it came in this search for a ring.</summary>
    public bool JoinedIn;

    /// <summary>Times that it fell off a ring of ours lately, and until when it waits for the next seat.</summary>
    public int Dropouts;
    public long DroppedAt;

    public RingPeer Copy() => (RingPeer)MemberwiseClone();
}

/// <summary>The complete state of a <see cref="TotemRing"/>.</summary>
internal sealed class RingState
{
    /// <summary>Durable, with what the layer above keeps in the same record. Term: the highest ring number that this member entered; it only grows.</summary>
    public Promise Promise;

    public ReplicaId Self;
    public ulong Directory;
    public ulong Run;

    /// <summary>Real monotone time of the last input, and the time that counts against others (DESIGN §3).</summary>
    public long LastNow;
    public long CountedNow;

    public RingPhase Phase;

    /// <summary>The last ring that was installed here; and the one that forms, in Commit and Recovery only. So the old ring is kept once, whatever becomes of attempts (totem.md §12 race 5).</summary>
    public RingOrder Settled = new(default, []);
    public long InstalledAt;
    public RingOrder? Forming;

    /// <summary>Ascending by number.</summary>
    public List<RingPeer> Peers = [];

    /// <summary>What waits for the token; <see cref="QueueBytes"/> are its payload bytes.</summary>
    public List<Submission> Queue = [];
    public int QueueFirst;
    public long QueueBytes;

    // Gather

    /// <summary>proc_set and fail_set; kept until a ring is installed. This member is never in the second.</summary>
    public MemberSet Proposed;
    public MemberSet Failed;
    public long GatherSince;
    public int FailedRounds;
    public long GreetingNumber;
    public MemberSet HeardSent;

    /// <summary>This member takes no seat for now; it is still heard of.</summary>
    public bool IsWithdrawn;

    /// <summary>The highest ring number heard of.</summary>
    public ulong HighestNumber;

    /// <summary>The newest commit token seen, and the copy that is sent again.</summary>
    public CommitToken? Committed;

    // Said by the layer above

    /// <summary>Who votes: a ring without a quorum of them forms only when somebody else knows better. Null: any ring may form (the ring alone).</summary>
    public ClusterConfiguration? Voters;
    public LogClaim Claim;
    public long Decided;

    /// <summary>No ring with this number or a lower one is entered any more: it was entered, or the log holds what such a ring decided.</summary>
    public ulong Entered => Math.Max(Promise.Term, Claim.Term);

    /// <summary>What is written on the token for this member.</summary>
    public long Mark;

    /// <summary>Own real time: when this member sent something, and every member of its ring went on in this ring afterwards.</summary>
    public long ProvenMicros = long.MinValue;

    // Deadlines in judged time

    public long LossDeadline = Instant.Never;
    public long RetransmitDeadline = Instant.Never;
    public long RestDeadline = Instant.Never;
    public long JoinDeadline = Instant.Never;
    public long ConsensusDeadline = Instant.Never;
    public long ProbeDeadline = Instant.Never;

    public int Waiting => Queue.Count - QueueFirst;

    /// <summary>The ring whose token counts now.</summary>
    public RingOrder? ActiveRing => Phase switch { RingPhase.Operational => Settled, RingPhase.Recovery => Forming, _ => null };

    public RingPeer? Peer(ReplicaId id)
    {
        foreach (var p in Peers)
            if (p.Id == id) return p;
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
