namespace Quorate.Simulation.Hosts;

/// <summary>Receives the output of a <see cref="LogNode"/>.</summary>
internal interface ILogEnvironment
{
    void Send(LogNode from, ReplicaId to, ProtocolMessage message);
    void Answered(LogNode node, in OutboxAction answer);
    void Noted(LogNode node, in OutboxAction note);
    ConfigurationAt SnapshotConfiguration(in SnapshotIdentity snapshot);

    /// <summary>Handles a query to the root group.</summary>
    void Asked(LogNode node, in Payload question) { }

    /// <summary>Runs code that checks invariants. An environment that records violations can let the node continue.</summary>
    void Check(Action check) => check();
}

/// <summary>
/// Hosts a log-ordering core as simply as its contract allows. Writes become durable later and in order, messages wait for their writes,
/// and delivered entries update a digest. Subclasses override the On methods to report events to the global invariants.
/// </summary>
internal abstract class LogNode(ReplicaId id, ulong directory, ILogEnvironment environment)
{
    private readonly List<(Ticket Ticket, JournalRecord Record)> _pending = [];
    private readonly List<(ReplicaId To, ProtocolMessage Message, Ticket After)> _held = [];
    private readonly Outbox _outbox = new();

    public ReplicaId Id { get; } = id;
    public ulong Directory { get; set; } = directory;
    public ulong Run { get; private set; }
    public bool Up { get; private set; }
    public JournalImage Memory { get; private set; } = new();
    public JournalImage Disk { get; private set; } = new();

    /// <summary>The loss mark that a restart would recover.</summary>
    public IReadOnlyList<DamagedEntry> Mark => Disk.Mark;
    public PayloadChunks Chunks { get; } = new();
    public Ticket Durable { get; private set; }
    public Ticket LastTicket => _outbox.LastTicket;
    public int Pending => _pending.Count;
    public int Held => _held.Count;

    /// <summary>Whether a record outside the log is unreadable at the next start.</summary>
    public bool RecordsDamaged { get; set; }

    /// <summary>The initial configuration, which is in no log, or null if the node is not an initial member.</summary>
    public ConfigurationAt? Formed { get; set; }

    public long Delivered { get; private set; }

    /// <summary>The state, which is a hash chain over all delivered entries.</summary>
    public ulong Digest { get; private set; }

    public ConfigurationAt DeliveredConfiguration { get; private set; } = new(0, ClusterConfiguration.None);

    /// <summary>The core of the current run.</summary>
    public abstract IProtocolCore Protocol { get; protected set; }

    /// <summary>Creates a new core and assigns it to <see cref="Protocol"/>.</summary>
    protected abstract void CreateCore();

    /// <summary>Gets the records that the core recovers at a start.</summary>
    protected virtual IEnumerable<Payload> StoredRecords => Disk.Records;

    /// <summary>Gets the last index that counts as delivered at a start.</summary>
    protected virtual long StoredIndex => Disk.Snapshot.Index;

    protected virtual void OnStarted() { }

    protected virtual void OnStep(Action step, ProtocolMessage? received) => step();

    protected virtual void OnPersisted(in OutboxAction action, IReadOnlyList<Entry> entries) { }

    /// <summary>Called when a write is synced or survives a crash.</summary>
    protected virtual void OnDurable(JournalRecord record) { }

    protected virtual void OnDelivers(long first, long last) { }

    protected virtual void OnDelivered(in EntryView entry) { }

    /// <summary>Returns the term to include in the digest, or 0 if later leaders may change the entry's term.</summary>
    protected virtual ulong TermOf(in EntryView entry) => entry.Term;

    protected virtual void OnInstalled(in SnapshotIdentity snapshot) { }

    /// <summary>Called after the outbox of a step has been processed.</summary>
    protected virtual void OnStepped() { }

    public void Start(Instant now, ulong seed)
    {
        Run++;
        Up = true;
        CreateCore();
        Memory = Disk.Copy();
        _outbox.LastTicket = Durable = default;
        Delivered = StoredIndex;
        Digest = Disk.Snapshot.Digest;
        var configurations = Configurations();
        DeliveredConfiguration = configurations.LastOrDefault(c => c.Index <= Delivered)
            ?? new ConfigurationAt(0, ClusterConfiguration.None);
        OnStarted();
        Protocol.Start(
            now,
            new Recovered
            {
                Self = Id,
                Directory = Directory,
                Run = Run,
                Seed = seed,
                Promise = Disk.Promise,
                Log = Disk.Map.Copy(),
                Snapshot = Disk.Snapshot,
                Configurations = configurations,
                Mark = [.. Mark],
                Records = [.. StoredRecords],
                FirstRecord = Disk.FirstRecord,
                RecordsLost = RecordsDamaged,
            },
            _outbox
        );
        Process();
    }

    /// <summary>Stops the node. Only the first <paramref name="survive"/> pending writes reach the disk.</summary>
    public void Crash(int survive)
    {
        for (int i = 0; i < survive && i < _pending.Count; i++)
            Survive(_pending[i].Record);
        _pending.Clear();
        _held.Clear();
        _outbox.Clear(); // it has actions if an assertion has interrupted a step
        Up = false;
    }

    /// <summary>Replaces the directory with an empty one.</summary>
    public void Wipe(ulong directory)
    {
        Directory = directory;
        Disk = new JournalImage();
        Formed = null;
    }

