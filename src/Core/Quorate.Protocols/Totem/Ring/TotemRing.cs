namespace Quorate.Protocols.Totem;

/// <summary>The kind of a <see cref="RingEvent"/>.</summary>
internal enum RingEventKind : byte
{
    /// <summary>A message, delivered in order.</summary>
    Message,

    /// <summary>The members that move together from the old ring to the new one. Only they deliver the next messages (EVS).</summary>
    Transitional,

    /// <summary>The new ring was installed.</summary>
    Installed,

    /// <summary>A non-member sent a Join or Probe. Respond with <see cref="TotemRing.Admit"/> or <see cref="TotemRing.Answer"/>.</summary>
    Knock,

    /// <summary>This member is outside the ring, and a ring member offers to supply entries.</summary>
    Offer,
}

/// <summary>An ordered event from the ring to the layer above. Only the fields that belong to its kind are valid.</summary>
/// <param name="Kind">The kind of event.</param>
/// <param name="Ring">The ring that the event belongs to.</param>
/// <param name="Members">For Transitional and Installed, the members of the configuration.</param>
/// <param name="Message">For Message, the delivered message.</param>
/// <param name="BehindHole">For Message, whether an earlier message is missing at all surviving members.</param>
/// <param name="Peer">For Knock and Offer, the sender.</param>
/// <param name="Better">For Knock, whether admitting the peer would give a better, fully connected ring.</param>
/// <param name="Asks">For Knock, whether the peer is looking for a ring or does not know that this member receives from it.</param>
internal readonly record struct RingEvent(
    RingEventKind Kind,
    RingId Ring = default,
    RingMemberInfo[]? Members = null,
    Regular? Message = null,
    bool BehindHole = false,
    ReplicaId Peer = default,
    bool Better = false,
    bool Asks = false
);

/// <summary>
/// Implements the Totem single-ring protocol (T95) in memory: token-based total order, membership, recovery and extended virtual synchrony.
/// <see cref="AgreedCore"/> exposes it directly, and <see cref="TotemCore"/> builds a durable log on it. In each step, call
/// <see cref="Enter"/>, then an input, then <see cref="TryTakeEvent"/> until it is drained, and finally <see cref="Flush"/>.
/// </summary>
internal sealed partial class TotemRing
{
    private readonly TotemOptions _options;
    private readonly List<RingEvent> _events = [];
    private readonly List<Regular> _ordered = []; // the messages ordered during the current token visit
    private RingState S = new();
    private Outbox _out = null!;

    public TotemRing(TotemOptions options)
    {
        if (options.Validate() is { } wrong)
            throw new ArgumentException(wrong, nameof(options));
        _options = options;
    }

    private TotemRing(TotemRing other)
    {
        _options = other._options;
        S = other.S.Copy();
    }

    /// <summary>The ring's state. The layer above may modify only the fields reserved for it.</summary>
    public RingState State => S;

    public TotemRing Fork() => new(this);

    // ---- Interface for the layer above

    public void Start(Instant now, Recovered recovered, Outbox outbox)
    {
        _out = outbox;
        S.LastNow = now.Micros;
        S.Self = recovered.Self;
        S.Directory = recovered.Directory;
        S.Run = recovered.Run;
        S.Promise = recovered.Promise;
        Mutants.Swap(Mutant.RingNumberForgotten, ref S.Promise, default);
        S.HighestNumber = S.Promise.Term;
        S.Proposed = MemberSet.Of(S.Self);
    }

    /// <summary>Adds the members of a configuration to the known peers.</summary>
    public void AddPeers(ClusterConfiguration members)
    {
        foreach (var m in members.Members)
            if (m.Id != S.Self)
                GetOrAddPeer(m.Id);
    }

    public void Enter(Instant now, Outbox outbox)
    {
        _out = outbox;
        long micros = Math.Max(now.Micros, S.LastNow);
        S.CountedNow += Math.Min(micros - S.LastNow, _options.MaxCountedGapMicros);
        S.LastNow = micros;
    }

    /// <summary>Takes the next event. New events may be added while earlier ones are handled.</summary>
    public bool TryTakeEvent(ref int next, out RingEvent taken)
    {
        if (next < _events.Count)
        {
            taken = _events[next++];
            return true;
        }
        _events.Clear();
        next = 0;
        taken = default;
        return false;
    }

    public bool HasEvents => _events.Count > 0;

    /// <summary>Queues an entry for the next token visit. Call <see cref="Flush"/> after the last submission of a step.</summary>
    public void Submit(RingContent content, bool safe, in Entry entry)
    {
        S.Queue.Add(new Submission(content, safe, entry));
        S.QueueBytes += entry.Payload.Length;
    }

