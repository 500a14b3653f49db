namespace Quorate.Protocols.Totem;

/// <summary>
/// Implements a linearizable, durable log on the Totem ring (totem.md §10). The ring orders entries, a quorum of disks decides them, and
/// each new ring starts from the best log among its members. See totem.md for an overview.
/// </summary>
internal sealed partial class TotemCore : IProtocolCore
{
    private readonly TotemOptions _options;
    private readonly TotemShadow _shadow = new();
    private TotemState S = new();
    private Outbox _out = null!; // the outbox of the current step

    public TotemCore(TotemOptions options)
    {
        _options = options;
        Ring = new TotemRing(options);
    }

    private TotemCore(TotemCore other)
    {
        _options = other._options;
        S = other.S.Copy();
        Ring = other.Ring.Fork();
        _shadow = other._shadow.Copy();
    }

    /// <summary>The state, for invariants, tests and the simulator. Callers must not modify it.</summary>
    public TotemState State => S;
    public TotemRing Ring { get; }

    public ClusterConfiguration Configuration => S.Configuration;

    public IProtocolCore Fork() => new TotemCore(this);

    public void CheckInvariants() => TotemInvariants.CheckLocal(this, _shadow);

    // ---- The five inputs

    public void Start(Instant now, Recovered recovered, Outbox outbox)
    {
        _out = outbox;
        S.Self = recovered.Self;
        S.Directory = recovered.Directory;
        S.Run = recovered.Run;
        S.Snapshot = recovered.Snapshot;
        S.Log = recovered.Log.Copy();
        S.Mark.AddRange(recovered.Mark);
        S.Configurations.AddRange(recovered.Configurations);
        RecoverLog();

        // A joining member's first configuration entry may still be truncated, which leaves it with an empty configuration.
        if (S.Configurations.Count == 0 || S.Configurations[0].Index > S.Snapshot.Index)
            S.Configurations.Insert(0, new ConfigurationAt(0, ClusterConfiguration.None));
        S.Commit = S.Applied = S.Decided = Math.Max(S.Snapshot.Index, S.Log.BeginIndex);
        _out.PersistStage(1, 0, []); // discard entries staged before the restart, which would pin the journal's oldest segment
        Ring.Start(now, recovered, outbox);
        Ring.AddPeers(S.Configuration);
        _out.Log("recovered: term, last, commit", (long)S.Log.LastTerm, S.Log.Last, S.Commit);
        UpdateRing();
        Ring.Reform("startup");
        DrainEvents();
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message, Outbox outbox)
    {
        Enter(now, outbox);
        switch (message)
        {
            case HostMessage host:
                OnHost(host);
                break;
            case Fetch m:
                OnFetch(from, m);
                break;
            case Supply m:
                OnSupply(from, m);
                break;
            case SupplySnapshot m:
                OnSupplySnapshot(m);
                break;
            case TotemMessage m:
                Ring.Receive(from, m);
                break;
            default:
                _out.Log("message dropped: not one of Totem's");
                break;
        }
        DrainEvents();
    }

    public void Propose(Instant now, ReadOnlySpan<Proposal> proposals, Outbox outbox)
    {
        Enter(now, outbox);
        foreach (ref readonly var p in proposals)
        {
            switch (p.Kind)
            {
                case ProposalKind.Command:
                    ProposeCommand(p);
                    break;
                case ProposalKind.Configuration:
                    ProposeConfiguration(p);
                    break;
                case ProposalKind.Read:
                    ProposeRead(p.Id);
                    break;
                case ProposalKind.Transfer:
                    _out.Answer(p.Id, AnswerKind.Refused, reason: "Totem has no leadership to transfer");
                    break;
                default:
                    _out.Answer(p.Id, AnswerKind.Refused, reason: "unknown kind of proposal");
                    break;
            }
        }
        DrainEvents();
    }

    public void Durable(Instant now, Ticket upTo, Outbox outbox)
    {
        Enter(now, outbox);
        if (upTo <= S.Durable)
            return;
        S.Durable = upTo;
        int done = 0;
        for (; done < S.Spans.Count && S.Spans[done].Ticket <= upTo; done++)
            S.Owed |= S.Spans[done].Owed;
        if (done > 0)
            S.Spans.RemoveRange(0, done);
        if (S.AcceptedLoss != 0 && S.AcceptedTicket <= upTo)
            AnswerAcceptedLoss();
        DrainEvents();
    }

    public void Wake(Instant now, Outbox outbox)
    {
        Enter(now, outbox);
        Ring.Wake();
        if (Ring.State.CountedNow >= S.FetchDeadline)
            FetchElsewhere();
        if (Ring.State.CountedNow >= S.FeedDeadline)
            FeedAgain();
        DrainEvents();
    }

