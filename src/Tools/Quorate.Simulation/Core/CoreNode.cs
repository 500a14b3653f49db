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
    private readonly List<(long Position, ProposalTag Asked)> _reads = [];
    private readonly List<Proposal> _batch = [];
    private IProtocolCore? _core;
    private CoreContractChecker? _contract; // only in varied runs
    private DelayedSends? _delayed;
    private long _appliedReported;
    private ulong _run;
    private Role _lastRole;
    private long _operated,
        _lastTurn,
        _gapEnd;
    private Instant _now; // the start of the current turn
    private long _storeWake; // the storage's next deadline, or 0 after a new write
    private bool _isFullTurn; // set at startup and when the core's timer fires: the turn also does work that no input asked for

    public CoreNode(CoreWorld world, int number, SimClock clock, SimDisk disk, ulong seed)
        : base(world.Schedule, world.Trace, number, clock, disk, seed)
    {
        _world = world;
        Machine = new RegisterMachine(world.Plan.Keys);
        Arriving = Arrive;
    }

    public RegisterMachine Machine { get; private set; }

    public CoreShadow Shadow { get; private set; } = new();

    /// <summary>The directory that <see cref="Shadow"/> models. It stays valid while the process is down.</summary>
    public ulong ShadowOf { get; private set; }

    /// <summary>
    /// The number of the run. In a varied simulation it keeps increasing when the directory is replaced. ZAB identifies a stream by this
    /// number alone, and this network, unlike a connection, can deliver a message that was meant for the same run of the lost directory.
    /// </summary>
    public override ulong Run => _world.Plan.Variant is null ? base.Run : _run;

    public override IProtocolCore Core => _core!;
    protected override IProtocolCore? RunningCore => _core;

    public override int Marked => Alive ? Status.Marked : 0;
    public override long AppliedIndex => Alive ? Applied : 0;

    public ReplicaStatus Status => _core!.StatusAt(Now);

    /// <summary>Whether the node uses the message format of v0.1.0. It changes only while the node is down.</summary>
    public bool UsesV010 { get; set; }

    private IProtocolCodec Codec => _world.Protocol.CodecOf(this);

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
                EntriesAreVotes = _world.Protocol.EntriesAreVotes,
                Self = Self,
            },
            Seed,
            this
        );
        SeeDirectory();
    }

    public void Form(ClusterConfiguration list) => _store!.Identity.Save(1, list.Encode(), formed: true);

    public override void Begin()
    {
        _log = _store!.Journal.Partition(0);
        _delayed = new DelayedSends(_log);
        _applying = new EntryFetch(_log);
        var recovered = _log.Recover(Self, _world.NextSeed());
        Machine = new RegisterMachine(_world.Plan.Keys);
        Applied = _deliverTo = _appliedReported = 0;
        if (!recovered.Snapshot.IsNone)
            Restore(_store.Snapshots.Newest(0), recovered.Snapshot);
        _run++;
        recovered = WithBootstrap(recovered) with { Run = Run };
        if (ShadowOf != Directory)
            Shadow = new CoreShadow { EntriesAreVotes = _world.Protocol.EntriesAreVotes };
        ShadowOf = Directory;
        Shadow.OnRecovered(Number, recovered.Log, recovered.Promise, recovered.Snapshot);
        _world.Protocol.Starting(this);
        _core = _world.Protocol.CreateCore(this);
        _contract = _world.Plan.Variant is { } variant ? new CoreContractChecker(_world, this, variant.CopyEvery) : null;
        _outbox = new Outbox();
        _chunks = new PayloadChunks();
        _reported = default;
        _lastRole = Role.Follower;
        _link++;
        _alive = true;
        _now = Now;
        _lastTurn = _now.Micros;
        _gapEnd = 0;
        _isFullTurn = true;
        _core.Start(_now, recovered, _outbox);
        _world.Protocol.Started(this, recovered);
        Timeline?.Begins("n" + Number, Picture.TimelineSpanKind.Role, _world.Schedule.NowMicros, $"{Status.Role} of term {Status.Term}");
        Stepped();
        WakeAfter(0);
        WatchDisk();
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

    /// <summary>A cached delegate for <see cref="Arrive"/>.</summary>
    public Action<CorePacket> Arriving { get; }

    public void Arrive(CorePacket corePacket)
    {
        if (!Alive)
            return;
        _inbox.Enqueue(corePacket);
        Hear();
    }

    public void Ask(CoreRequest request)
    {
        if (!Alive)
            return;
        _asked.Enqueue(request);
        Hear();
    }

    protected override long TurnMicros => _world.Plan.TurnMicros;

    protected override void Turn()
    {
        _now = Now;
        // Messages sent before the end of a pause are marked as old (DESIGN §3, Time). A real host finds that out with a ping.
        if (_now.Micros - _lastTurn > Limits.MaxCountedGapMicros)
            _gapEnd = _world.Schedule.NowMicros;
        _lastTurn = _now.Micros;
        Feed();
        while (_inbox.TryDequeue(out var corePacket))
            Receive(corePacket);
        while (_asked.Count > 0)
            Propose();
        if (_core!.NextWake <= _now.Micros)
        {
            _core.Wake(_now, _outbox);
            Stepped();
            _isFullTurn = true;
        }
        if (_isFullTurn && Applied != _appliedReported)
        {
            _hostInputs.Enqueue(new Applied(_appliedReported = Applied));
            Feed();
        }
        if ((_isFullTurn || HasStorageWork) && !Poll())
            return;
        if (_isFullTurn || _writing is not null || Applied != _snapshotSeenAt)
            WriteSnapshot();
        _isFullTurn = false;
        if (_contract is not null)
            _core = _contract.ReplaceWithCopy(_core, _reported);
        WakeAtOwn(Math.Min(_core!.NextWake, _storeWake), minPause: 5);
        WatchDisk();
    }

    /// <summary>Whether polling the storage could change anything. Most turns only handle a message.</summary>
    private bool HasStorageWork =>
        _storeWake <= _now.Micros
        || Disk.HasCompleted
        || _store!.Snapshots.IsBusy
        || !_delayed!.IsIdle
        || _outgoing.Count > 0
        || _bodies.Count > 0;

    // Returns false if the node stopped.
    private bool Poll()
    {
        do
        {
            _store!.Poll(_now);
            if (_store.Failed is { } failed)
            {
                // storage.md §2.5: a failed write stops the member.
                Note(Severity.Error, $"stops: {failed.Message}");
                _world.OnStopped(this);
                return false;
            }
            ApplyDelivered();
            SendDelayed();
            SendBodies();
            ProcessSnapshots();
        } while (ProcessDurable());
        _storeWake = _store!.NextWake;
        return true;
    }

    protected override void OnDurable(Ticket upTo) => Shadow.OnDurable(upTo);

    protected override void CheckSend(ReplicaId to, ProtocolMessage message) => _world.Protocol.Leaves(this, to, message);

    private void Receive(CorePacket corePacket)
    {
        if (corePacket.Body is not null)
        {
            BeginReceiving(corePacket);
            return;
        }
        if (Codec.Decode(corePacket.Bytes.Written, _chunks, default) is { } message)
            Hand(corePacket, message);
        else if (_contract is not null)
            throw new BreachException("CodecWhole", $"n{Number} cannot decode a message from n{corePacket.From}");
        if (--corePacket.Copies == 0)
            _world.Recycle(corePacket);
    }

    private void Hand(CorePacket corePacket, ProtocolMessage message)
    {
        if (_world.Trace.Verbose)
            _world.Log(this, $"<- n{corePacket.From} {_world.Protocol.Describe(message)}");
        var from = new Sender(
            new ReplicaId((byte)corePacket.From),
            corePacket.Directory,
            corePacket.Link,
            corePacket.SentMicros <= _gapEnd
        );
        var role = Status.Role;
        if (role == Role.Follower && _core!.Configuration is var now && !now.IsVoter(Self, Directory))
            role = Role.Learner;
        _core!.Receive(_now, from, message, _outbox);
        _world.Seen.Add(message, role, from.Id, _outbox);
        Stepped();
    }

    private void Propose()
    {
        int room = Status.MayPropose;
        while (MayJoinBatch() && _asked.TryDequeue(out var request))
        {
            long id = new ProposalTag(
                request.Kind,
                request.Command.Client,
                request.Client is null ? ++_operated : request.Command.Asking
            ).Number;
            switch (request.Kind)
            {
                case RequestKind.Command:
                    var payload = request.Command.Encode(_chunks, _world.Plan.ValueBytes);
                    if (payload.Length > room)
                    {
                        if (request.Client!.WaitsFor(request.Command.Asking, this))
                            request.Client.Receive(Reply.Refused, 0, 0);
                        continue;
                    }
                    room -= payload.Length;
                    _batch.Add(new Proposal(id, ProposalKind.Command, payload, Counts: _world.Protocol.TakesZxid(request.Command)));
                    continue;
                case RequestKind.Read:
                    _contract?.OnReadProposed(id);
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
        if (_batch.Count == 0)
            return;
        _core!.Propose(_now, CollectionsMarshal.AsSpan(_batch), _outbox);
        _batch.Clear();
        Stepped();
    }

    // In a varied run, an operator's request is proposed alone, because it could use up the capacity that was announced for commands.
    private bool MayJoinBatch() =>
        _contract is null
        || _batch.Count == 0
        || (_batch[^1].Kind is ProposalKind.Command or ProposalKind.Read && _asked.TryPeek(out var next) && next.Client is not null);

    protected override void Check()
    {
        _core!.CheckInvariants();
        _contract?.OnStep(_outbox);
        _world.Protocol.Stepped(this);
        if ((!_world.Trace.Verbose && _world.Trace.Timeline is null) || (Status.Role is var role && role == _lastRole))
            return;
        _lastRole = role;
        _world.Trace.Timeline?.Begins(
            "n" + Number,
            Picture.TimelineSpanKind.Role,
            _world.Schedule.NowMicros,
            $"{role} of term {Status.Term}"
        );
        if (_world.Trace.Verbose)
            _world.Log(this, $"is {role} of term {Status.Term}");
    }

    private Recovered WithBootstrap(Recovered recovered)
    {
        // The same order as in the real host: the initial configuration, then the snapshot's, then those in the log.
        var configurations = new List<ConfigurationAt>();
        if (ClusterConfiguration.Decode(_store!.Identity.BootstrapState.Span) is { Members.Length: > 0 } formed)
            configurations.Add(new ConfigurationAt(0, formed));
        if (Machine.Configuration is { } snapshots)
            configurations.Add(snapshots);
        foreach (var c in recovered.Configurations)
            if (configurations.Count == 0 || c.Index > configurations[^1].Index)
                configurations.Add(c);
        return recovered with { Configurations = configurations };
    }
}
