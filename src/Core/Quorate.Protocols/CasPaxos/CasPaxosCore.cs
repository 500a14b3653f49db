using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.CasPaxos;

/// <summary>
/// Implements CASPaxos: one replicated register per key, with no leader and no shared log. Rule numbers refer to caspaxos.md, and CAS to
/// Rystsov, "CASPaxos: Replicated State Machines without logs".
/// </summary>
internal sealed partial class CasPaxosCore : IProtocolCore
{
    private readonly CasPaxosOptions _options;
    private readonly CasPaxosState S;
    private readonly CasPaxosShadow _shadow;
    private Outbox _out = null!; // the outbox of the current step

    public CasPaxosCore(CasPaxosOptions options)
    {
        _options = options;
        S = new CasPaxosState();
        _shadow = new CasPaxosShadow();
    }

    private CasPaxosCore(CasPaxosCore other)
    {
        _options = other._options;
        S = other.S.Copy();
        _shadow = other._shadow.Copy();
    }

    public CasPaxosOptions Options => _options;

    /// <summary>The state, for invariants, tests and the simulator. Callers must not modify it.</summary>
    public CasPaxosState State => S;

    public ClusterConfiguration Configuration => S.Epoch.Configuration;

    public IProtocolCore Fork() => new CasPaxosCore(this);

    public void CheckInvariants() => CasPaxosInvariants.CheckLocal(this, _shadow);

    // ---- The five inputs

    public void Start(Instant now, Recovered recovered, Outbox outbox)
    {
        Enter(now, outbox);
        S.Self = recovered.Self;
        S.Directory = recovered.Directory;
        S.Rng = new Prng(recovered.Seed);
        S.Log = recovered.Log.Copy();
        S.Snapshot = recovered.Snapshot;
        S.LastToken = (long)((recovered.Run << 32) & long.MaxValue); // rule 9: tokens differ from those of earlier runs
        // A damaged record may have been a promise that others rely on. A member that lost any record must start again with a new directory
        // (storage.md §2.1, decision 0013).
        Invariant.That(recovered.Mark.Count == 0, "RecordsWhole", "stored records are damaged: the member needs a new data directory");
        RecoverLog();
        // The term of a local log entry is its epoch plus 1.
        S.Epoch = new Epoch(
            Math.Max(0, (long)S.Log.LastTerm - 1),
            recovered.Configurations.Count > 0 ? recovered.Configurations[^1].Configuration : ClusterConfiguration.None
        );
        foreach (var record in recovered.Records)
            Recover(record);
        if (S.Ages.Epoch != S.Epoch.Number)
            S.Ages = RegisterAges.None with { Epoch = S.Epoch.Number };
        UpdateRole();
        if (S.InactiveReason is null)
            foreach (var (key, register) in S.Registers)
                if (!RegisterState.IsLive(register.Acceptor.Value))
                    MarkDeleted(key);
        if (!S.Votes)
            ScheduleGroupCheck();
        _out.Log("recovered: registers, last, epoch", S.Registers.Count, S.Log.Last, S.Epoch.Number);
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message, Outbox outbox)
    {
        Enter(now, outbox);
        switch (message)
        {
            case HostMessage m:
                OnHost(m);
                break;
            case EpochTold m:
                OnEpochReceived(from.Id, m.Epoch);
                break;
            case RegisterMessage m when !IsOfThisEpoch(m):
                SendEpoch(from.Id);
                break;
            case RegisterMessage m when AcceptsSender(from):
                OnMessage(from, m);
                break;
        }
    }

    private void OnMessage(Sender from, RegisterMessage m)
    {
        switch (m)
        {
            case RegisterPrepare p:
                OnPrepare(from.Id, p);
                break;
            case RegisterPromise p:
                OnPromise(from.Id, p.Key, p.Ballot, p.Accepted, p.State);
                break;
            case RegisterAccept a:
                OnAccept(from.Id, a);
                break;
            case RegisterVote v:
                OnVote(from.Id, v.Key, v.Ballot);
                break;
            case RegisterConflict c:
                OnConflict(from.Id, c);
                break;
            case RegisterQuery q:
                OnQuery(from.Id, q);
                break;
            case RegisterReport r:
                OnReport(from.Id, r);
                break;
            case CollectRequest r:
                OnCollectRequest(from.Id, r);
                break;
            case CollectReply r:
                OnCollectReply(from.Id, r);
                break;
            case RescanRequest r:
                OnRescanRequest(from.Id, r);
                break;
            case RescanReply r:
                OnRescanReply(from.Id, r);
                break;
            default:
                _out.Log("message dropped: not one of CASPaxos's");
                break;
        }
    }

    public void Propose(Instant now, ReadOnlySpan<Proposal> proposals, Outbox outbox)
    {
        Enter(now, outbox);
        foreach (ref readonly var p in proposals)
        {
            if (p.Kind == ProposalKind.Configuration)
                ProposeGroupChange(p);
            else if (p.Kind != ProposalKind.Change || RegisterChange.Decode(p.Payload.Span) is not { } change)
                _out.Answer(p.Id, AnswerKind.Refused, reason: "the proposal is not a valid register change");
            else if (S.InactiveReason is { } why)
                _out.Answer(p.Id, AnswerKind.Refused, reason: "this member is not participating: " + why);
            else if (S.QueuedBytes + p.Payload.Length > _options.MaxQueuedBytes || (S.LogSpaceLow && change.Kind != ChangeKind.Read))
                _out.Answer(p.Id, AnswerKind.Busy);
            else if (change.Kind == ChangeKind.Read)
                EnqueueRead(change.Key, p.Id);
            else
                Enqueue(new Wanted(change, [p.Id], S.LastNow + _options.RequestTimeoutMicros, p.Payload.Length));
        }
    }

