using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Paxos;

/// <summary>
/// Implements single-decree Paxos. The durable state is the newest record of a local, unreplicated log, which the host receives through
/// <c>Deliver</c> and returns in <see cref="Recovered.Records"/>. Rule numbers refer to paxos.md, and PMS to "Paxos Made Simple".
/// </summary>
internal sealed class PaxosCore : IProtocolCore
{
    private readonly PaxosOptions _options;
    private readonly PaxosState S;
    private readonly PaxosShadow _shadow;
    private Outbox _out = null!;

    public PaxosCore(PaxosOptions options)
    {
        _options = options;
        S = new PaxosState();
        _shadow = new PaxosShadow();
    }

    private PaxosCore(PaxosCore other)
    {
        _options = other._options;
        S = other.S.Copy();
        _shadow = other._shadow.Copy();
    }

    /// <summary>Gets the state for invariant checks and tests. Callers must not modify it.</summary>
    public PaxosState State => S;

    public ClusterConfiguration Configuration => S.Configuration;
    public long NextWake => S.Deadline;

    public IProtocolCore Fork() => new PaxosCore(this);

    public void CheckInvariants() => PaxosInvariants.CheckLocal(S, _shadow);

    public ReplicaStatus StatusAt(Instant now) =>
        new(Role.Peer, 0, ReplicaId.None, S.IsChosen ? 0 : int.MaxValue, Instant.Never, S.Log.Last, S.Log.Last, 0);

    // ---- Inputs

    public void Start(Instant now, Recovered recovered, Outbox outbox)
    {
        _out = outbox;
        S.Self = recovered.Self;
        S.Rng = new Prng(recovered.Seed);
        S.Log = recovered.Log.Copy();
        if (recovered.Configurations.Count > 0)
            S.Configuration = recovered.Configurations[^1].Configuration;
        foreach (var record in recovered.Records)
        {
            var r = new ByteReader(record.Span);
            S.Acceptor = Acceptor.Read(ref r);
            Invariant.That(r.Ok && r.AtEnd, "RecordsReadable", "a stored record is not a Paxos record");
        }
        // Rule 1: start above the recovered promise. No ballot was sent before the local promise for it was durable (paxos.md §2).
        S.RoundSeen = S.Acceptor.Promised.Round;
        Mutants.Swap(Mutant.PaxosBallotReusedAfterRestart, ref S.RoundSeen, 0);
        SendToOthers(new Learn(), Ticket.None);
    }

    public void Propose(Instant now, ReadOnlySpan<Proposal> proposals, Outbox outbox)
    {
        _out = outbox;
        foreach (ref readonly var p in proposals)
        {
            if (p.Kind != ProposalKind.Command)
                _out.Answer(p.Id, AnswerKind.Refused, reason: "Paxos accepts only commands");
            else
                S.Pending.Add((p.Id, p.Payload));
        }
        if (S.IsChosen)
            AnswerAll();
        else if (S.Pending.Count > 0 && S.Phase == ProposerPhase.Idle)
            BeginBallot(now);
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message, Outbox outbox)
    {
        _out = outbox;
        // Host messages are not needed, and only the configured directories count.
        if (message is not PaxosMessage m || !S.Configuration.IsVoter(from.Id, from.Directory))
            return;
        // Ignore an implausible jump, because a round near the maximum would leave no rounds for any proposer (paxos.md §2.4).
        if (m.Ballot.Round > S.RoundSeen + Limits.MaxRoundJump)
            return;
        S.RoundSeen = Math.Max(S.RoundSeen, m.Ballot.Round);
        switch (message)
        {
            case Prepare p:
                OnPrepare(from.Id, p);
                break;
            case Promised p:
                OnPromised(from.Id, p, now);
                break;
            case Accept a:
                OnAccept(from.Id, a);
                break;
            case Accepted a:
                OnAccepted(from.Id, a.Ballot);
                break;
            case Rejected r:
                OnRejected(r, now);
                break;
            case Chosen c:
                OnChosen(c.Value);
                break;
            case Learn when S.IsChosen:
                _out.Send(from.Id, new Chosen(S.Acceptor.Accepted, S.Chosen));
                break;
        }
    }

