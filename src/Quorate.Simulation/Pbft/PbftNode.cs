using Quorate.Protocols.Pbft;
using Quorate.Runtime.Replica;
using Quorate.Simulation.Time;
using Quorate.Storage;

namespace Quorate.Simulation.Pbft;

/// <summary>
/// A PBFT member: the real core and storage on a minimal host that follows src/Quorate.Protocols/Pbft/README.md. The host signs messages,
/// returns the core's own messages to it, certifies state, stores certified snapshots and assembles received ones. Each turn steps the core
/// and polls the storage; completed writes are always reported as a later input.
/// </summary>
internal sealed partial class PbftNode : Core.StoredNode
{
    public const int MaxEntryBytes = 64 * 1024;
    private readonly PbftWorld _world;
    private readonly SimSeed _seed;
    private readonly Queue<Action> _inputs = new();
    private readonly List<(ReplicaId To, ProtocolMessage Message, Ticket After)> _held = [];
    private DelayedSends? _delayed;
    private PbftCore? _core;
    private PbftMachine? _machine;
    private PbftDurableState _durable = null!; // of the directory that it has
    private ulong _durableOf;
    private long _appliedReported, _lastTurn, _gapEnd;

    /// <param name="world">Where it stands.</param>
    /// <param name="number">Among the machines.</param>
    /// <param name="id">The member that it is; twins are one.</param>
    /// <param name="clock">Its clock.</param>
    /// <param name="disk">Its disk.</param>
    /// <param name="seed">Draws its directory and key: twins have the same.</param>
    public PbftNode(PbftWorld world, int number, ReplicaId id, SimClock clock, SimDisk disk, ulong seed)
        : base(world.Schedule, world.Trace, number, clock, disk)
    {
        (_world, Id, Drawn) = (world, id, seed);
        _seed = new SimSeed(seed);
    }

    public ReplicaId Id { get; }
    public Signer Self => new(Id, Directory);
    public override PbftCore Core => _core!;
    public PbftMachine Machine => _machine!;
    public PbftDurableState Durable => _durable;
    public PayloadChunks Chunks { get; private set; } = new();
    public override long AppliedIndex => Alive ? Applied : 0;
    public override bool SnapshotUnderWay => _writing is not null || _incoming is { IsWritten: true };

    /// <summary>What its directory and its key were drawn from.</summary>
    public ulong Drawn { get; }

    /// <summary>What a world knows of it: it is lost for good; its state is another one than it should be; which twins it hears.</summary>
    public bool Gone { get; set; }
    public bool Damaged { get; set; }
    public int Side { get; set; }

    /// <summary>When the newest word of each member left it that came here, in the world's time; and until when it may serve, as far as that was judged.</summary>
    public SortedDictionary<ReplicaId, long> Heard { get; } = [];
    public long Permission { get; set; }
    public Electorate? Ruler { get; set; }

    /// <summary>Of one that joins: who votes, as any member's `members` prints it. Its operator hands it over as its first record.</summary>
    public Electorate[]? Invitation { get; set; }

    /// <summary>Opens the storage; <see cref="Begin"/> follows. Between the two a group is formed.</summary>
    public void Open()
    {
        BeginIncarnation();
        _store = MemberStore.Open(Disk, new StorageOptions
        {
            DataDirectory = "/data",
            Level = StorageLevel.Disk,
            SegmentBytes = _world.Plan.Busy ? 8 * 1024 * 1024 : 512 * 1024,
            MaxEntryBytes = MaxEntryBytes,
            RecentBytes = _world.Plan.RecentBytes,
            Self = Id,
            MayResetDirectory = static _ => true, // and votes no more: nobody named its new directory (pbft.md §17 H6)
        }, _seed, this);
        SeeDirectory();
    }

    /// <summary>Recovers and starts the core.</summary>
    public void Begin()
    {
        _log = _store!.Journal.Partition(0);
        _log.AppendsMayWait = true;
        _delayed = new DelayedSends(_log);
        _applying = new EntryFetch(_log);
        (_outbox, Chunks, _reported, _lastTurn, _gapEnd) = (new Outbox(), new PayloadChunks(), default, Now.Micros, 0);
        var recovered = _log.Recover(Id, _world.NextSeed());
        if (Invitation is { } electorates && recovered is { Records.Count: 0, RecordsLost: false }) recovered = Invite(electorates, recovered);
        if (_durableOf != Directory) (_durable, _durableOf) = (new PbftDurableState(HoldsPrepared), Directory);
        _core = new PbftCore(_world.Options);
        _machine = new PbftMachine(_world.Founders, _world.Options, _world.Plan.SnapshotBytes);
        Applied = _deliverTo = _appliedReported = 0;
        if (!recovered.Snapshot.IsNone) Restore(_store.Snapshots.Newest(0));
        _alive = true;
        _core.Start(Now, recovered with { Configurations = [new ConfigurationAt(0, _world.Founders.Latest.Configuration)] }, _outbox);
        _durable.Recovered($"n{Number}", recovered); // the core knows who votes by now
        Stepped();
        WakeAfter(0);
        WatchDisk();
    }