    /// <summary>Discards the queued entries, because their ring no longer exists.</summary>
    public void DropQueue()
    {
        S.Queue.Clear();
        S.QueueFirst = 0;
        S.QueueBytes = 0;
    }

    public void Receive(Sender from, TotemMessage message)
    {
        switch (message)
        {
            case Regular m:
                OnRegular(from, m);
                break;
            case Token m:
                OnToken(from, m);
                break;
            case Join m:
                OnJoin(from, m);
                break;
            case Probe m:
                OnProbe(from, m);
                break;
            case CommitToken m:
                OnCommitToken(from, m);
                break;
            case Wanted m:
                OnWanted(from, m);
                break;
            case Held m:
                OnHeld(from, m);
                break;
            default:
                _out.Log("message dropped: not one of the ring's");
                break;
        }
    }

    public void Wake()
    {
        if (S.CountedNow >= S.LossDeadline)
            EnterGather("the token is lost");
        if (S.CountedNow >= S.RetransmitDeadline)
            Retransmit();
        if (S.CountedNow >= S.RestDeadline)
            Pass(S.Settled);
        if (S.CountedNow >= S.ConsensusDeadline)
            EndRound();
        if (S.CountedNow >= S.JoinDeadline)
            OnJoinTimeout();
        if (S.CountedNow >= S.ProbeDeadline)
            ProbeOthers();
    }

    /// <summary>The next wake-up time. Gaps between inputs count only up to a limit, so a distant deadline takes several.</summary>
    public long NextWake
    {
        get
        {
            long earliest = Math.Min(
                Math.Min(Math.Min(S.LossDeadline, S.RetransmitDeadline), Math.Min(S.RestDeadline, S.JoinDeadline)),
                Math.Min(S.ConsensusDeadline, S.ProbeDeadline)
            );
            return earliest == Instant.Never
                ? Instant.Never
                : S.LastNow + Math.Clamp(earliest - S.CountedNow, 0, _options.MaxCountedGapMicros * 3 / 4);
        }
    }

    // ---- Peers

    private RingPeer GetOrAddPeer(ReplicaId id)
    {
        int at = 0;
        while (at < S.Peers.Count && S.Peers[at].Id < id)
            at++;
        if (at == S.Peers.Count || S.Peers[at].Id != id)
            S.Peers.Insert(at, new RingPeer(id));
        return S.Peers[at];
    }

    /// <summary>Records contact with a peer for a message that does not include its run.</summary>
    private void RecordContact(Sender from)
    {
        var peer = GetOrAddPeer(from.Id);
        if (!from.Old && peer.Directory == from.Directory)
            peer.LastContact = S.CountedNow;
    }

    /// <summary>
    /// Records contact with a specific run of a peer, or returns null if that run is outdated. Runs of one directory increase. A different
    /// directory is accepted if the link reports it or the previous one has gone silent.
    /// </summary>
    private RingPeer? RecordContact(Sender from, ulong run, bool linked = false)
    {
        var peer = GetOrAddPeer(from.Id);
        bool same = peer.Directory == from.Directory;
        if (same ? run < peer.Run : !linked && peer.Run != 0 && S.CountedNow - peer.LastContact <= ForeignContactMicros)
            return null;
        if (peer.Run != run || !same)
            BeginAnew(peer, from.Directory, run);
        if (from.Old)
            return peer;
        peer.LastContact = S.CountedNow;
        // Messages that arrive just after a link reset do not prove that the link is up.
        if (S.CountedNow - peer.DownAt > _options.HintMicros)
            peer.Down = false;
        return peer;
    }

    /// <summary>Handles a peer's restart. A ring that included its previous process must form again (totem.md §17 H8).</summary>
    private void BeginAnew(RingPeer peer, ulong directory, ulong run)
    {
        peer.Directory = directory;
        peer.Run = run;
        peer.Greeting = null;
        peer.GreetingNumber = 0;
        peer.JoinedIn = false;
        S.Failed -= peer.Id;
        var ring = S.Forming ?? S.Settled;
        if (
            S.Phase != RingPhase.Gather
            && ring.IndexOf(peer.Id) is var at and >= 0
            && ring.MemberInfos[at] is { Filled: true } ringMember
            && (ringMember.Run != run || ringMember.Directory != directory)
        )
            EnterGather("a ring member restarted");
    }

    public void OnLinkUp(LinkUp m)
    {
        if (RecordContact(new Sender(m.Peer, m.Directory), m.Run, linked: true) is not { } peer)
            return;
        peer.Down = false;
        if (S.Phase == RingPhase.Gather)
            SendJoin();
        else if (S.Phase == RingPhase.Operational && !S.Settled.Members.Has(m.Peer))
            Answer(m.Peer, feeds: false);
        if (S.RetransmitDeadline != Instant.Never)
            Retransmit(); // the token may have been lost with the old link
    }

