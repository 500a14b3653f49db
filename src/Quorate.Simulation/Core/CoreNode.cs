using System.Runtime.InteropServices;
using Quorate.Runtime.Replica;
using Quorate.Simulation.Time;
using Quorate.Storage;

namespace Quorate.Simulation.Core;

/// <summary>
/// A member in a core simulation: the real core and storage on a minimal host (DESIGN §3). Each turn reads the inbox, steps the core and
/// polls the storage; completed writes are always reported as a later input.
/// </summary>
internal sealed partial class CoreNode : PacketNode
{
    private readonly CoreWorld _world;
    private readonly Queue<CoreRequest> _asked = new();
    private readonly List<(ReplicaId To, ProtocolMessage Message, Ticket After, long Order)> _released = [];
    private readonly List<(long Position, ProposalTag Asked)> _reads = [];
    private readonly List<Proposal> _batch = [];
    private IProtocolCore? _core;
    private DelayedSends? _delayed;
    private long _appliedReported;
    private Role _lastRole;
    private long _operated, _lastTurn, _gapEnd;
    private Instant _now;     // of the turn
    private long _storeWake;  // when the storage has something to do by its own word; 0 when something was gathered
    private bool _looksRound; // at its start and at the core's own times a node looks at everything, whoever said what

    public CoreNode(CoreWorld world, int number, SimClock clock, SimDisk disk, ulong seed)
        : base(world.Schedule, world.Trace, number, clock, disk, seed)
    {
        _world = world;
        Machine = new RegisterMachine(world.Plan.Keys);
        Arriving = Arrive;
    }

    public RegisterMachine Machine { get; private set; }

    public CoreShadow Shadow { get; private set; } = new();

    /// <summary>Whose shadow it is: the directory stands, whether its process runs or not.</summary>
    public ulong ShadowOf { get; private set; }
    public override IProtocolCore Core => _core!;

    public override int Marked => Alive ? Status.Marked : 0;
    public override long AppliedIndex => Alive ? Applied : 0;

    public ReplicaStatus Status => _core!.StatusAt(Now);

    /// <summary>Opens the storage; <see cref="Begin"/> follows. Between the two a world is formed.</summary>
    public void Open()
    {
        BeginIncarnation();
        _store = MemberStore.Open(Disk, new StorageOptions
        {
            DataDirectory = "/data",
            Level = StorageLevel.Disk,
            SegmentBytes = _world.Plan.SegmentBytes,
            SnapshotDueBytes = _world.Plan.SnapshotBytes,
            MaxEntryBytes = CoreWorld.MaxEntryBytes,
            RecentBytes = _world.Plan.RecentBytes,
            EntriesAreVotes = _world.Protocol.EntriesAreVotes,
            Self = Self,
        }, Seed, this);
        SeeDirectory();
    }

    public void Form(ClusterConfiguration list) => _store!.Identity.Save(1, list.Encode(), formed: true);

    /// <summary>Recovers and starts the core.</summary>
    public void Begin()
    {
        _log = _store!.Journal.Partition(0);
        _delayed = new DelayedSends(_log);
        _applying = new EntryFetch(_log);
        var recovered = _log.Recover(Self, _world.NextSeed());
        Machine = new RegisterMachine(_world.Plan.Keys);
        Applied = _deliverTo = _appliedReported = 0;
        if (!recovered.Snapshot.IsNone) Restore(_store.Snapshots.Newest(0), recovered.Snapshot);
        recovered = WithBootstrap(recovered);
        if (ShadowOf != Directory) Shadow = new CoreShadow { EntriesAreVotes = _world.Protocol.EntriesAreVotes };
        ShadowOf = Directory;
        Shadow.OnRecovered(Number, recovered.Log, recovered.Promise, recovered.Snapshot);
        _world.Protocol.Starting(this);
        _core = _world.Protocol.CreateCore();
        _outbox = new Outbox();
        _chunks = new PayloadChunks();
        _reported = default;
        _lastRole = Role.Follower;
        _link++;
        _alive = true;
        _now = Now;
        _lastTurn = _now.Micros;
        _gapEnd = 0;
        _looksRound = true;
        _core.Start(_now, recovered, _outbox);
        _world.Protocol.Started(this, recovered);
        Timeline?.Begins("n" + Number, Picture.TimelineSpanKind.Role, _world.Schedule.NowMicros, $"{Status.Role} of term {Status.Term}");
        Stepped();
        WakeAfter(0);
        WatchDisk();
    }