    // ---- Properties

    public long NextWake
    {
        get
        {
            long earliest = Math.Min(S.FetchDeadline, S.FeedDeadline);
            if (earliest == Instant.Never)
                return Ring.NextWake;
            return Math.Min(
                Ring.NextWake,
                Ring.State.LastNow + Math.Clamp(earliest - Ring.State.CountedNow, 0, _options.MaxCountedGapMicros * 3 / 4)
            );
        }
    }

    public ReplicaStatus StatusAt(Instant now)
    {
        bool votes = S.Configuration.IsVoter(S.Self, S.Directory);
        bool alone = IsOpen && S.Plan!.Configuration.VoterCount == 1;
        return new ReplicaStatus(
            votes ? Role.Peer : Role.Learner,
            IsOpen ? S.Epoch : S.Log.LastTerm,
            IsOpen ? Ring.State.Settled.Members.Lowest : ReplicaId.None,
            MayPropose(),
            alone ? Instant.Never : S.MayServeUntil,
            S.Commit,
            Math.Max(S.ProvenCommit, alone ? S.Commit : 0),
            S.Configurations.Count == 0 ? 0 : S.Latest.Index,
            S.Mark.Count,
            S.Mark.Count == 0 ? 0 : S.Mark[^1].Index,
            WantsSnapshot(),
            OrdersRequests: true
        );
    }

    /// <summary>Whether the ring can decide: the epoch's opening entry is committed here, and the epoch is not closed.</summary>
    public bool IsOpen => IsOnEpoch && S.Commit >= S.TermStart && S.Installed && !S.Closed;

    /// <summary>
    /// Returns how many bytes may be proposed. Limits are checked only here (sessions.md §2.4). An idle ring always accepts one entry of
    /// the maximum size.
    /// </summary>
    private int MayPropose()
    {
        if (!IsOpen || S.Retiring || !S.Plan!.Configuration.IsVoter(S.Self, S.Directory))
            return 0;
        long undecided = Ring.State.QueueBytes + S.AheadBytes + S.Log.BytesOf(S.Commit + 1, S.Log.Last);
        long room = _options.MaxUncommittedBytes - undecided;
        if (undecided == 0)
            room = Math.Max(room, _options.MaxEntryBytes);
        return (int)Math.Clamp(room, 0, int.MaxValue);
    }

    // ---- Common input handling

    private void Enter(Instant now, Outbox outbox)
    {
        _out = outbox;
        Ring.Enter(now, outbox);
    }

    private void OnHost(HostMessage message)
    {
        switch (message)
        {
            case LinkUp m:
                Ring.OnLinkUp(m);
                ForgetFetcher(m.Peer);
                if (S.Source == m.Peer)
                    FetchFrom(m.Peer); // the request or reply may have been lost with the old link
                break;
            case LinkDown m:
                Ring.OnLinkDown(m.Peer);
                ForgetFetcher(m.Peer);
                if (S.Source == m.Peer)
                    FetchElsewhere();
                break;
            case Undelivered m:
                Ring.OnUndelivered(m.To);
                FeedLater(m.To);
                break;
            case Applied m:
                S.Applied = Math.Max(S.Applied, Math.Min(m.Index, S.Commit));
                break;
            case SnapshotStored m:
                OnSnapshotStored(m);
                break;
            case Arriving m:
                if (m.From == S.Source)
                    S.FetchDeadline = Math.Max(S.FetchDeadline, Ring.State.CountedNow + S.FetchWaitMicros);
                break;
            case SnapshotFailed:
                _out.Log("snapshot failed: the log stays");
                break;
            case ReceiveFailed m:
                _out.Log("snapshot not stored: from, at", m.From.Value, m.Snapshot.Index);
                if (S.Source == m.From)
                    FetchFrom(m.From);
                break;
            case LogSpace:
                break; // the host refuses new writes
            case Answered:
                break; // applies only to leaders; session heartbeats replace it here (sessions.md §8)
            case AcceptLoss m:
                OnAcceptLoss(m);
                break;
            case Retire:
                S.Retiring = true;
                Ring.Withdraw("shutdown");
                break;
            case Delayed:
                break; // reading entries from disk delays only the member that fetches them
            default:
                _out.Log("host message dropped");
                break;
        }
    }

    /// <summary>Ends a step: handles ring events, persists, decides and sends until no new events arise.</summary>
    private void DrainEvents()
    {
        int next = 0;
        do
        {
            while (Ring.TryTakeEvent(ref next, out var e))
                OnEvent(e);
            if (Ring.State.Phase != RingPhase.Operational)
                LoseRing();
            PlaceAhead();
            PersistBatch();
            SendLogReport();
            PublishHeld();
            Decide();
            UpdateRing();
            Ring.State.Decided = IsOpen ? S.Commit : 0;
            PublishDecided();
            ReformIfDue();
            Ring.Flush();
        } while (Ring.HasEvents);
        Prove();
        AnswerReads();
        FetchWhatIsMissing();
        Feed();
    }

