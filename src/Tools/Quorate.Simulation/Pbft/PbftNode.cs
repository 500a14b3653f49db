using Quorate.Protocols.Pbft;
using Quorate.Runtime.Replica;
using Quorate.Simulation.Time;
using Quorate.Storage;

namespace Quorate.Simulation.Pbft;

/// <summary>
/// A PBFT member: the real core and storage on a minimal host that follows pbft.md. The host signs messages,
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
    private PbftDurableState _durable = null!; // the model of the current directory
    private ulong _durableOf;
    private long _appliedReported,
        _lastTurn,
        _gapEnd;

    /// <summary>
    /// Creates a node. Twins have different numbers but share the id and the seed, and thus the directory id and the key.
    /// </summary>
    public PbftNode(PbftWorld world, int number, ReplicaId id, SimClock clock, SimDisk disk, ulong seed)
        : base(world.Schedule, world.Trace, number, clock, disk)
    {
        (_world, Id, Drawn) = (world, id, seed);
        _seed = new SimSeed(seed);
    }

    public ReplicaId Id { get; }
    public Signer Self => new(Id, Directory);
    public override PbftCore Core => _core!;
    protected override IProtocolCore? RunningCore => _core;
    public PbftMachine Machine => _machine!;
    public PbftDurableState Durable => _durable;
    public PayloadChunks Chunks { get; private set; } = new();
    public override long AppliedIndex => Alive ? Applied : 0;
    public override bool SnapshotUnderWay => _writing is not null || _incoming is { IsWritten: true };

    public ulong Drawn { get; }

    /// <summary>Whether the node is permanently lost, whether its state is corrupted, and which twin it can reach.</summary>
    public bool Gone { get; set; }
    public bool Damaged { get; set; }
    public int Side { get; set; }

    /// <summary>When each member sent the newest status that arrived here, and the last permission to serve that was checked.</summary>
    public SortedDictionary<ReplicaId, long> Heard { get; } = [];
    public long Permission { get; set; }
    public Electorate? Ruler { get; set; }

    /// <summary>The electorates that the operator gives a joining member as its first record, as `members` prints them.</summary>
    public Electorate[]? Invitation { get; set; }

    public override void Open()
    {
        BeginIncarnation();
        _store = MemberStore.Open(
            Disk,
            new StorageOptions
            {
                DataDirectory = "/data",
                Level = StorageLevel.Disk,
                SegmentBytes = _world.Plan.Busy ? 8 * 1024 * 1024 : 512 * 1024,
                MaxEntryBytes = MaxEntryBytes,
                RecentBytes = _world.Plan.RecentBytes,
                Self = Id,
                MayResetDirectory = static _ => true, // the new directory is in no configuration, so it cannot vote (pbft.md §17 H6)
            },
            _seed,
            this
        );
        SeeDirectory();
    }

    public override void Begin()
    {
        _log = _store!.Journal.Partition(0);
        _log.AppendsMayWait = true;
        _delayed = new DelayedSends(_log);
        _applying = new EntryFetch(_log);
        (_outbox, Chunks, _reported, _lastTurn, _gapEnd) = (new Outbox(), new PayloadChunks(), default, Now.Micros, 0);
        var recovered = _log.Recover(Id, _world.NextSeed());
        if (Invitation is { } electorates && recovered is { Records.Count: 0, RecordsLost: false })
            recovered = Invite(electorates, recovered);
        if (_durableOf != Directory)
            (_durable, _durableOf) = (new PbftDurableState(HoldsPrepared), Directory);
        _core = new PbftCore(_world.Options);
        _machine = new PbftMachine(_world.Founders, _world.Options, _world.Plan.SnapshotBytes);
        Applied = _deliverTo = _appliedReported = 0;
        if (!recovered.Snapshot.IsNone)
            Restore(_store.Snapshots.Newest(0));
        _alive = true;
        _core.Start(Now, recovered with { Configurations = [new ConfigurationAt(0, _world.Founders.Latest.Configuration)] }, _outbox);
        _durable.Recovered($"n{Number}", recovered); // needs the core's electorates
        Stepped();
        WakeAfter(0);
        WatchDisk();
    }

    private Recovered Invite(Electorate[] electorates, Recovered recovered)
    {
        _outbox.PersistRecord(1, new StableRecord(electorates, null, null, []).ToPayload());
        foreach (ref readonly var action in _outbox.Actions)
            _log!.Gather(action, _outbox.EntriesOf(action));
        _outbox.Clear();
        return _log!.Recover(Id, recovered.Seed);
    }

    private void HoldsPrepared(PreparedCertificate certificate)
    {
        if (Core.State.Electorates.Find(e => e.Number == certificate.View.Configuration) is { } electorate)
            _world.GhostOf(this)?.HoldsPrepared(Self, certificate, electorate);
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

    /// <summary>Queues an input for the core.</summary>
    public void Take(Action input)
    {
        if (!Alive)
            return;
        _inputs.Enqueue(input);
        Hear();
    }

    /// <summary>Queues a host message for the next turn.</summary>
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

    /// <summary>Returns whether a message was sent before the end of the last pause (DESIGN §3, Time).</summary>
    public bool IsOld(long sentMicros) => sentMicros <= _gapEnd;

    public ProtocolMessage Sign(ProtocolMessage message) =>
        SignatureClaims.Sign(message, SignatureOracle.Domain, _world.Oracle.SignerOf(Directory));

    protected override void Turn()
    {
        try
        {
            Work();
        }
        catch (Exception e) when (_world.IsByzantine(this) && e is InvariantException or BreachException)
        {
            _world.Crash(this, power: false); // a Byzantine member's core may detect its own faults and stop
        }
    }

    private void Work()
    {
        if (Now.Micros - _lastTurn > Limits.MaxCountedGapMicros)
            _gapEnd = _world.Schedule.NowMicros;
        _lastTurn = Now.Micros;
        while (_inputs.TryDequeue(out var input))
            input();
        if (_core!.NextWake <= Now.Micros)
        {
            _core.Wake(Now, _outbox);
            Stepped();
        }
        do
        {
            _store!.Poll(Now);
            // disks never fail here
            if (_store.Failed is { } failed)
                throw new BreachException("NoDiskFails", $"n{Number}: {failed.Message}");
            ApplyDelivered();
            SendDelayed();
            ProcessSnapshots();
        } while (ProcessDurable());
        StoreSnapshot();
        if (Applied != _appliedReported)
            Notify(new Applied(_appliedReported = Applied));
        WakeAtOwn(Math.Min(_core.NextWake, _store.NextWake), minPause: 5);
        WatchDisk();
    }

    protected override void Stepped()
    {
        _core!.CheckInvariants();
        Process();
        _world.Stepped(this);
    }

    /// <summary>Sends the held messages, checking each against the durable state at its own ticket.</summary>
    protected override void Release(Ticket durable)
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