    protected override void Boot()
    {
        Open();
        Begin();
    }

    protected override void Forget(bool silent)
    {
        base.Forget(silent);
        _asked.Clear();
        _reads.Clear();
        _receiving = null;
        _bodies.Clear();
        _outgoing.Clear();
        _core = null;
    }

    /// <summary><see cref="Arrive"/>, made once.</summary>
    public Action<CorePacket> Arriving { get; }

    public void Arrive(CorePacket corePacket)
    {
        if (!Alive) return;
        _inbox.Enqueue(corePacket);
        Hear();
    }

    public void Ask(CoreRequest request)
    {
        if (!Alive) return;
        _asked.Enqueue(request);
        Hear();
    }

    protected override long TurnMicros => _world.Plan.TurnMicros;

    protected override void Turn()
    {
        _now = Now;
        // DESIGN §3, Time: what was sent before the gap's end is handed over as old; the world knows what a ping would find out.
        if (_now.Micros - _lastTurn > Limits.MaxCountedGapMicros) _gapEnd = _world.Schedule.NowMicros;
        _lastTurn = _now.Micros;
        Feed();
        while (_inbox.TryDequeue(out var corePacket)) Receive(corePacket);
        if (_asked.Count > 0) Propose();
        if (_core!.NextWake <= _now.Micros)
        {
            _core.Wake(_now, _outbox);
            Stepped();
            _looksRound = true;
        }
        if (_looksRound && Applied != _appliedReported)
        {
            _hostInputs.Enqueue(new Applied(_appliedReported = Applied));
            Feed();
        }
        if ((_looksRound || HasStorageWork) && !Poll()) return;
        if (_looksRound || _writing is not null || Applied != _snapshotSeenAt) WriteSnapshot();
        _looksRound = false;
        WakeAtOwn(Math.Min(_core!.NextWake, _storeWake), minPause: 5);
        WatchDisk();
    }

    /// <summary>Something was gathered, the disk finished something, the storage named this time, or something waits for what it reads. Most turns bring a message and no more, and a pump would change nothing.</summary>
    private bool HasStorageWork => _storeWake <= _now.Micros || Disk.HasCompleted || _store!.Snapshots.IsBusy || !_delayed!.IsIdle || _outgoing.Count > 0 || _bodies.Count > 0;

    // False: the node stopped.
    private bool Poll()
    {
        do
        {
            _store!.Poll(_now);
            if (_store.Failed is { } failed)
            {
                // storage.md §2.5: a failed write stops the member.
                Note(3, $"stops: {failed.Message}");
                _world.OnStopped(this);
                return false;
            }
            ApplyDelivered();
            SendDelayed();
            SendBodies();
            ProcessSnapshots();
        }
        while (ProcessDurable());
        _storeWake = _store!.NextWake;
        return true;
    }

    private bool ProcessDurable()
    {
        var durable = _log!.Durable;
        if (durable <= _reported) return false;
        _reported = durable;
        Release(durable);
        _core!.Durable(_now, durable, _outbox);
        Stepped();
        return true;
    }

    // Each held message is judged by what was durable when its own ticket became so: later writes of the same batch may have overwritten what it claims.
    private void Release(Ticket durable)
    {
        int kept = 0;
        for (int i = 0; i < _held.Count; i++)
        {
            if (_held[i].After <= durable) _released.Add(_held[i]);
            else _held[kept++] = _held[i];
        }
        _held.RemoveRange(kept, _held.Count - kept);
        if (_released.Count > 1) _released.Sort(static (a, b) => a.After != b.After ? a.After.CompareTo(b.After) : a.Order.CompareTo(b.Order));
        foreach (var held in _released)
        {
            Shadow.OnDurable(held.After);
            _world.Protocol.Leaves(this, held.To, held.Message);
        }
        Shadow.OnDurable(durable);
        foreach (var held in _released) Send(held.To, held.Message);
        _released.Clear();
    }

