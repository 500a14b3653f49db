namespace Quorate.Protocols.Leading;

/// <summary>
/// Handles the inputs that every leader-based log treats alike: proposals, read requests, completed writes and the host's messages. Each
/// protocol supplies its own rules for elections, replication and commit.
/// </summary>
internal abstract class LeaderLogCore<TState, TOptions>(TOptions options)
    where TState : ReplicaState, new()
    where TOptions : ReplicationOptions
{
    protected readonly TOptions _options = options;
    protected readonly EntryBatch _batch = new();
    protected TState S = new();
    protected Outbox _out = null!; // the current step's outbox

    public TOptions Options => _options;

    /// <summary>Gets the state for invariant checks, tests and the simulator. Callers must not modify it.</summary>
    public TState State => S;

    protected abstract bool Leads { get; }
    protected abstract ulong Term { get; }
    protected abstract long CommitIndex { get; }
    protected virtual long LastProposed => S.Log.Last;

    /// <summary>Handles a batch of proposals with one log write, one read round and one broadcast.</summary>
    public virtual void Propose(Instant now, ReadOnlySpan<Proposal> proposals, Outbox outbox)
    {
        Enter(now, outbox);
        long first = LastProposed + 1;
        bool reads = false;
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
                case ProposalKind.Read when Leads:
                    reads |= QueueRead(PendingRead.Local(p.Id));
                    break;
                case ProposalKind.Read:
                    ForwardRead(p.Id);
                    break;
                case ProposalKind.Transfer:
                    ProposeTransfer(p);
                    break;
                default:
                    _out.Answer(p.Id, AnswerKind.Refused, reason: "unknown kind of proposal");
                    break;
            }
        }
        bool appended = LastProposed >= first;
        if (appended)
            PersistBatch(first, Term);
        if (reads)
            StartReadRound();
        if (appended)
            Broadcast();
    }

    public void Durable(Instant now, Ticket upTo, Outbox outbox)
    {
        Enter(now, outbox);
        if (upTo <= S.Durable)
            return;
        S.Durable = upTo;
        OnDurable();
    }

    protected void Enter(Instant now, Outbox outbox)
    {
        _out = outbox;
        S.Advance(now, _options.MaxCountedGapMicros);
    }

    private void ProposeCommand(in Proposal p)
    {
        if (!Leads)
            _out.Answer(p.Id, AnswerKind.Redirect);
        else if (p.Payload.Length > _options.MaxEntryBytes)
            _out.Answer(p.Id, AnswerKind.Refused, reason: "larger than MaxEntryBytes");
        else if (!TryAppendCommand(p))
            _out.Answer(p.Id, AnswerKind.Busy);
    }

    /// <summary>Adds an entry to the log map and the batch. <see cref="PersistBatch"/> must follow in the same step.</summary>
    protected void AppendEntry(in Entry entry)
    {
        _batch.Add(entry);
        S.Log.Append(Term, entry.Payload.Length);
    }

    protected virtual void PersistBatch(long first, ulong term) => S.Spans.Add(_batch.PersistAppend(first, term, _out));

    /// <summary>Sends a range of entries with the commit index, the round, and the proof for the peer's run.</summary>
    protected void SendAppend(ProbingWindow p, ulong run, long first, long last)
    {
        S.Log.TryTermOf(first - 1, out ulong prevTerm);
        p.RoundSent = S.Round;
        p.CommitSent = CommitIndex;
        _out.Send(
            p.Id,
            new Append
            {
                Term = Term,
                PrevIndex = first - 1,
                PrevTerm = prevTerm,
                Last = last,
                Commit = CommitIndex,
                Round = S.Round,
                ProvenMicros = p.Proven,
                ProvenRun = run,
            }
        );
    }

    protected void OnReadRequest(Sender from, ReadRequestMessage m)
    {
        var read = PendingRead.Remote(from.Id, m.Run, m.Token);
        if (!Leads)
            S.Reads.Refuse(read, _out);
        else if (QueueRead(read))
            StartReadRound();
    }

    protected void OnHost(HostMessage message)
    {
        switch (message)
        {
            case LinkUp m:
                OnLinkUp(m);
                break;
            case LinkDown m:
                OnLinkDown(m.Peer);
                break;
            case Undelivered m:
                OnUndelivered(m.To);
                break;
            case Delayed m:
                OnDelayed(m);
                break;
            case Applied m:
                S.Applied = Math.Max(S.Applied, Math.Min(m.Index, CommitIndex));
                break;
            case SnapshotStored m:
                OnSnapshotStored(m);
                break;
            case SnapshotFailed:
                _out.Log("snapshot failed: the log stays");
                break;
            case ReceiveFailed m:
                OnReceiveFailed(m);
                break;
            case LogSpace m:
                S.LogSpaceLow = m.Low;
                break;
            case Answered m:
                S.AnsweredUpTo = m.UpToMicros;
                break;
            case AcceptLoss m:
                OnAcceptLoss(m);
                break;
            case Retire:
                OnRetire();
                break;
            default:
                _out.Log("host message dropped");
                break;
        }
    }

    /// <summary>Adds a command to the leader's batch, or returns false if the leader has no capacity for it now.</summary>
    protected abstract bool TryAppendCommand(in Proposal p);

    /// <summary>Queues, answers or refuses a read. Returns true if the caller must call <see cref="StartReadRound"/>.</summary>
    protected abstract bool QueueRead(in PendingRead read);

    /// <summary>Starts the round that queued reads wait for, unless too many rounds are unconfirmed.</summary>
    protected abstract void StartReadRound();

    /// <summary>Sends pending entries to every peer, and a heartbeat to each peer that has not been sent the latest round.</summary>
    protected abstract void Broadcast();

    /// <summary>Pauses or resumes a peer whose entries must be read from disk. The round and commit position do not wait.</summary>
    protected abstract void OnDelayed(Delayed m);
    protected abstract void ForwardRead(long proposal);
    protected abstract void ProposeConfiguration(in Proposal p);
    protected abstract void ProposeTransfer(in Proposal p);
    protected abstract void OnDurable();
    protected abstract void OnLinkUp(LinkUp m);
    protected abstract void OnLinkDown(ReplicaId peer);
    protected abstract void OnUndelivered(ReplicaId peer);
    protected abstract void OnSnapshotStored(SnapshotStored m);
    protected abstract void OnReceiveFailed(ReceiveFailed m);
    protected abstract void OnAcceptLoss(AcceptLoss m);
    protected abstract void OnRetire();
}