    /// <summary>Damages durable entries but not their headers (storage.md §2.4). Entries that a snapshot covers are skipped.</summary>
    public void Damage(long first, long last)
    {
        first = Math.Max(first, Math.Max(Disk.Snapshot.Index, Disk.Map.BeginIndex) + 1);
        Disk.Damage(first, Math.Min(last, Disk.Map.Last));
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message) =>
        Step(() => Protocol.Receive(now, from, message, _outbox), message);

    public void Wake(Instant now) => Step(() => Protocol.Wake(now, _outbox));

    public void Propose(Instant now, params Proposal[] proposals) => Step(() => Protocol.Propose(now, proposals, _outbox));

    /// <summary>Replaces the core with its copy, and checks that both have the same state.</summary>
    public void Fork(Instant now)
    {
        Fingerprint original = default,
            fork = default;
        Protocol.AddTo(ref original, now, Durable);
        Protocol = Protocol.Fork();
        Protocol.AddTo(ref fork, now, Durable);
        Invariant.That(original.Value == fork.Value, "CopyIsEqual", $"the copy of {Id} has a different state");
    }

    /// <summary>
    /// Completes the first <paramref name="count"/> pending writes, sends the messages that waited for them, and notifies the core.
    /// </summary>
    public void Sync(Instant now, int count)
    {
        count = Math.Min(count, _pending.Count);
        if (count == 0)
            return;
        for (int i = 0; i < count; i++)
        {
            Survive(_pending[i].Record);
            Durable = _pending[i].Ticket;
            Release(); // after each write, so that a message is checked against exactly the write that it waited for
        }
        _pending.RemoveRange(0, count);
        Step(() => Protocol.Durable(now, Durable, _outbox));
    }

    private void Survive(JournalRecord record)
    {
        Disk.Apply(record);
        environment.Check(() => OnDurable(record));
    }

    private void Release()
    {
        for (int i = 0; i < _held.Count; )
        {
            if (_held[i].After > Durable)
            {
                i++;
                continue;
            }
            var (to, message, _) = _held[i];
            _held.RemoveAt(i);
            environment.Send(this, to, message);
        }
    }

    private void Step(Action step, ProtocolMessage? received = null)
    {
        OnStep(step, received);
        Process();
    }

    private void Process()
    {
        foreach (ref readonly var v in _outbox.Actions)
        {
            switch (v.Kind)
            {
                case OutboxActionKind.Persist:
                    Persist(v);
                    break;
                case OutboxActionKind.Send:
                    if (v.Ticket <= Durable)
                        environment.Send(this, v.To, v.Message!);
                    else
                        _held.Add((v.To, v.Message!, v.Ticket));
                    break;
                case OutboxActionKind.Deliver:
                    Deliver(v.First, v.Last);
                    break;
                case OutboxActionKind.Install:
                    Install(v.Body.Snapshot);
                    break;
                case OutboxActionKind.Answer:
                    environment.Answered(this, v);
                    break;
                case OutboxActionKind.Note:
                    environment.Noted(this, v);
                    break;
                case OutboxActionKind.Ask:
                    environment.Asked(this, v.Result);
                    break;
            }
        }
        _outbox.Clear();
        environment.Check(Protocol.CheckInvariants);
        environment.Check(OnStepped);
    }

    private void Install(SnapshotIdentity snapshot)
    {
        environment.Check(() => OnInstalled(snapshot));
        Delivered = snapshot.Index;
        Digest = snapshot.Digest;
        DeliveredConfiguration = environment.SnapshotConfiguration(snapshot);
    }

    private void Persist(in OutboxAction v)
    {
        var record = new JournalRecord(
            v,
            v.Persist is PersistKind.Append or PersistKind.Put or PersistKind.Stage or PersistKind.Record
                ? _outbox.EntriesOf(v).ToArray()
                : []
        );
        Memory.Apply(record);
        _pending.Add((v.Ticket, record));
        environment.Check(() => OnPersisted(record.Action, record.Entries));
    }

    private void Deliver(long first, long last)
    {
        Invariant.That(first == Delivered + 1 && last >= first, "DeliverInOrder", $"{Id} delivers {first} to {last} after {Delivered}");
        environment.Check(() => OnDelivers(first, last));
        for (long i = first; i <= last; i++)
        {
            Invariant.That(
                Memory.Read(i, out var e) == EntryRead.Here,
                "DeliveredReadable",
                $"{Id} delivers {i}, which its journal does not hold"
            );
            ReportDelivered(i);
            Digest = (Digest ^ e.Checksum ^ TermOf(e) << 40) * 0x9E3779B97F4A7C15 + (ulong)i;
            if (e.Kind == EntryKind.Configuration)
                DeliveredConfiguration = new ConfigurationAt(i, ClusterConfiguration.Decode(e.Payload)!);
        }
        Delivered = last;
    }

    private void ReportDelivered(long index) =>
        environment.Check(() =>
        {
            Memory.Read(index, out var entry);
            OnDelivered(entry);
        });

    private List<ConfigurationAt> Configurations()
    {
        var list = new List<ConfigurationAt>();
        if (!Disk.Snapshot.IsNone)
            list.Add(environment.SnapshotConfiguration(Disk.Snapshot));
        else if (Formed is not null)
            list.Add(Formed);
        long above = list.Count == 0 ? -1 : list[0].Index;
        for (long i = Disk.Map.First; i <= Disk.Map.Last; i++)
            if (Disk[i].Kind == EntryKind.Configuration && i > above)
                list.Add(new ConfigurationAt(i, ClusterConfiguration.Decode(Disk[i].Payload.Span)!));
        return list;
    }
}
