namespace Quorate.Protocols.Tests.Stage;

/// <summary>Where a node's doings go: a seeded world, or a stage that plays a script.</summary>
internal interface ILogTheatre
{
    void Leave(LogNode from, ReplicaId to, ProtocolMessage message);
    void Answered(LogNode node, in OutboxAction answer);
    void Noted(LogNode node, in OutboxAction note);
    ConfigurationAt SnapshotConfiguration(in SnapshotIdentity snapshot);

    /// <summary>A question to the group that decides for this one.</summary>
    void Asked(LogNode node, in Payload question) { }
}

/// <summary>
/// A core that orders a log, with the least host that honours the contract: a journal whose writes are durable later, in order; held messages; deliveries into a digest.
/// What a protocol promises about all replicas hears of it through the methods that begin with On.
/// </summary>
internal abstract class LogNode(ReplicaId id, ulong directory, ILogTheatre theatre)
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

    /// <summary>What a start now would be told.</summary>
    public IReadOnlyList<DamagedEntry> Mark => Disk.Mark;
    public PayloadChunks Chunks { get; } = new();
    public Ticket Durable { get; private set; }
    public Ticket LastTicket => _outbox.LastTicket;
    public int Pending => _pending.Count;
    public int Held => _held.Count;

    /// <summary>A record beside the log cannot be read at the next start.</summary>
    public bool RecordsRot { get; set; }

    /// <summary>Nothing of this list is in any log: the formed list, of first members.</summary>
    public ConfigurationAt? Formed { get; set; }

    public long Delivered { get; private set; }

    /// <summary>The state: a chain over everything delivered.</summary>
    public ulong Digest { get; private set; }

    public ConfigurationAt DeliveredConfiguration { get; private set; } = new(0, ClusterConfiguration.None);

    /// <summary>The core of this life.</summary>
    public abstract IProtocolCore Protocol { get; protected set; }

    /// <summary>Makes a fresh core; <see cref="Protocol"/> is that one from now on.</summary>
    protected abstract void MakeCore();

    protected virtual void OnStarted() { }

    protected virtual void OnStep(Action step, ProtocolMessage? heard) => step();

    protected virtual void OnPersisted(in OutboxAction verb, IReadOnlyList<Entry> entries) { }

    /// <summary>A write survived: with its sync, or with the crash that it was under way in.</summary>
    protected virtual void OnDurable(JournalRecord record) { }

    protected virtual void OnDelivers(long first, long last) { }

    protected virtual void OnDelivered(in EntryView entry) { }

    /// <summary>The term as every replica sees it that delivers the entry; 0 where later leaders may change it.</summary>
    protected virtual ulong TermOf(in EntryView entry) => entry.Term;

    protected virtual void OnInstalled(in SnapshotIdentity snapshot) { }

    /// <summary>A step is over and what it asked for is done or on its way.</summary>
    protected virtual void OnStepped() { }

    public void Start(Instant now, ulong seed)
    {
        Run++;
        Up = true;
        MakeCore();
        Memory = Disk.Copy();
        _outbox.LastTicket = Durable = default;
        Delivered = Disk.Snapshot.Index;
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
                Records = [.. Disk.Records],
                FirstRecord = Disk.FirstRecord,
                RecordsLost = RecordsRot,
            },
            _outbox
        );
        Process();
    }

    /// <summary>Of the writes under way the first <paramref name="survive"/> made it.</summary>
    public void Crash(int survive)
    {
        for (int i = 0; i < survive && i < _pending.Count; i++)
            Survive(_pending[i].Record);
        _pending.Clear();
        _held.Clear();
        Up = false;
    }

    /// <summary>An empty directory in its place.</summary>
    public void Wipe(ulong directory)
    {
        Directory = directory;
        Disk = new JournalImage();
        Formed = null;
    }

    /// <summary>Durable entries rot; their headers survive (storage.md §2.4). What a snapshot holds whole is no loss.</summary>
    public void Damage(long first, long last)
    {
        first = Math.Max(first, Math.Max(Disk.Snapshot.Index, Disk.Map.BeginIndex) + 1);
        Disk.Damage(first, Math.Min(last, Disk.Map.Last));
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message) =>
        Step(() => Protocol.Receive(now, from, message, _outbox), message);

    public void Wake(Instant now) => Step(() => Protocol.Wake(now, _outbox));

    public void Propose(Instant now, params Proposal[] proposals) => Step(() => Protocol.Propose(now, proposals, _outbox));

    /// <summary>The core's fork takes its place, and must be the same.</summary>
    public void Fork(Instant now)
    {
        Fingerprint original = default,
            fork = default;
        Protocol.AddTo(ref original, now, Durable);
        Protocol = Protocol.Fork();
        Protocol.AddTo(ref fork, now, Durable);
        Assert.Equal(original.Value, fork.Value);
    }

    /// <summary>The first <paramref name="count"/> pending writes are durable: held messages leave, then the core hears of it.</summary>
    public void Sync(Instant now, int count)
    {
        count = Math.Min(count, _pending.Count);
        if (count == 0)
            return;
        for (int i = 0; i < count; i++)
        {
            Survive(_pending[i].Record);
            Durable = _pending[i].Ticket;
            Release(); // write by write, so that what a message claims is checked against the very write that it waited for
        }
        _pending.RemoveRange(0, count);
        Step(() => Protocol.Durable(now, Durable, _outbox));
    }

    private void Survive(JournalRecord record)
    {
        Disk.Apply(record);
        OnDurable(record);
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
            theatre.Leave(this, to, message);
        }
    }

    private void Step(Action step, ProtocolMessage? heard = null)
    {
        OnStep(step, heard);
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
                        theatre.Leave(this, v.To, v.Message!);
                    else
                        _held.Add((v.To, v.Message!, v.Ticket));
                    break;
                case OutboxActionKind.Deliver:
                    Deliver(v.First, v.Last);
                    break;
                case OutboxActionKind.Install:
                    OnInstalled(v.Body.Snapshot);
                    Delivered = v.Body.Snapshot.Index;
                    Digest = v.Body.Snapshot.Digest;
                    DeliveredConfiguration = theatre.SnapshotConfiguration(v.Body.Snapshot);
                    break;
                case OutboxActionKind.Answer:
                    theatre.Answered(this, v);
                    break;
                case OutboxActionKind.Note:
                    theatre.Noted(this, v);
                    break;
                case OutboxActionKind.Ask:
                    theatre.Asked(this, v.Result);
                    break;
            }
        }
        _outbox.Clear();
        Protocol.CheckInvariants();
        OnStepped();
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
        OnPersisted(v, record.Entries);
    }

    private void Deliver(long first, long last)
    {
        Invariant.That(first == Delivered + 1 && last >= first, "DeliverInOrder", $"{Id} delivers {first} to {last} after {Delivered}");
        OnDelivers(first, last);
        for (long i = first; i <= last; i++)
        {
            Assert.True(Memory.Read(i, out var e) == EntryRead.Here, $"{Id} delivers {i}, which its journal does not hold");
            OnDelivered(e);
            Digest = (Digest ^ e.Checksum ^ TermOf(e) << 40) * 0x9E3779B97F4A7C15 + (ulong)i;
            if (e.Kind == EntryKind.Configuration)
                DeliveredConfiguration = new ConfigurationAt(i, ClusterConfiguration.Decode(e.Payload)!);
        }
        Delivered = last;
    }

    private List<ConfigurationAt> Configurations()
    {
        var list = new List<ConfigurationAt>();
        if (!Disk.Snapshot.IsNone)
            list.Add(theatre.SnapshotConfiguration(Disk.Snapshot));
        else if (Formed is not null)
            list.Add(Formed);
        long above = list.Count == 0 ? -1 : list[0].Index;
        for (long i = Disk.Map.First; i <= Disk.Map.Last; i++)
            if (Disk[i].Kind == EntryKind.Configuration && i > above)
                list.Add(new ConfigurationAt(i, ClusterConfiguration.Decode(Disk[i].Payload.Span)!));
        return list;
    }
}
