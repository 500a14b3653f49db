namespace Quorate.Protocols.Gossip;

/// <summary>A row of the peer table: the presumed state of one peer and the dissemination state of its rumor.</summary>
internal sealed class SwimPeer(PeerId id)
{
    public PeerId Id { get; } = id;
    public PeerState State { get; set; }
    public Incarnation Incarnation { get; set; }

    /// <summary>Null: only its end was heard of.</summary>
    public PeerProperties? Properties { get; set; }

    /// <summary>The incarnation that <see cref="Properties"/> came with. An accusation may know a later one.</summary>
    public Incarnation PropertiesIncarnation { get; set; }

    /// <summary>Who said the newest word.</summary>
    public PeerId By { get; set; }

    /// <summary>Who speaks for it: itself, or the member that a client is connected to (rule 18). None: only its end is known.</summary>
    public PeerId Owner { get; set; }

    /// <summary>It is a client that is connected here.</summary>
    public bool IsConnected { get; set; }

    /// <summary>How often the rumour was sent.</summary>
    public int Sends { get; set; }

    /// <summary>Whether the rumour is still sent.</summary>
    public bool Hot { get; set; }

    /// <summary>Orders the rumours: a later one goes first among equals.</summary>
    public long Order { get; set; }

    public long SuspectedAt { get; set; }

    /// <summary>When a suspicion becomes a death, or when a dead one is forgotten.</summary>
    public long Deadline { get; set; } = Instant.Never;

    /// <summary>Who suspects it: the first one, and then whoever confirmed it independently.</summary>
    public List<PeerId> Accusers { get; } = [];

    public bool IsLive => State is PeerState.Alive or PeerState.Suspect;

    /// <summary>It answers probes, and passes rumours on.</summary>
    public bool IsParticipant => IsLive && Owner == Id;
}

/// <summary>The probe in progress. At most one runs at a time.</summary>
/// <param name="Target">Who is asked.</param>
/// <param name="Number">What the answer names.</param>
internal readonly record struct Probe(PeerId Target, uint Number)
{
    public bool Answered { get; init; }

    /// <summary>When others are asked to try; Never: they were.</summary>
    public long AskOthersAt { get; init; }

    /// <summary>When it has failed, if nobody answered: with the next probe, or before.</summary>
    public long EndsAt { get; init; }

    /// <summary>Helpers of which nothing was heard yet.</summary>
    public int Silent { get; init; }

    public bool HadHelpers { get; init; }
}

/// <summary>A probe performed on behalf of another peer.</summary>
internal readonly record struct IndirectProbe(uint Number, PeerId For, uint TheirNumber, long NackAt);

/// <summary>The complete state of a <see cref="SwimCore"/>.</summary>
internal sealed class SwimState
{
    public PeerId Self;
    public SwimPeer Own = null!; // its own row of the table, once it started
    public Prng Rng;

    /// <summary>Monotone micros without what the process slept.</summary>
    public long Now;

    public long LastMicros;

    /// <summary>Everybody, by id.</summary>
    public List<SwimPeer> Peers = [];

    /// <summary>Who takes part, the own row among them.</summary>
    public int Participants;

    /// <summary>The first deadline of a row, or earlier.</summary>
    public long PeerAt = Instant.Never;

    /// <summary>Whom to find first, and again after everybody was lost.</summary>
    public PeerId[] Seeds = [];

    /// <summary>Whom to probe, in this order, and then in another one.</summary>
    public List<PeerId> Round = [];
    public int NextOfRound;

    /// <summary>Others believe that they are gone: they are probed first (rule 11).</summary>
    public List<PeerSummary> Doubted = [];

    public Probe? Probe;
    public uint LastNumber;
    public long ProbeAt = Instant.Never;
    public List<IndirectProbe> IndirectProbes = [];

    /// <summary>0: well. Each point makes its probes slower (rule 9).</summary>
    public int Health;

    public List<SwimPeer> Hot = [];
    public long LastOrder;
    public long GossipAt = Instant.Never;
    public long LastGossip;

    public long SyncAt = Instant.Never;

    /// <summary>A new load waits for its turn.</summary>
    public PeerProperties? Waiting;
    public long LoadAt = Instant.Never;
    public long AnnouncedAt;

    public bool Leaving;
    public long LeaveBy = Instant.Never;

    public SwimPeer? Find(PeerId id)
    {
        int at = IndexOf(id);
        return at >= 0 ? Peers[at] : null;
    }

    /// <summary>Where it stands; less than 0: the complement of where it belongs.</summary>
    public int IndexOf(PeerId id)
    {
        int low = 0, high = Peers.Count - 1;
        while (low <= high)
        {
            int middle = (low + high) >>> 1;
            int order = Peers[middle].Id.CompareTo(id);
            if (order == 0) return middle;
            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }
        return ~low;
    }
}