    public void Durable(Instant now, Ticket upTo, Outbox outbox)
    {
        _out = outbox;
        S.Durable = upTo;
        Deliver();
        if (S.OwnTicket.IsNone || S.OwnTicket > upTo)
            return;
        S.OwnTicket = Ticket.None;
        // Rule 7: the proposer's own promise and vote go through its acceptor and count when they are durable. A promise that has since
        // been superseded is ignored, because it could report a vote above its own ballot.
        if (S.Phase == ProposerPhase.Preparing && S.Acceptor.Promised == S.Ballot)
            OnPromised(S.Self, new Promised(S.Ballot, S.Acceptor.Accepted, S.Acceptor.Value), now);
        else if (S.Phase == ProposerPhase.Accepting)
            OnAccepted(S.Self, S.Ballot);
    }

    public void Wake(Instant now, Outbox outbox)
    {
        _out = outbox;
        if (now.Micros < S.Deadline)
            return;
        if (S.Phase == ProposerPhase.Waiting || _options.BackoffMinMicros == 0)
            BeginBallot(now);
        else
            AbandonBallot(now); // the outcome is unknown after a timeout, so retry from phase 1 with a new ballot (rule 6)
    }

    // ---- Proposer

    private void BeginBallot(Instant now)
    {
        S.Phase = ProposerPhase.Preparing;
        S.Ballot = Ballot.Above(S.RoundSeen, S.Self);
        S.RoundSeen = S.Ballot.Round;
        S.Promises = new PromiseTally();
        S.Votes.Clear();
        S.Deadline = now.Micros + _options.RoundTimeoutMicros;
        var ticket = Ticket.None;
        if (S.Acceptor.MayPromise(S.Ballot))
            ticket = S.OwnTicket = Promise(S.Ballot);
        SendToOthers(new Prepare(S.Ballot), ticket);
    }

    private void OnPromised(ReplicaId from, Promised m, Instant now)
    {
        bool counts = S.Phase == ProposerPhase.Preparing && m.Ballot == S.Ballot;
        Mutants.Swap(Mutant.PaxosStalePromiseCounted, ref counts, S.Phase == ProposerPhase.Preparing && m.Ballot.Owner == S.Self);
        if (!counts)
            return; // rule 3: only replies for the current ballot and phase count (bug 6)
        S.Promises.Add(from, m.Accepted, m.Value);
        if (S.Promises.Count < Quorum)
            return;
        S.Phase = ProposerPhase.Accepting;
        S.Proposed = S.Promises.Highest.IsNone ? S.Pending[0].Value : S.Promises.Value;
        S.Deadline = now.Micros + _options.RoundTimeoutMicros;
        S.OwnTicket = Ticket.None;
        if (S.Acceptor.MayAccept(S.Ballot))
            S.OwnTicket = Vote(S.Ballot, S.Proposed);
        SendToOthers(new Accept(S.Ballot, S.Proposed), Ticket.None);
    }

    private void OnAccepted(ReplicaId from, Ballot ballot)
    {
        if (S.Phase != ProposerPhase.Accepting || ballot != S.Ballot)
            return;
        S.Votes.Add(from);
        if (S.Votes.Count < Quorum)
            return;
        SendToOthers(new Chosen(S.Ballot, S.Proposed), Ticket.None);
        OnChosen(S.Proposed);
    }

    private void OnRejected(Rejected m, Instant now)
    {
        if (m.Promised.Round <= S.RoundSeen + Limits.MaxRoundJump)
            S.RoundSeen = Math.Max(S.RoundSeen, m.Promised.Round);
        if (m.Ballot == S.Ballot && S.Phase is ProposerPhase.Preparing or ProposerPhase.Accepting)
            AbandonBallot(now);
    }

    /// <summary>Rule 6: backs off for a random time from a doubling range, so that one dueling proposer wins (paxos.md §4.8).</summary>
    private void AbandonBallot(Instant now)
    {
        S.Phase = ProposerPhase.Waiting;
        S.OwnTicket = Ticket.None;
        S.Backoff = Math.Clamp(S.Backoff * 2, _options.BackoffMinMicros, _options.BackoffMaxMicros);
        S.Deadline = now.Micros + S.Rng.Below(S.Backoff);
    }

    // ---- Acceptor

    private void OnPrepare(ReplicaId from, Prepare m)
    {
        if (!S.Acceptor.MayPromise(m.Ballot))
        {
            _out.Send(from, new Rejected(m.Ballot, S.Acceptor.Promised));
            return;
        }
        var after = m.Ballot > S.Acceptor.Promised ? Promise(m.Ballot) : S.RecordTicket;
        var accepted = S.Acceptor.Accepted;
        Mutants.Swap(Mutant.PaxosPromiseUngated, ref after, Ticket.None);
        Mutants.Swap(Mutant.PaxosPromiseReportsPromised, ref accepted, accepted.IsNone ? Ballot.None : S.Acceptor.Promised);
        _out.Send(from, new Promised(m.Ballot, accepted, S.Acceptor.Value), after);
    }

