using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.Paxos;
using Quorate.Simulation.Core;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Time;
using Quorate.Storage;

namespace Quorate.Simulation.Cas;

/// <summary>
/// A CASPaxos member: the real core and storage on a minimal host (DESIGN §3). Each turn reads the inbox, steps the core and polls the
/// storage; completed writes are always reported as a later input. On startup, the node loads the snapshot's rows and then the log entries.
/// </summary>
internal sealed partial class CasNode(CasWorld world, int number, SimClock clock, SimDisk disk, ulong seed)
    : PacketNode(world.Schedule, world.Trace, number, clock, disk, seed)
{
    private readonly CasWorld _world = world;
    private readonly Queue<CasRequest> _asked = new();
    private readonly Queue<ClusterConfiguration> _groups = new();
    private readonly SortedDictionary<ulong, CasShadow> _shadows = []; // by directory
    private Dictionary<long, (CasRequest Request, (long Version, bool Live) Before)> _proposals = [];
    private CasPaxosCore? _core;
    private Recovered? _recovered; // set while the records are being read back
    private List<Payload> _records = [];
    private RegisterRows _rows = new();
    private long _nextProposal,
        _entered;
    private SimDisk? _seenOn; // the disk on which the directory was found
    private (SimDisk? Disk, ulong Directory) _aside;
    private bool _low;

    public CasShadow Shadow => ShadowOf(Directory);

    /// <summary>Log positions are local and not comparable, so this is 0, or -1 while the records are being read back.</summary>
    public override long AppliedIndex => Alive && _core is null ? -1 : 0;
    public override bool SnapshotUnderWay => _snapshotPending;

    public override IProtocolCore? Core => null;
    protected override IProtocolCore? RunningCore => _core;
    public CasPaxosCore Cas => _core!;

    /// <summary>Whether the core has started and is active.</summary>
    public bool TakesPart => _alive && _core is { State.InactiveReason: null };

    /// <summary>Returns whether the node is in this epoch and, if it is a member of the epoch, votes in it.</summary>
    public bool Knows(Epoch epoch) =>
        _core is { State: { } s } && s.Epoch.Number == epoch.Number && (s.Votes || epoch.Configuration.Find(Self) is null);

    /// <summary>Whether this node holds a membership change that may still take effect.</summary>
    public bool Changes =>
        _groups.Count > 0
        || (
            _core is { State: { } s }
            && (
                s.Change is not null
                || (
                    s.Registers.TryGetValue(Epoch.Key, out var register)
                    && Epoch.Of(RegisterState.Decode(register.Acceptor.Value))?.Number > s.Epoch.Number
                )
            )
        );

    public override bool IsUnmarked => _core is not null;

    /// <summary>Records are not replicated, so a damaged entry counts as damage of unknown content (storage.md §2.1).</summary>
    public override Harm DamageLevel
    {
        get => base.DamageLevel;
        set => base.DamageLevel = value == Harm.Entries ? Harm.Headers : value;
    }

    /// <summary>Remembers the disk that is temporarily unmounted.</summary>
    public void SetAside(SimDisk? disk) => _aside = (disk, disk is null ? 0 : Directory);

    /// <summary>Returns the last accepted ballot in a directory, or null if the directory is permanently lost.</summary>
    public Ballot? HeldUnder(ulong directory, string key)
    {
        bool there =
            directory == Directory
                ? ReferenceEquals(Disk, _seenOn) || ReferenceEquals(_aside.Disk, _seenOn)
                : directory == _aside.Directory;
        return there ? ShadowOf(directory).Of(key)?.Accepted ?? Ballot.None : null;
    }

    private CasShadow ShadowOf(ulong directory)
    {
        if (!_shadows.TryGetValue(directory, out var shadow))
            _shadows.Add(directory, shadow = new CasShadow(_world.Global, Self, directory));
        return shadow;
    }

    public override void Open()
    {
        BeginIncarnation();
        _store = MemberStore.Open(
            Disk,
            new StorageOptions
            {
                DataDirectory = "/data",
                Level = StorageLevel.Disk,
                SegmentBytes = _world.Plan.SegmentBytes,
                SnapshotDueBytes = _world.Plan.SnapshotBytes,
                MaxEntryBytes = CoreWorld.MaxEntryBytes,
                RecentBytes = _world.Plan.RecentBytes,
                Self = Self,
                HasUnreplicatedRecords = true,
                MayResetDirectory = static lost => Runtime.Membership.Membership.OthersAreAQuorum(lost) || !lost.Identity.Formed,
            },
            Seed,
            this
        );
        SeeDirectory();
        _seenOn = Disk;
    }

    public override void Begin()
    {
        _log = _store!.Journal.Partition(0);
        _applying = new EntryFetch(_log);
        _recovered = _log.Recover(Self, _world.NextSeed());
        _rows = new RegisterRows();
        _records = [];
        Applied = _deliverTo = _recovered.Log.BeginIndex;
        if (!_recovered.Snapshot.IsNone)
            Restore(_store.Snapshots.Newest(0), _recovered.Snapshot);
        _records.AddRange(_rows.Records);
        _core = null;
        _outbox = new Outbox();
        _chunks = new PayloadChunks();
        _reported = default;
        _low = false;
        _link++;
        _entered = -1;
        _alive = true;
        WakeAfter(0);
        WatchDisk();
    }

    protected override void Forget(bool silent)
    {
        base.Forget(silent);
        _asked.Clear();
        _groups.Clear();
        _proposals = [];
        _core = null;
        _recovered = null;
    }

    public void Arrive(CorePacket corePacket)
    {
        if (!Alive)
            return;
        _inbox.Enqueue(corePacket);
        WakeAfter(1);
    }

    public void Ask(CasRequest request)
    {
        if (!Alive)
            return;
        _asked.Enqueue(request);
        WakeAfter(1);
    }

    public void Ask(ClusterConfiguration next)
    {
        if (!Alive)
            return;
        _groups.Enqueue(next);
        WakeAfter(1);
    }

    protected override void Turn()
    {
        if (_core is null)
            ReadBack();
        if (_core is not null)
        {
            Feed();
            while (_inbox.TryDequeue(out var corePacket))
                Receive(corePacket);
            Propose();
            if (_core.NextWake <= Now.Micros)
            {
                _core.Wake(Now, _outbox);
                Stepped();
            }
        }
        do
        {
            _store!.Poll(Now);
            if (_store.Failed is { } failed)
            {
                // storage.md §2.5: a failed write stops the member.
                Note(Severity.Error, $"stops: {failed.Message}");
                _world.OnStopped(this);
                return;
            }
            ProcessDiskSpace();
            ApplyDelivered();
            ProcessSnapshots();
        } while (ProcessDurable());
        WriteSnapshot();
        // A turn takes time even if more work is ready.
        long next = _core is null ? (_applying!.IsReading ? Instant.Never : Now.Micros) : _core.NextWake;
        WakeAt(Math.Max(_world.Schedule.NowMicros + 5, Clock.WorldOf(Math.Min(next, _store.NextWake))));
        WatchDisk();
    }

    private void ReadBack()
    {
        var map = _log!.Map;
        while (Applied < map.Last && !_applying!.IsReading)
        {
            switch (_applying.Read(Applied + 1, out var entry))
            {
                case EntryRead.Later:
                    _applying.Begin(Applied + 1, Math.Min(map.Last, map.LastWithin(Applied + 1, 64 * 1024)));
                    continue;
                case EntryRead.Here:
                    _appliedTerm = entry.Term;
                    if (entry.Kind == EntryKind.Configuration)
                        break;
                    var record = Payload.Of(entry.Payload.ToArray());
                    _records.Add(record);
                    _rows.Apply(record.Span);
                    break;
                default:
                    throw new BreachException("DamageIsNamed", $"n{Number} cannot read record {Applied + 1}, but reported no damage");
            }
            Applied++;
        }
        if (Applied == map.Last)
            StartCore();
    }

    private void StartCore()
    {
        _deliverTo = Applied;
        var r = _recovered!;
        Shadow.OnRecovered(_records);
        _core = new CasPaxosCore(_world.CoreOptions);
        _core.Start(
            Now,
            r with
            {
                Configurations = [new ConfigurationAt(0, _world.Formed), .. r.Configurations],
                Records = _records,
            },
            _outbox
        );
        _records = [];
        _recovered = null;
        Stepped();
    }

    protected override void OnDurable(Ticket upTo) => Shadow.OnDurable(upTo);

    protected override void CheckSend(ReplicaId to, ProtocolMessage message) => _world.Global.OnSend(Self, Directory, message);

    private void ProcessDiskSpace()
    {
        if (_core is null || _log!.LowSpace == _low)
            return;
        _low = _log.LowSpace;
        _hostInputs.Enqueue(new LogSpace(_low));
        Feed();
    }

    private void Receive(CorePacket corePacket)
    {
        if (_world.Codec.Decode(corePacket.Bytes.Written, _chunks, default) is not { } message)
            return;
        if (_world.Trace.Verbose)
            _world.Log(this, $"<- n{corePacket.From} {Describe(message)}");
        _core!.Receive(Now, new Sender(new ReplicaId((byte)corePacket.From), corePacket.Directory, corePacket.Link), message, _outbox);
        Stepped();
    }

    private void Propose()
    {
        while (_asked.TryDequeue(out var request))
        {
            long id = ++_nextProposal;
            _proposals[id] = (request, _world.Global.OnRequested(request.Change.Key));
            _core!.Propose(Now, [new Proposal(id, ProposalKind.Change, request.Change.Encode())], _outbox);
            Stepped();
        }
        while (_groups.TryDequeue(out var next))
        {
            if (_world.Trace.Verbose)
                _world.Log(this, $"is asked for [{next}]");
            _core!.Propose(Now, [new Proposal(++_nextProposal, ProposalKind.Configuration, default, next)], _outbox);
            Stepped();
        }
    }

    protected override void Check()
    {
        _core!.CheckInvariants();
        if (_core.State.Epoch.Number == _entered)
            return;
        _entered = _core.State.Epoch.Number;
        _world.Global.Entered(_core.State.Epoch);
    }
}
