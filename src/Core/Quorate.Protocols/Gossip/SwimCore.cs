namespace Quorate.Protocols.Gossip;

/// <summary>
/// The parameters with which a peer starts. Start must exceed that of every earlier start (rule 1). Seeds are the peers to contact at
/// startup and after losing them, and Seed initializes the random number generator.
/// </summary>
internal sealed record SwimStartOptions(PeerId Self, uint Start, PeerProperties Properties, IReadOnlyList<PeerId> Seeds, ulong Seed);

/// <summary>
/// Implements the SWIM failure detector with the Lifeguard extensions as a deterministic core. Its output is a hint and never affects a
/// vote. Rule numbers refer to docs/internals/protocols/gossip.md.
/// </summary>
internal sealed partial class SwimCore
{
    private readonly SwimOptions _options;
    private readonly SwimShadow _shadow = new();
    private readonly SwimState S = new();
    private SwimOutbox _out = null!; // the outbox of the current step

    public SwimCore(SwimOptions options) => _options = options;

    public SwimOptions Options => _options;

    /// <summary>The state, for invariants, tests and the simulator. Callers must not modify it.</summary>
    public SwimState State => S;

    /// <summary>This peer's incarnation. Its start number may rise, so the host must keep the highest and restart above it.</summary>
    public Incarnation Incarnation => S.Own.Incarnation;

    /// <summary>Whether the departure has been announced, so that the process can exit.</summary>
    public bool HasLeft => S.Leaving && (!S.Own.Hot || S.Participants == 0);

    public void CheckInvariants() => SwimInvariants.CheckLocal(this, _shadow);

    // ---- The inputs

    public void Start(Instant now, SwimStartOptions startup, SwimOutbox outbox)
    {
        startup.Properties.Check();
        _out = outbox;
        S.LastMicros = S.Now = now.Micros;
        S.Rng = new Prng(startup.Seed);
        S.Self = startup.Self;
        S.Seeds = [.. startup.Seeds];
        uint start = startup.Start;
        Mutants.Swap(Mutant.SwimStartForgotten, ref start, 1u);
        S.Own = new SwimPeer(S.Self) { State = PeerState.Alive, Owner = S.Self };
        S.Peers.Add(S.Own);
        S.Participants = S.Live = 1;
        AnnounceSelf(new Incarnation(start, 0), startup.Properties);
        S.ProbeAt = S.Now + S.Rng.Below(_options.ProbeMicros);
        S.SyncAt = S.Now + _options.JoinMicros;
        foreach (var seed in S.Seeds)
            if (seed != S.Self)
                RequestSync(seed);
    }

    public void Receive(Instant now, SwimMessage message, SwimOutbox outbox)
    {
        Enter(now, outbox);
        bool mine = message.To == S.Self;
        Mutants.Swap(Mutant.SwimAnswersForOthers, ref mine, true);
        if (!mine)
        {
            _out.Diagnostics.Add(new SwimDiagnostic(SwimDiagnosticKind.Misdirected, message.To, default)); // rule 5
            return;
        }
        foreach (var rumor in message.Rumors)
            OnRumor(rumor);
        switch (message)
        {
            case Ping m:
                Send(new Ack(S.Self, m.From, m.Number, true) { Rumors = Piggyback(m.From) });
                break;
            case PingRequest m:
                OnPingRequest(m);
                break;
            case Ack m:
                OnAck(m);
                break;
            case SyncAsk m:
                OnSyncAsk(m);
                break;
            case SyncDigest m:
                OnSyncDigest(m);
                break;
            case SyncRows m:
                OnSyncRows(m);
                break;
        }
    }

    /// <summary>Reports that a message to a peer could not be sent.</summary>
    public void Unsent(Instant now, PeerId to, SwimOutbox outbox)
    {
        Enter(now, outbox);
        if (S.Probe is not { Answered: false } probe || probe.Target != to || probe.AskOthersAt == Instant.Never)
            return;
#if MUTANTS
        if (Mutants.On(Mutant.SwimUnsentForgiven))
        {
            S.Probe = probe with { Answered = true };
            return;
        }
#endif
        ProbeIndirectly(probe); // no reply will come, and the failure says nothing about local health (rule 6)
    }

    /// <summary>Reports that the link to a peer broke. That peer is probed next.</summary>
    public void OnLinkDown(Instant now, PeerId id, SwimOutbox outbox)
    {
        Enter(now, outbox);
        if (S.Leaving || S.Find(id) is not { IsParticipant: true } peer)
            return;
        S.Doubted.Insert(0, new PeerSummary(id, PeerState.Suspect, peer.Incarnation));
        S.ProbeAt = Math.Min(S.ProbeAt, S.Probe is { Answered: false } open ? Math.Max(S.Now, open.EndsAt) : S.Now);
    }

