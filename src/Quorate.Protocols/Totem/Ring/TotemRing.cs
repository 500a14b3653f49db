namespace Quorate.Protocols.Totem;

/// <summary>The kind of a <see cref="RingEvent"/>.</summary>
internal enum RingEventKind : byte
{
    /// <summary>A message, in order.</summary>
    Message,

    /// <summary>These members of the old ring go together into the new one; what follows is delivered among them only (EVS).</summary>
    Transitional,

    /// <summary>The new ring.</summary>
    Installed,

    /// <summary>Somebody outside the ring greets: <see cref="TotemRing.Admit"/> or <see cref="TotemRing.Answer"/>.</summary>
    Knock,

    /// <summary>This member is outside, and somebody on a running ring offers to feed it.</summary>
    Offer,
}

/// <summary>An ordered event from the ring to the layer above. Only the fields that belong to its kind are valid.</summary>
/// <param name="Kind">Which.</param>
/// <param name="Ring">The ring that it belongs to.</param>
/// <param name="Members">Transitional, Installed: who.</param>
/// <param name="Message">Message: it.</param>
/// <param name="BehindHole">Message: something before it is lost to everybody here.</param>
/// <param name="Peer">Knock, Offer: who.</param>
/// <param name="Better">Knock: with it the ring would be larger, and everybody hears everybody.</param>
/// <param name="Asks">Knock: it does not know yet that it is heard here, or looks for a ring.</param>
internal readonly record struct RingEvent(RingEventKind Kind, RingId Ring = default, RingMemberInfo[]? Members = null, Regular? Message = null, bool BehindHole = false, ReplicaId Peer = default, bool Better = false, bool Asks = false);

/// <summary>
/// Implements the Totem single-ring protocol (T95) in memory: token-based total order, membership, recovery and extended virtual synchrony.
/// <see cref="AgreedCore"/> exposes it directly, and <see cref="TotemCore"/> builds a durable log on it. In each step, call
/// <see cref="Enter"/>, then an input, then <see cref="TryTakeEvent"/> until it is drained, and finally <see cref="Flush"/>.
/// </summary>
internal sealed partial class TotemRing
{
    private readonly TotemOptions _options;
    private readonly List<RingEvent> _events = [];
    private readonly List<Regular> _ordered = []; // of the visit under way
    private RingState S = new();
    private Outbox _out = null!;

    public TotemRing(TotemOptions options)
    {
        if (options.Validate() is { } wrong) throw new ArgumentException(wrong, nameof(options));
        _options = options;
    }

    private TotemRing(TotemRing other)
    {
        _options = other._options;
        S = other.S.Copy();
    }

    /// <summary>The layer above writes the block that is its own; everything else is to be read.</summary>
    public RingState State => S;

    public TotemRing Fork() => new(this);

    // ---- What the layer above calls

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

    /// <summary>Who may be spoken to.</summary>
    public void AddPeers(ClusterConfiguration members)
    {
        foreach (var m in members.Members)
            if (m.Id != S.Self) GetOrAddPeer(m.Id);
    }

    public void Enter(Instant now, Outbox outbox)
    {
        _out = outbox;
        long micros = Math.Max(now.Micros, S.LastNow);
        S.CountedNow += Math.Min(micros - S.LastNow, _options.MaxCountedGapMicros);
        S.LastNow = micros;
    }

    /// <summary>Taken one after the other; new ones may come while the older are worked off.</summary>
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

    /// <summary>Waits for the token; <see cref="Flush"/> says that nothing more comes in this step.</summary>
    public void Submit(RingContent content, bool safe, in Entry entry)
    {
        S.Queue.Add(new Submission(content, safe, entry));
        S.QueueBytes += entry.Payload.Length;
    }