    private void Receive(CorePacket corePacket)
    {
        if (corePacket.Body is not null)
        {
            BeginReceiving(corePacket);
            return;
        }
        if (Codec.Decode(corePacket.Bytes.Written, _chunks, default) is { } message) Hand(corePacket, message);
        if (--corePacket.Copies == 0) _world.Recycle(corePacket);
    }

    private void Hand(CorePacket corePacket, ProtocolMessage message)
    {
        if (_world.Trace.Verbose) _world.Log(this, $"<- n{corePacket.From} {_world.Protocol.Describe(message)}");
        var from = new Sender(new ReplicaId((byte)corePacket.From), corePacket.Directory, corePacket.Link,
            corePacket.SentMicros <= _gapEnd);
        var role = Status.Role;
        if (role == Role.Follower && _core!.Configuration is var now && !now.IsVoter(Self, Directory)) role = Role.Learner;
        _core!.Receive(_now, from, message, _outbox);
        _world.Seen.Add(message, role, from.Id, _outbox);
        Stepped();
    }

    private void Propose()
    {
        int room = Status.MayPropose;
        while (_asked.TryDequeue(out var request))
        {
            long id = new ProposalTag(request.Kind, request.Command.Client,
                request.Client is null ? ++_operated : request.Command.Asking).Number;
            switch (request.Kind)
            {
                case RequestKind.Command:
                    var payload = request.Command.Encode(_chunks, _world.Plan.ValueBytes);
                    if (payload.Length > room)
                    {
                        if (request.Client!.WaitsFor(request.Command.Asking, this)) request.Client.Receive(Reply.Refused, 0, 0);
                        continue;
                    }
                    room -= payload.Length;
                    _batch.Add(new Proposal(id, ProposalKind.Command, payload));
                    continue;
                case RequestKind.Read:
                    _batch.Add(new Proposal(id, ProposalKind.Read));
                    continue;
                case RequestKind.Configuration:
                    _batch.Add(new Proposal(id, ProposalKind.Configuration, Configuration: request.Configuration));
                    continue;
                default:
                    _batch.Add(new Proposal(id, ProposalKind.Transfer, Target: request.Target));
                    continue;
            }
        }
        if (_batch.Count == 0) return;
        _core!.Propose(_now, CollectionsMarshal.AsSpan(_batch), _outbox);
        _batch.Clear();
        Stepped();
    }

    private void Feed()
    {
        while (_hostInputs.TryDequeue(out var message))
        {
            _core!.Receive(_now, Sender.Host, message, _outbox);
            Checked();
            Process();
        }
    }

    // After every step: promises, then what the core wants, then what the host has to say to that.
    private void Stepped()
    {
        Checked();
        Process();
        Feed();
    }

    private void Checked()
    {
        _core!.CheckInvariants();
        _world.Protocol.Stepped(this);
        if ((!_world.Trace.Verbose && _world.Trace.Timeline is null) || (Status.Role is var role && role == _lastRole)) return;
        _lastRole = role;
        _world.Trace.Timeline?.Begins("n" + Number, Picture.TimelineSpanKind.Role, _world.Schedule.NowMicros,
            $"{role} of term {Status.Term}");
        if (_world.Trace.Verbose) _world.Log(this, $"is {role} of term {Status.Term}");
    }

    private Recovered WithBootstrap(Recovered recovered)
    {
        // The formed list, then what the snapshot says, then the log's: as the member's own host does it.
        var configurations = new List<ConfigurationAt>();
        if (ClusterConfiguration.Decode(_store!.Identity.BootstrapState.Span) is { Members.Length: > 0 } formed) configurations.Add(new ConfigurationAt(0, formed));
        if (Machine.Configuration is { } snapshots) configurations.Add(snapshots);
        foreach (var c in recovered.Configurations)
            if (configurations.Count == 0 || c.Index > configurations[^1].Index) configurations.Add(c);
        return recovered with { Configurations = configurations };
    }
}