    /// <summary>Passes the log's claim and voters to the ring. A peer's newer configuration counts only while it is reachable.</summary>
    private void UpdateRing()
    {
        Ring.State.Claim = S.Claim;
        Ring.State.Voters = S.Configuration;
#if MUTANTS
        if (Mutants.On(Mutant.VotersOfAWordKept))
            Ring.State.Voters = S.HeardVoters ?? S.Configuration;
#endif
    }

    /// <summary>
    /// Forms a new ring so that a changed configuration takes effect. A member that is no longer a voter leaves once it knows that the
    /// change is decided (totem.md §17 H4).
    /// </summary>
    private void ReformIfDue()
    {
        if (S.ReformDue)
            Ring.Reform("the configuration changes");
        else if (IsOpen && !S.Plan!.Configuration.IsVoter(S.Self, S.Directory))
            Ring.Reform("this member is not a voter");
        S.ReformDue = false;
    }

    private void OnEvent(in RingEvent e)
    {
        switch (e.Kind)
        {
            case RingEventKind.Message when e.Message!.Content == RingContent.LogWord:
                OnLogReport(e.Message);
                break;
            case RingEventKind.Message:
                TakeEntries(e.Message!, e.BehindHole);
                break;
            case RingEventKind.Installed:
                BeginEpoch();
                break;
            case RingEventKind.Knock:
                OnKnock(e);
                break;
            case RingEventKind.Offer:
                OnOffer(e.Peer);
                break;
            case RingEventKind.Transitional:
                break; // later entries of the old ring stay in the log as undecided (totem.md §10 P7)
        }
    }

    /// <summary>Drops unordered proposals and fails pending reads. The host retries them when the next term opens.</summary>
    private void LoseRing()
    {
        Ring.DropQueue();
        foreach (var read in S.Reads)
            _out.Answer(read.Proposal, AnswerKind.Busy);
        S.Reads.Clear();
    }

    // ---- Recovery

    private void RecoverLog()
    {
        var snapshot = S.Snapshot;
        if (snapshot.Index > 0 && !S.Log.Matches(snapshot.Index, snapshot.Term) && snapshot.Index >= S.Log.BeginIndex)
        {
            // The log ends before the snapshot or conflicts with it, so the snapshot becomes the base.
            S.Log.Reset(snapshot.Index, snapshot.Term);
            S.Configurations.RemoveAll(c => c.Index > snapshot.Index);
            _out.PersistLogBegin(snapshot.Index, snapshot.Term, snapshot);
        }
        else if (snapshot.Index < S.Log.BeginIndex)
        {
            // No intact snapshot reaches the start of the log (storage.md §4.5). Keep the log map, because this replica must not fall
            // behind what it acknowledged.
            Invariant.That(S.Mark.Count > 0, "BoundaryKnown", "no snapshot reaches the start of the log, but no damage was found");
            S.BaseLost = true;
            S.Snapshot = default;
        }
    }

    // ---- Fingerprint

    public void AddTo(ref Fingerprint print, Instant now, Ticket durable)
    {
        Ring.AddTo(ref print);
        S.Log.AddTo(ref print);
        foreach (var c in S.Configurations)
        {
            print.Add(c.Index);
            print.Add(c.Configuration.Encode());
        }
        print.Add(S.Snapshot.Index);
        print.Add(S.Epoch);
        print.Add(S.TermStart);
        print.Add(S.NextIndex);
        print.Add(S.Closed);
        print.Add(S.Commit);
        print.Add(S.Decided);
        print.Add(S.LogReportSent);
        foreach (var w in S.Spans)
        {
            print.Add(w.First);
            print.Add(w.Last);
            print.Add(w.Ticket.Value - durable.Value);
        }
        foreach (var w in S.LogReports)
        {
            print.Add((ulong)w.Id.Value);
            print.Add(w.Claim.Term);
            print.Add(w.Claim.Last);
        }
        foreach (var a in S.Ahead)
            print.Add(a.First);
        foreach (var d in S.Mark)
            print.Add(d.Index);
        print.Add(S.BaseLost);
        print.Add(S.Reads.Count);
        print.Add((ulong)S.Source.Value);
        print.Add(S.FetchPrev);
        print.Add(S.Staged?.Last ?? -1);
        foreach (var f in S.Fetchers)
            print.Add((ulong)f.Id.Value);
    }
}