    /// <summary>Treats a broken link as a hint, not a failure: forces a token rotation with a short timeout (totem.md §10.2).</summary>
    public void OnLinkDown(ReplicaId id)
    {
        var peer = GetOrAddPeer(id);
        peer.Down = true;
        peer.DownAt = S.CountedNow;
        if (S.Phase == RingPhase.Gather)
        {
            SendJoin();
            return;
        }
        if (S.ActiveRing is not { } ring || !ring.Members.Has(id))
            return;
        S.LossDeadline = Math.Min(S.LossDeadline, S.CountedNow + _options.HintMicros);
        Rules.Reached(Rule.RingHinted);
        HurryToken();
    }

    /// <summary>Handles an undelivered message by sending the token soon. Missing messages are then requested through the token.</summary>
    public void OnUndelivered(ReplicaId to)
    {
        if (S.ActiveRing is not { } ring || !ring.Members.Has(to))
            return;
        if (ring.Holding)
            S.RestDeadline = S.CountedNow;
        else if (S.RetransmitDeadline != Instant.Never && ring.Successor(S.Self) == to)
            S.RetransmitDeadline = Math.Min(S.RetransmitDeadline, S.CountedNow + _options.HintMicros);
    }

    /// <summary>How long a non-member counts as reachable: longer than a member, because rings probe each other rarely.</summary>
    private long ForeignContactMicros => 3 * _options.ProbeMicros;

    private MemberSet Heard() => Heard(_options.HeardMicros);

    private MemberSet Heard(long within)
    {
        var heard = MemberSet.Of(S.Self);
        foreach (var p in S.Peers)
            if (S.CountedNow - p.LastContact <= within)
                heard |= p.Id;
        return heard;
    }

    private MemberSet Mutual()
    {
        var mutual = MemberSet.Of(S.Self);
        foreach (var p in S.Peers)
            if (S.CountedNow - p.LastContact <= ForeignContactMicros && p.Greeting is { } g && g.Heard.Has(S.Self))
                mutual |= p.Id;
        return mutual;
    }

    private bool Hears(RingPeer peer) => S.CountedNow - peer.LastContact <= _options.HeardMicros;

    private void Multicast(RingOrder ring, TotemMessage message)
    {
        foreach (var ringMember in ring.MemberInfos)
            if (ringMember.Id != S.Self)
                _out.Send(ringMember.Id, message);
    }

    // ---- Fingerprint

    /// <summary>Adds the state to a fingerprint. Deadlines count only by whether they are armed and by their order (DESIGN §3).</summary>
    public void AddTo(ref Fingerprint print)
    {
        print.Add((ulong)S.Phase);
        print.Add(S.Promise.Term);
        print.Add((ulong)S.Self.Value);
        AddTo(ref print, S.Settled);
        if (S.Forming is { } forming)
            AddTo(ref print, forming);
        S.Proposed.AddTo(ref print);
        S.Failed.AddTo(ref print);
        foreach (var p in S.Peers)
        {
            print.Add((ulong)p.Id.Value);
            print.Add(p.Run);
            print.Add(p.Down);
            print.Add(Hears(p));
            print.Add(p.JoinedIn);
        }
        print.Add(S.Waiting);
        print.Add(S.Committed?.Hop ?? -1);
        ReadOnlySpan<long> deadlines =
        [
            S.LossDeadline,
            S.RetransmitDeadline,
            S.RestDeadline,
            S.JoinDeadline,
            S.ConsensusDeadline,
            S.ProbeDeadline,
        ];
        foreach (long mine in deadlines)
        {
            int earlier = 0;
            foreach (long other in deadlines)
                if (other < mine)
                    earlier++;
            print.Add(mine == Instant.Never ? -1L : earlier);
        }
    }

    private static void AddTo(ref Fingerprint print, RingOrder ring)
    {
        print.Add((ulong)ring.Id.Representative.Value);
        print.Add(ring.Id.Number);
        print.Add(ring.Aru);
        print.Add(ring.High);
        print.Add(ring.Delivered);
        print.Add(ring.Stable);
        print.Add(ring.TokenNumber);
        print.Add(ring.Holding);
        print.Add(ring.Exchange.Count);
        for (long seq = ring.Discarded + 1; seq <= ring.High; seq++)
            print.Add(ring[seq] is not null);
        foreach (long mark in ring.Marks)
            print.Add(mark);
    }
}
