namespace Quorate.Protocols.Gossip;

/// <summary>A row of the peer table: the presumed state of one peer and the dissemination state of its rumor.</summary>
internal sealed class SwimPeer(PeerId id)
{
    public PeerId Id { get; } = id;
    public PeerState State { get; set; }
    public Incarnation Incarnation { get; set; }

    /// <summary>The peer's properties, or null if only its death or departure is known.</summary>
    public PeerProperties? Properties { get; set; }

    /// <summary>The incarnation that <see cref="Properties"/> came with. An accusation may know a later one.</summary>
    public Incarnation PropertiesIncarnation { get; set; }

    /// <summary>The originator of the newest rumor.</summary>
    public PeerId By { get; set; }

    /// <summary>The peer itself, or the member that a client is connected to (rule 18). It is None if only a tombstone is known.</summary>
    public PeerId Owner { get; set; }

    /// <summary>Whether the peer is a client connected to this member.</summary>
    public bool IsConnected { get; set; }

    /// <summary>How many times the rumor has been sent.</summary>
    public int Sends { get; set; }

    /// <summary>Whether the rumor is still being disseminated.</summary>
    public bool Hot { get; set; }

    /// <summary>The rumor's sequence number. Of rumors sent equally often, the newest goes first.</summary>
    public long Order { get; set; }

    public long SuspectedAt { get; set; }

    /// <summary>The time at which a suspect is declared dead or a tombstone is removed.</summary>
    public long Deadline { get; set; } = Instant.Never;

    /// <summary>The first accuser, followed by the peers that confirmed the suspicion independently.</summary>
    public List<PeerId> Accusers { get; } = [];

    public bool IsLive => State is PeerState.Alive or PeerState.Suspect;

    /// <summary>Whether the peer answers probes and forwards rumors.</summary>
    public bool IsParticipant => IsLive && Owner == Id;
}

/// <summary>The one probe in progress, and the number that its reply must carry.</summary>
internal readonly record struct Probe(PeerId Target, uint Number)
{
    public bool Answered { get; init; }

    /// <summary>The time at which indirect probes start, or Never if they have started.</summary>
    public long AskOthersAt { get; init; }

    /// <summary>The time at which an unanswered probe fails. It is no later than the start of the next probe.</summary>
    public long EndsAt { get; init; }

    /// <summary>The number of intermediaries that have not replied yet.</summary>
    public int Silent { get; init; }

    public bool HadHelpers { get; init; }
}

/// <summary>A probe performed on behalf of another peer.</summary>
internal readonly record struct IndirectProbe(uint Number, PeerId For, uint TheirNumber, long NackAt);

/// <summary>The complete state of a <see cref="SwimCore"/>.</summary>
internal sealed class SwimState
{
    public PeerId Self;
    public SwimPeer Own = null!; // this peer's row, set by Start
    public Prng Rng;

    /// <summary>The monotonic time in microseconds, excluding long process pauses.</summary>
    public long Now;

    public long LastMicros;

    /// <summary>All known peers, sorted by ID.</summary>
    public List<SwimPeer> Peers = [];

    /// <summary>The number of participants, including this peer.</summary>
    public int Participants;

    /// <summary>The number of live peers, including clients.</summary>
    public int Live;

    /// <summary>A lower bound on the earliest deadline of any row.</summary>
    public long PeerAt = Instant.Never;

    /// <summary>The peers to contact at startup and after losing them.</summary>
    public PeerId[] Seeds = [];

    /// <summary>The probe order, which is reshuffled after each round.</summary>
    public List<PeerId> Round = [];
    public int NextOfRound;

    /// <summary>Peers that are reported to be gone and are probed first (rule 11).</summary>
    public List<PeerSummary> Doubted = [];

    public Probe? Probe;
    public uint LastNumber;
    public long ProbeAt = Instant.Never;
    public List<IndirectProbe> IndirectProbes = [];

    /// <summary>The local health score, where 0 is healthy. Each point slows this peer's probes (rule 9).</summary>
    public int Health;

    /// <summary>The peers whose rumors are being spread, in sending order. A peer must leave the set before its order changes.</summary>
    public SortedSet<SwimPeer> Hot = new(new FreshestFirst());
    public long LastOrder;
    public long GossipAt = Instant.Never;
    public long LastGossip;

    public long SyncAt = Instant.Never;

    /// <summary>Properties with a new load that the rate limit is holding back.</summary>
    public PeerProperties? Waiting;
    public long LoadAt = Instant.Never;
    public long AnnouncedAt;

    public bool Leaving;
    public long LeaveBy = Instant.Never;

    public void SetState(SwimPeer peer, PeerState state)
    {
        if (peer.IsLive)
            Live--;
        peer.State = state;
        if (peer.IsLive)
            Live++;
    }

    public SwimPeer? Find(PeerId id)
    {
        int at = IndexOf(id);
        return at >= 0 ? Peers[at] : null;
    }

    /// <summary>Returns a peer's index, or the bitwise complement of its insertion point.</summary>
    public int IndexOf(PeerId id)
    {
        int low = 0;
        int high = Peers.Count - 1;
        while (low <= high)
        {
            int middle = (low + high) >>> 1;
            int order = Peers[middle].Id.CompareTo(id);
            if (order == 0)
                return middle;
            if (order < 0)
                low = middle + 1;
            else
                high = middle - 1;
        }
        return ~low;
    }

    private sealed class FreshestFirst : IComparer<SwimPeer>
    {
        public int Compare(SwimPeer? x, SwimPeer? y) => x!.Sends != y!.Sends ? x.Sends.CompareTo(y.Sends) : y.Order.CompareTo(x.Order);
    }
}