    private Ticket Promise(Ballot ballot)
    {
        S.Acceptor.Promised = ballot;
        return PersistRecord();
    }

    private void OnAccept(ReplicaId from, Accept m)
    {
        if (m.Ballot == S.Acceptor.Accepted)
        {
            Invariant.That(m.Value.Checksum == S.Acceptor.Value.Checksum, "BallotUnique", $"two values in ballot {m.Ballot}"); // PMS §2.2
            _out.Send(from, new Accepted(m.Ballot), S.RecordTicket);
            return;
        }
        if (!S.Acceptor.MayAccept(m.Ballot))
        {
            _out.Send(from, new Rejected(m.Ballot, S.Acceptor.Promised));
            return;
        }
        var after = Vote(m.Ballot, m.Value);
        Mutants.Swap(Mutant.PaxosVoteUngated, ref after, Ticket.None);
        _out.Send(from, new Accepted(m.Ballot), after);
    }

    private Ticket Vote(Ballot ballot, in Payload value)
    {
        S.Acceptor.Vote(ballot, value);
        return PersistRecord();
    }

    private Ticket PersistRecord()
    {
        var w = new ByteWriter(32 + S.Acceptor.Value.Length);
        S.Acceptor.Write(w);
        var entry = new Entry(EntryKind.Command, Payload.Of(w.Written.ToArray()));
        S.RecordTicket = _out.PersistAppend(S.Log.Last + 1, 1, [entry]);
        S.Log.Append(1, entry.Payload.Length);
        S.Written.Add((S.RecordTicket, S.Log.Last));
        return S.RecordTicket;
    }

    // ---- Learner

    private void OnChosen(in Payload value)
    {
        if (S.IsChosen)
        {
            Invariant.That(S.Chosen.Checksum == value.Checksum, "ChosenUnique", "two values were chosen"); // P2
            return;
        }
        S.IsChosen = true;
        S.Chosen = value;
        S.Phase = ProposerPhase.Idle;
        S.Deadline = Instant.Never;
        S.OwnTicket = Ticket.None;
        _out.Log("chosen: checksum", value.Checksum);
        AnswerAll();
    }

    /// <summary>Rule 8: answers each pending proposal with "decided" or "another value was chosen", never just "not chosen".</summary>
    private void AnswerAll()
    {
        foreach (var (id, value) in S.Pending)
        {
            if (value.Span.SequenceEqual(S.Chosen.Span))
                _out.Answer(id, AnswerKind.Done);
            else
                _out.Answer(id, AnswerKind.Refused, reason: "another value was chosen");
        }
        S.Pending.Clear();
    }

    private void Deliver()
    {
        int done = 0;
        while (done < S.Written.Count && S.Written[done].Ticket <= S.Durable)
            done++;
        if (done > 0)
            _out.Deliver(S.Written[0].Index, S.Written[done - 1].Index);
        S.Written.RemoveRange(0, done);
    }

    private int Quorum => Majorities.Of(S.Configuration.VoterCount);

    private void SendToOthers(PaxosMessage message, Ticket after)
    {
        foreach (var m in S.Configuration.Members)
            if (m.Voter && m.Id != S.Self)
                _out.Send(m.Id, message, after);
    }

    /// <summary>
    /// Adds the canonical state to a fingerprint (DESIGN §3): whether the deadline is set, tickets relative to the last durable one, and no
    /// random state. Members are not interchangeable, because ballots contain their ids.
    /// </summary>
    public void AddTo(ref Fingerprint print, Instant now, Ticket durable)
    {
        print.Add((ulong)S.Self.Value);
        print.Add(S.Acceptor.Promised.Number);
        print.Add(S.Acceptor.Accepted.Number);
        print.Add((ulong)S.Acceptor.Value.Checksum);
        print.Add(S.RecordTicket > durable ? S.RecordTicket.Value - durable.Value : 0);
        print.Add((ulong)S.Phase);
        print.Add(S.Ballot.Number);
        print.Add(S.RoundSeen);
        print.Add(S.Pending.Count);
        S.Promises.AddTo(ref print);
        S.Votes.AddTo(ref print);
        print.Add((ulong)S.Proposed.Checksum);
        print.Add(S.OwnTicket.IsNone ? 0 : S.OwnTicket.Value - durable.Value);
        print.Add(S.Deadline == Instant.Never);
        print.Add(S.IsChosen);
        print.Add((ulong)S.Chosen.Checksum);
    }
}