    /// <summary>Forgets what waits: it belongs to a ring that is no more.</summary>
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
            case Regular m: OnRegular(from, m); break;
            case Token m: OnToken(from, m); break;
            case Join m: OnJoin(from, m); break;
            case Probe m: OnProbe(from, m); break;
            case CommitToken m: OnCommitToken(from, m); break;
            case Wanted m: OnWanted(from, m); break;
            case Held m: OnHeld(from, m); break;
            default: _out.Log("message dropped: not one of the ring's"); break;
        }
    }

    public void Wake()
    {
        if (S.CountedNow >= S.LossDeadline) EnterGather("the token is lost");
        if (S.CountedNow >= S.RetransmitDeadline) Retransmit();
        if (S.CountedNow >= S.RestDeadline) Pass(S.Settled);
        if (S.CountedNow >= S.ConsensusDeadline) EndRound();
        if (S.CountedNow >= S.JoinDeadline) OnJoinTimeout();
        if (S.CountedNow >= S.ProbeDeadline) ProbeOthers();
    }

    /// <summary>A silent gap counts only so much, so a farther deadline needs a look in between.</summary>
    public long NextWake
    {
        get
        {
            long earliest = Math.Min(Math.Min(Math.Min(S.LossDeadline, S.RetransmitDeadline), Math.Min(S.RestDeadline, S.JoinDeadline)), Math.Min(S.ConsensusDeadline, S.ProbeDeadline));
            return earliest == Instant.Never ? Instant.Never : S.LastNow + Math.Clamp(earliest - S.CountedNow, 0, _options.MaxCountedGapMicros * 3 / 4);
        }
    }

    // ---- Peers

    private RingPeer GetOrAddPeer(ReplicaId id)
    {
        int at = 0;
        while (at < S.Peers.Count && S.Peers[at].Id < id) at++;
        if (at == S.Peers.Count || S.Peers[at].Id != id) S.Peers.Insert(at, new RingPeer(id));
        return S.Peers[at];
    }

    /// <summary>A word of a peer that does not name its run.</summary>
    private void RecordContact(Sender from)
    {
        var peer = GetOrAddPeer(from.Id);
        if (!from.Old && peer.Directory == from.Directory) peer.LastContact = S.CountedNow;
    }

    /// <summary>A word of this very run of a peer; null when it is of an older one. Runs of one directory count up; another directory is believed when the link says so, or when the one before is silent.</summary>
    private RingPeer? RecordContact(Sender from, ulong run, bool linked = false)
    {
        var peer = GetOrAddPeer(from.Id);
        bool same = peer.Directory == from.Directory;
        if (same ? run < peer.Run : !linked && peer.Run != 0 && S.CountedNow - peer.LastContact <= ForeignContactMicros) return null;
        if (peer.Run != run || !same) BeginAnew(peer, from.Directory, run);
        if (from.Old) return peer;
        peer.LastContact = S.CountedNow;
        if (S.CountedNow - peer.DownAt > _options.HintMicros) peer.Down = false; // what the reset link had still brought proves nothing
        return peer;
    }

    /// <summary>Another process speaks under this name: whatever the one before was part of has lost it (totem.md §17 H8).</summary>
    private void BeginAnew(RingPeer peer, ulong directory, ulong run)
    {
        peer.Directory = directory;
        peer.Run = run;
        peer.Greeting = null;
        peer.GreetingNumber = 0;
        peer.JoinedIn = false;
        S.Failed -= peer.Id;
        var ring = S.Forming ?? S.Settled;
        if (S.Phase != RingPhase.Gather && ring.IndexOf(peer.Id) is var at and >= 0 && ring.MemberInfos[at] is { Filled: true } ringMember
            && (ringMember.Run != run || ringMember.Directory != directory)) EnterGather("a ring member restarted");
    }

    public void OnLinkUp(LinkUp m)
    {
        if (RecordContact(new Sender(m.Peer, m.Directory), m.Run, linked: true) is not { } peer) return;
        peer.Down = false;
        if (S.Phase == RingPhase.Gather) SendJoin();
        else if (S.Phase == RingPhase.Operational && !S.Settled.Members.Has(m.Peer)) Answer(m.Peer, feeds: false);
        if (S.RetransmitDeadline != Instant.Never) Retransmit(); // what it should have got may be lost with the old link
    }

    /// <summary>A hint, never a proof: the ring is asked to show that it turns, and the patience with it is short (totem.md §10.2).</summary>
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
        if (S.ActiveRing is not { } ring || !ring.Members.Has(id)) return;
        S.LossDeadline = Math.Min(S.LossDeadline, S.CountedNow + _options.HintMicros);
        Rules.Reached(Rule.RingHinted);
        HurryToken();
    }

    /// <summary>Something for this peer is gone: missing messages are asked for by the token, the token itself is sent again.</summary>
    public void OnUndelivered(ReplicaId to)
    {
        if (S.ActiveRing is not { } ring || !ring.Members.Has(to)) return;
        if (ring.Holding) S.RestDeadline = S.CountedNow;
        else if (S.RetransmitDeadline != Instant.Never && ring.Successor(S.Self) == to) S.RetransmitDeadline = Math.Min(S.RetransmitDeadline, S.CountedNow + _options.HintMicros);
    }

    /// <summary>Between rings greetings are seldom, so who is outside counts as heard for longer.</summary>
    private long ForeignContactMicros => 3 * _options.ProbeMicros;

    private MemberSet Heard() => Heard(_options.HeardMicros);

    private MemberSet Heard(long within)
    {
        var heard = MemberSet.Of(S.Self);
        foreach (var p in S.Peers)
            if (S.CountedNow - p.LastContact <= within) heard |= p.Id;
        return heard;
    }

    private MemberSet Mutual()
    {
        var mutual = MemberSet.Of(S.Self);
        foreach (var p in S.Peers)
            if (S.CountedNow - p.LastContact <= ForeignContactMicros && p.Greeting is { } g && g.Heard.Has(S.Self)) mutual |= p.Id;
        return mutual;
    }

    private bool Hears(RingPeer peer) => S.CountedNow - peer.LastContact <= _options.HeardMicros;

    private void Multicast(RingOrder ring, TotemMessage message)
    {
        foreach (var ringMember in ring.MemberInfos)
            if (ringMember.Id != S.Self) _out.Send(ringMember.Id, message);
    }

    // ---- Print

    /// <summary>Deadlines as armed or not with their order, numbers relative to the ring's, no generator state (DESIGN §3).</summary>
    public void AddTo(ref Fingerprint print, Ticket durable)
    {
        print.Add((ulong)S.Phase);
        print.Add(S.Promise.Term);
        print.Add((ulong)S.Self.Value);
        AddTo(ref print, S.Settled);
        if (S.Forming is { } forming) AddTo(ref print, forming);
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
        ReadOnlySpan<long> deadlines = [S.LossDeadline, S.RetransmitDeadline, S.RestDeadline, S.JoinDeadline, S.ConsensusDeadline, S.ProbeDeadline];
        foreach (long mine in deadlines)
        {
            int earlier = 0;
            foreach (long other in deadlines)
                if (other < mine) earlier++;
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
        for (long seq = ring.Discarded + 1; seq <= ring.High; seq++) print.Add(ring[seq] is not null);
        foreach (long mark in ring.Marks) print.Add(mark);
    }
}