    public void Durable(Instant now, Ticket upTo, Outbox outbox)
    {
        Enter(now, outbox);
        if (upTo <= S.Durable)
            return;
        S.Durable = upTo;
        Deliver();
        while (S.OwnWrites.TryPeek(out var own) && own.Ticket <= upTo)
        {
            S.OwnWrites.Dequeue();
            OwnWriteDurable(own.Key, own.Ticket);
        }
        if (S.Collecting is { } collecting && !collecting.OwnTicket.IsNone && collecting.OwnTicket <= upTo)
        {
            collecting.OwnTicket = Ticket.None;
            CollectAnswered(S.Self, S.Ages.Age);
        }
        if (S.Change is { } change && !change.OwnTicket.IsNone && change.OwnTicket <= upTo)
            OwnPage(change);
    }

    public void Wake(Instant now, Outbox outbox)
    {
        Enter(now, outbox);
        while (S.Timers.Count > 0 && S.Timers.Min is var due && due.Micros <= S.LastNow)
        {
            S.Timers.Remove(due);
            switch (due.What)
            {
                case DueKind.Attempt:
                    AttemptDue(due.Key);
                    break;
                case DueKind.Reads:
                    ReadsDue(due.Key);
                    break;
                default:
                    S.Ready.Add(due.Key);
                    break;
            }
        }
        if (S.Collecting is { } c && c.Deadline <= S.LastNow)
            CollectFailed();
        if (S.Change is { } change && change.Deadline <= S.LastNow)
            PageDue(change);
        if (S.GroupCheckAt <= S.LastNow)
            CheckGroup();
        CollectNext();
    }

    // ---- Properties

    public long NextWake
    {
        get
        {
            long next = Math.Min(S.GroupCheckAt, S.Timers.Count > 0 ? S.Timers.Min.Micros : Instant.Never);
            if (S.Change is { } change)
                next = Math.Min(next, change.Deadline);
            if (S.Collecting is { } c)
                return Math.Min(next, c.Deadline);
            return S.Ready.Count > 0 ? Math.Min(next, S.CollectAgainAt) : next;
        }
    }

    /// <summary>Every member may propose, and the permission to serve never expires, because every read asks a quorum.</summary>
    public ReplicaStatus StatusAt(Instant now) =>
        new(
            Role.Peer,
            0,
            ReplicaId.None,
            S.InactiveReason is null && !S.LogSpaceLow ? (int)Math.Max(0, _options.MaxQueuedBytes - S.QueuedBytes) : 0,
            Instant.Never,
            S.Delivered,
            S.Delivered,
            0
        );

    /// <summary>The quorum size of both phases. Any two quorums intersect, even those of adjacent epochs (FPX; rule 13).</summary>
    private int Quorum => Majorities.Of(S.Voters);

    // ---- Common input handling

    private void Enter(Instant now, Outbox outbox)
    {
        _out = outbox;
        S.LastNow = Math.Max(now.Micros, S.LastNow);
        _shadow.Touched.Clear();
    }

    private void OnHost(HostMessage message)
    {
        switch (message)
        {
            case SnapshotStored m:
                OnSnapshotStored(m.Snapshot);
                break;
            case LogSpace m:
                S.LogSpaceLow = m.Low;
                break;
            case LinkUp m:
                OnLinkUp(m.Peer, m.Directory);
                break;
            case LinkDown m:
                S.Linked.Remove(m.Peer);
                break;
            default:
                break; // timeouts detect lost messages, and the applied position is already known
        }
    }

    private void SendToOthers(RegisterMessage message, Ticket after = default)
    {
        foreach (var m in S.Epoch.Configuration.Members)
            if (m.Voter && m.Id != S.Self)
                _out.Send(m.Id, message, after);
    }

    // ---- The local log, in which the newest record for a key wins

    private void RecoverLog()
    {
        if (S.Log.Last < S.Snapshot.Index)
        {
            S.Log.Reset(S.Snapshot.Index, S.Snapshot.Term);
            _out.PersistLogBegin(S.Snapshot.Index, S.Snapshot.Term, S.Snapshot);
        }
        Invariant.That(S.Snapshot.Index >= S.Log.BeginIndex, "BoundaryKnown", "no snapshot reaches the start of the log");
        S.Delivered = S.Log.Last; // the host has already applied the recovered records
    }

    private void Recover(in Payload record)
    {
        string key = RegisterRecord.Read(record, out var acceptor, out var ages);
        if (ages is not null)
            S.Ages = ages;
        else if (acceptor is { } a)
            S.Registers[key] = new Register { Acceptor = a };
        else
            S.Registers.Remove(key);
    }

    private Ticket Persist(in Payload record, EntryKind kind = EntryKind.Command)
    {
        ulong term = (ulong)S.Epoch.Number + 1;
        var ticket = _out.PersistAppend(S.Log.Last + 1, term, [new Entry(kind, record)]);
        S.Log.Append(term, record.Length);
        S.Written.Add((ticket, S.Log.Last));
        return ticket;
    }

    private void Deliver()
    {
        int done = 0;
        while (done < S.Written.Count && S.Written[done].Ticket <= S.Durable)
            done++;
        if (done == 0)
            return;
        long last = S.Written[done - 1].Last;
        S.Written.RemoveRange(0, done);
        _out.Deliver(S.Delivered + 1, last);
        S.Delivered = last;
    }

    private void OnSnapshotStored(in SnapshotIdentity snapshot)
    {
        if (snapshot.Index <= S.Log.BeginIndex)
            return;
        S.Snapshot = snapshot;
        S.Log.BeginAt(snapshot.Index);
        _out.PersistLogBegin(snapshot.Index, snapshot.Term, snapshot); // no other member reads this log, so no trailing entries are kept
    }
}