    private Recovered Invite(Electorate[] electorates, Recovered recovered)
    {
        _outbox.PersistRecord(1, new StableRecord(electorates, null, null, []).ToPayload());
        foreach (ref readonly var action in _outbox.Actions) _log!.Gather(action, _outbox.EntriesOf(action));
        _outbox.Clear();
        return _log!.Recover(Id, recovered.Seed);
    }

    private void HoldsPrepared(PreparedCertificate certificate)
    {
        if (Core.State.Electorates.Find(e => e.Number == certificate.View.Configuration) is { } electorate) _world.GhostOf(this)?.HoldsPrepared(Self, certificate, electorate);
    }

    protected override void Boot()
    {
        Open();
        Begin();
    }

    protected override void Forget(bool silent)
    {
        _alive = false;
        _inputs.Clear();
        _held.Clear();
        _captured.Clear();
        _writing = null;
        _incoming = null;
        Damaged = false;
        (Permission, Ruler) = (0, null);
        _core = null;
        _log = null;
        _store = null;
    }

    // ---- What comes

    /// <summary>Something for the core: by an event of its own.</summary>
    public void Take(Action input)
    {
        if (!Alive) return;
        _inputs.Enqueue(input);
        Hear();
    }

    /// <summary>The host's word, in the next turn.</summary>
    private void Notify(HostMessage message)
    {
        _inputs.Enqueue(() => Receive(Sender.Host, message));
        WakeAfter(1);
    }

    public void Receive(Sender from, ProtocolMessage message)
    {
        _core!.Receive(Now, from, message, _outbox);
        Stepped();
    }

    public void Propose(Proposal proposal)
    {
        _core!.Propose(Now, [proposal], _outbox);
        Stepped();
    }

    /// <summary>What was sent before a gap's end is handed over as old (DESIGN §3, Time).</summary>
    public bool IsOld(long sentMicros) => sentMicros <= _gapEnd;

    public ProtocolMessage Sign(ProtocolMessage message) =>
        SignatureClaims.Sign(message, SignatureOracle.Domain, _world.Oracle.SignerOf(Directory));

    // ---- A turn

    protected override void Turn()
    {
        try
        {
            Work();
        }
        catch (Exception e) when (_world.IsByzantine(this) && e is InvariantException or BreachException)
        {
            _world.Crash(this, power: false); // a liar's own core may find out that it lies, and stop, which it is free to do
        }
    }

    private void Work()
    {
        if (Now.Micros - _lastTurn > Limits.MaxCountedGapMicros) _gapEnd = _world.Schedule.NowMicros;
        _lastTurn = Now.Micros;
        while (_inputs.TryDequeue(out var input)) input();
        if (_core!.NextWake <= Now.Micros)
        {
            _core.Wake(Now, _outbox);
            Stepped();
        }
        do
        {
            _store!.Poll(Now);
            if (_store.Failed is { } failed) throw new BreachException("NoDiskFails", $"n{Number}: {failed.Message}"); // none does in these worlds
            ApplyDelivered();
            SendDelayed();
            ProcessSnapshots();
        }
        while (ProcessDurable());
        StoreSnapshot();
        if (Applied != _appliedReported) Notify(new Applied(_appliedReported = Applied));
        WakeAtOwn(Math.Min(_core.NextWake, _store.NextWake), minPause: 5);
        WatchDisk();
    }

    private void Stepped()
    {
        _core!.CheckInvariants();
        Process();
        _world.Stepped(this);
    }

    private bool ProcessDurable()
    {
        var durable = _log!.Durable;
        if (durable <= _reported) return false;
        _reported = durable;
        Release(durable);
        _core!.Durable(Now, durable, _outbox);
        Stepped();
        return true;
    }

    /// <summary>Each held message is judged by what was durable when its own ticket became so.</summary>
    private void Release(Ticket durable)
    {
        var released = _held.FindAll(h => h.After <= durable);
        _held.RemoveAll(h => h.After <= durable);
        foreach (var (to, message, after) in released.OrderBy(h => h.After))
        {
            _durable.Advance(after);
            _world.Leave(this, to, message);
        }
        _durable.Advance(durable);
    }
}