    /// <summary>Reports that a link to a peer came up, which triggers a table comparison.</summary>
    public void OnLinkUp(Instant now, PeerId id, SwimOutbox outbox)
    {
        Enter(now, outbox);
        if (!S.Leaving)
            RequestSync(id);
    }

    /// <summary>Updates this peer's properties.</summary>
    public void Change(Instant now, PeerProperties properties, SwimOutbox outbox)
    {
        properties.Check();
        Enter(now, outbox);
        if (S.Leaving)
            return;
        if (S.Own.Properties! with { Load = properties.Load } != properties)
            AnnounceSelf(S.Own.Incarnation.Next, properties);
        else
        {
            // The load changes constantly and every update reaches all peers, so updates are rate-limited (rule 14).
            bool news = properties.Load != S.Own.Properties!.Load;
            S.Waiting = news ? properties : null;
            S.LoadAt = news ? S.AnnouncedAt + _options.LoadMicros * S.Participants : Instant.Never;
        }
    }

    /// <summary>Starts a graceful departure (rule 12). The process can exit when <see cref="HasLeft"/> is true.</summary>
    public void Leave(Instant now, SwimOutbox outbox)
    {
        Enter(now, outbox);
        if (S.Leaving)
            return;
        S.Leaving = true;
        S.LeaveBy = S.Now + _options.LeaveMicros;
        S.SetState(S.Own, PeerState.Left);
        S.Participants--;
        S.ProbeAt = S.SyncAt = S.LoadAt = Instant.Never;
        S.Probe = null;
        Spread(S.Own, S.Self);
    }

    public void Wake(Instant now, SwimOutbox outbox)
    {
        Enter(now, outbox);
        ExpireIndirectProbes();
        AdvanceProbe();
        ExpirePeers();
        if (S.Now >= S.LoadAt)
            AnnounceSelf(S.Own.Incarnation.Next, S.Waiting!);
        if (S.Now >= S.GossipAt)
            SpreadRumors();
        if (S.Now >= S.SyncAt)
            Sync();
        if (S.Now >= S.LeaveBy)
            StopAnnouncingLeave();
    }

    /// <summary>The monotonic time of the next deadline, in microseconds.</summary>
    public long NextWake
    {
        get
        {
            long earliest = Math.Min(Math.Min(S.ProbeAt, S.PeerAt), Math.Min(S.GossipAt, S.SyncAt));
            earliest = Math.Min(earliest, Math.Min(S.LoadAt, S.LeaveBy));
            if (S.Probe is { Answered: false } probe)
                earliest = Math.Min(earliest, Math.Min(probe.AskOthersAt, probe.EndsAt));
            if (S.IndirectProbes.Count > 0)
                earliest = Math.Min(earliest, S.IndirectProbes[0].NackAt);
            if (earliest == Instant.Never)
                return Instant.Never;

            // A gap between inputs counts only up to a limit, so a later deadline needs an intermediate wake-up.
            return S.LastMicros + Math.Clamp(earliest - S.Now, 0, _options.MaxCountedGapMicros * 3 / 4);
        }
    }

    // ---- Common input handling

    private void Enter(Instant now, SwimOutbox outbox)
    {
        _out = outbox;
        long micros = Math.Max(now.Micros, S.LastMicros);
        long max = _options.MaxCountedGapMicros;
        Mutants.Swap(Mutant.SwimSleepCounts, ref max, long.MaxValue);
        S.Now += Math.Min(micros - S.LastMicros, max); // rule 15
        S.LastMicros = micros;
    }

    private void Send(SwimMessage message) => _out.Messages.Add(message);

    /// <summary>Announces this peer with a new incarnation. Only this method raises it (rule 1).</summary>
    private void AnnounceSelf(Incarnation incarnation, PeerProperties properties)
    {
        S.Own.Incarnation = S.Own.PropertiesIncarnation = incarnation;
        S.Own.Properties = properties;
        S.Waiting = null;
        S.LoadAt = Instant.Never;
        S.AnnouncedAt = S.Now;
        Spread(S.Own, S.Self);
    }

    /// <summary>Stops announcing the departure after its timeout. The other peers will detect it by probing.</summary>
    private void StopAnnouncingLeave()
    {
        S.LeaveBy = Instant.Never;
        S.Own.Hot = false;
        S.Hot.Remove(S.Own);
    }

    private void ListOtherParticipants(List<PeerId> into)
    {
        into.Clear();
        foreach (var peer in S.Peers)
            if (peer.IsParticipant && peer.Id != S.Self)
                into.Add(peer.Id);
    }

    /// <summary>Moves up to <paramref name="count"/> random peers to the front of the list and returns their number.</summary>
    private int Sample(List<PeerId> among, int count)
    {
        count = Math.Min(count, among.Count);
        for (int i = 0; i < count; i++)
        {
            int other = i + (int)S.Rng.Below(among.Count - i);
            (among[i], among[other]) = (among[other], among[i]);
        }
        return count;
    }
}
