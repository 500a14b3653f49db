namespace Quorate.Protocols.Totem;

/// <summary>
/// Exposes the Totem ring without a quorum, replicated state or disk (totem.md §17 H8), so every component of a partition keeps ordering.
/// Deliveries form a local in-memory log of commands and configurations. In a transitional configuration (EVS), Outgoing lists the previous
/// ring. Proposals made while no ring exists wait for the next one.
/// </summary>
internal sealed class AgreedCore : IProtocolCore
{
    // Applied deliveries are discarded once this many bytes or entries have accumulated.
    private const int ForgetBytes = 1024 * 1024;
    private const int ForgetEntries = 16_384;

    private readonly TotemOptions _options;
    private readonly RingShadow _shadow = new();
    private readonly List<Entry> _batch = [];
    private ulong _batchTerm;
    private ClusterConfiguration _members = ClusterConfiguration.None;
    private ClusterConfiguration _present = ClusterConfiguration.None;
    private LogMap _log = new();
    private long _forgotten;

    public AgreedCore(TotemOptions options)
    {
        _options = options;
        Ring = new TotemRing(options);
    }

    private AgreedCore(AgreedCore other)
    {
        _options = other._options;
        _shadow = other._shadow.Copy();
        _members = other._members;
        _present = other._present;
        _log = other._log.Copy();
        _forgotten = other._forgotten;
        Ring = other.Ring.Fork();
    }

    /// <summary>The ring. Callers must not modify it.</summary>
    public TotemRing Ring { get; }

    /// <summary>The members of the current ring.</summary>
    public ClusterConfiguration Configuration => _present;

    public long NextWake => Ring.NextWake;

    public IProtocolCore Fork() => new AgreedCore(this);

    public void CheckInvariants() => RingInvariants.CheckLocal(Ring, _shadow);

    public void Start(Instant now, Recovered recovered, Outbox outbox)
    {
        _members = recovered.Configurations.Count == 0 ? ClusterConfiguration.None : recovered.Configurations[^1].Configuration;
        _log = recovered.Log.Copy();
        Ring.Start(now, recovered, outbox);
        Ring.AddPeers(_members);
        Ring.Reform("startup");
        DrainEvents(outbox);
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message, Outbox outbox)
    {
        Ring.Enter(now, outbox);
        switch (message)
        {
            case LinkUp m:
                Ring.OnLinkUp(m);
                break;
            case LinkDown m:
                Ring.OnLinkDown(m.Peer);
                break;
            case Undelivered m:
                Ring.OnUndelivered(m.To);
                break;
            case Applied m:
                Forget(m.Index, outbox);
                break;
            case Retire:
                Ring.Withdraw("shutdown");
                break;
            case TotemMessage m:
                Ring.Receive(from, m);
                break;
            default:
                outbox.Log("message dropped: not supported by a ring without a log");
                break;
        }
        DrainEvents(outbox);
    }

    public void Propose(Instant now, ReadOnlySpan<Proposal> proposals, Outbox outbox)
    {
        Ring.Enter(now, outbox);
        foreach (ref readonly var p in proposals)
        {
            if (p.Kind != ProposalKind.Command)
                outbox.Answer(p.Id, AnswerKind.Refused, reason: "a ring without a log accepts only messages");
            else if (p.Payload.Length > _options.MaxEntryBytes)
                outbox.Answer(p.Id, AnswerKind.Refused, reason: "larger than MaxEntryBytes");
            else if (p.Payload.Length > MayPropose())
                outbox.Answer(p.Id, AnswerKind.Busy);
            else
                Ring.Submit(RingContent.Entries, _options.Safe, new Entry(EntryKind.Command, p.Payload));
        }
        DrainEvents(outbox);
    }

    public void Durable(Instant now, Ticket upTo, Outbox outbox)
    {
        Ring.Enter(now, outbox); // the log is in memory, so nothing waits for durability
        DrainEvents(outbox);
    }

    public void Wake(Instant now, Outbox outbox)
    {
        Ring.Enter(now, outbox);
        Ring.Wake();
        DrainEvents(outbox);
    }

    public ReplicaStatus StatusAt(Instant now) =>
        new(
            Role.Peer,
            Ring.State.Settled.Id.Number,
            ReplicaId.None,
            MayPropose(),
            Instant.Never,
            _log.Last,
            _log.Last,
            0,
            OrdersRequests: true
        );

    public void AddTo(ref Fingerprint print, Instant now, Ticket durable)
    {
        Ring.AddTo(ref print);
        _log.AddTo(ref print);
    }

    private int MayPropose() =>
        (int)
            Math.Clamp(
                Math.Max(_options.MaxUncommittedBytes - Ring.State.QueueBytes, Ring.State.Waiting == 0 ? _options.MaxEntryBytes : 0),
                0,
                int.MaxValue
            );

    /// <summary>Handles the ring's events until it produces no more.</summary>
    private void DrainEvents(Outbox outbox)
    {
        long first = _log.Last + 1;
        int next = 0;
        do
        {
            while (Ring.TryTakeEvent(ref next, out var e))
                OnEvent(e, outbox);
            Ring.Flush();
        } while (Ring.HasEvents);
        PersistBatch(outbox);
        if (_log.Last >= first)
            outbox.Deliver(first, _log.Last);
    }

    private void OnEvent(in RingEvent e, Outbox outbox)
    {
        switch (e.Kind)
        {
            case RingEventKind.Message:
                foreach (var entry in e.Message!.Entries)
                    Append(e.Ring.Number, entry, outbox);
                break;
            case RingEventKind.Transitional:
                Append(e.Ring.Number, Change(e.Members!, _present.Members), outbox);
                break;
            case RingEventKind.Installed:
                Append(e.Ring.Number, Change(e.Members!, []), outbox);
                break;
            case RingEventKind.Knock when e.Better:
                Ring.Admit(e.Peer);
                break;
            case RingEventKind.Knock when e.Asks:
                Ring.Answer(e.Peer, feeds: false);
                break;
        }
    }

    /// <summary>Creates a configuration entry. A restarted member has a new directory, so it counts as a new member.</summary>
    private Entry Change(RingMemberInfo[] members, ConfiguredMember[] before)
    {
        _present = new ClusterConfiguration(
            members.Select(s => new ConfiguredMember(s.Id, s.Directory, true, _members.Find(s.Id)?.Address ?? "")),
            before
        );
        return new Entry(EntryKind.Configuration, Payload.Of(_present.Encode()));
    }

    private void Append(ulong term, in Entry entry, Outbox outbox)
    {
        if (term != _batchTerm)
            PersistBatch(outbox);
        _batchTerm = term;
        _batch.Add(entry);
        _log.Append(term, entry.Payload.Length);
    }

    private void PersistBatch(Outbox outbox)
    {
        if (_batch.Count == 0)
            return;
        outbox.PersistAppend(_log.Last - _batch.Count + 1, _batchTerm, System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_batch));
        _batch.Clear();
    }

    private void Forget(long applied, Outbox outbox)
    {
        applied = Math.Min(applied, _log.Last);
        if (applied - _forgotten < ForgetEntries && _log.BytesOf(_log.First, applied) < ForgetBytes)
            return;
        _log.BeginAt(applied);
        _forgotten = applied;
        outbox.PersistLogBegin(_log.BeginIndex, _log.BeginTerm, default);
    }
}
