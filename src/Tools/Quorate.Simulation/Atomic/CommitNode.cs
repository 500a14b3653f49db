using Quorate.Protocols.AtomicCommit;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Atomic;

/// <summary>A member in an atomic commit simulation. It runs the real core on a minimal host whose disk stores records.</summary>
internal sealed class CommitNode
{
    private readonly CommitWorld _world;
    private readonly SimClock _clock;
    private readonly Alarm _wake;
    private readonly SortedDictionary<long, Payload> _disk = [];
    private readonly List<Writing> _writing = [];
    private readonly List<Held> _held = [];
    private readonly Queue<HostMessage> _replies = new();
    private readonly PayloadChunks _chunks = new();
    private Outbox _outbox = new();
    private Prng _prng;
    private Ticket _durable;
    private long _firstRecord = 1,
        _pausedUntil;
    private bool _syncing;

    /// <summary>A record that is not yet durable.</summary>
    private readonly record struct Writing(Ticket Ticket, PersistKind Kind, long Number, Payload Record);

    /// <summary>A message that waits until a write is durable.</summary>
    private readonly record struct Held(Ticket After, ReplicaId To, ProtocolMessage Message);

    public CommitNode(CommitWorld world, int number, SimClock clock, ulong seed)
    {
        _world = world;
        Number = number;
        _clock = clock;
        _prng = new Prng(seed);
        _wake = new Alarm(world.Schedule, () => InTurn(Incarnation, () => Step(core => core.Wake(Now, _outbox))));
        Resource = new CommitResource(world, this, _prng.Next());
    }

    public int Number { get; }
    public ReplicaId Self => new((byte)Number);
    public CommitResource Resource { get; }

    /// <summary>The core, or null while the process is down.</summary>
    public IProtocolCore? Core { get; private set; }

    /// <summary>Increases at every start and every crash.</summary>
    public int Incarnation { get; private set; }

    public bool IsStill => Core is { } core && _writing.Count == 0 && _world.Protocol.IsIdle(core) && Resource.Held == 0;

    private Instant Now => _clock.At(_world.Schedule.NowMicros);

    public void Log(string what)
    {
        _world.Trace.Line(_world.Schedule.NowMicros, "n" + Number, what);
        _world.Trace.Timeline?.Happens("n" + Number, Picture.TimelineMarkKind.Note, _world.Schedule.NowMicros, what);
    }

    public void Start()
    {
        Incarnation++;
        Core = _world.Protocol.Make();
        _outbox = new Outbox();
        _durable = default;
        _pausedUntil = 0;
        _world.Trace.Timeline?.Ends("n" + Number, Picture.TimelineSpanKind.Down, _world.Schedule.NowMicros);
        Log($"starts with {_disk.Count} records");
        Step(core =>
            core.Start(
                Now,
                new Recovered
                {
                    Self = Self,
                    Directory = (ulong)Number,
                    Run = (ulong)Incarnation,
                    Seed = _prng.Next(),
                    Configurations = [new ConfigurationAt(0, _world.Formed)],
                    Records = [.. _disk.Values],
                    FirstRecord = _firstRecord,
                },
                _outbox
            )
        );
        Resource.Ask(null); // lists the prepared transactions; other inputs may arrive first
    }

    /// <summary>Kills the process. A random prefix of the pending writes survives.</summary>
    public void Crash()
    {
        if (Core is null)
            return;
        int survive = (int)_prng.Below(_writing.Count + 1);
        Log($"is killed; {survive} of {_writing.Count} writes survive");
        _world.Trace.Timeline?.Begins("n" + Number, Picture.TimelineSpanKind.Down, _world.Schedule.NowMicros, "process down");
        foreach (var w in _writing.Take(survive))
            Keep(w);
        _writing.Clear();
        _held.Clear();
        _replies.Clear();
        _wake.Clear();
        _syncing = false;
        Core = null;
        Incarnation++;
        Resource.Disconnect();
    }

    /// <summary>Suspends the process without its knowledge.</summary>
    public void Pause(long micros)
    {
        Log($"pauses for {micros / 1000} ms");
        _pausedUntil = _world.Schedule.NowMicros + micros;
    }

    /// <summary>Delivers a reply of the resource. The core requires these in order, and overlapping pauses can reorder turns.</summary>
    public void Notify(HostMessage message)
    {
        _replies.Enqueue(message);
        InTurn(Incarnation, () => Step(core => core.Receive(Now, Sender.Host, _replies.Dequeue(), _outbox)));
    }

    public void Propose(int life, long proposal, CommitRequest request) =>
        InTurn(life, () => Step(core => core.Propose(Now, [new Proposal(proposal, ProposalKind.Command, request.Encode())], _outbox)));

    public void Arrive(int from, byte[] bytes)
    {
        if (Core is null)
            return;
        InTurn(Incarnation, () =>
        {
            var message = _world.Protocol.Codec.Decode(bytes, _chunks, default)
                ?? throw new BreachException("CodecReadsItself", $"n{from} sent a message that cannot be decoded");
            if (_world.Trace.Verbose)
                Log($"<- n{from}: {CommitProtocol.Describe(message)}");
            Step(core => core.Receive(Now, new Sender(new ReplicaId((byte)from), (ulong)from), message, _outbox));
        });
    }

    private void InTurn(int life, Action what)
    {
        if (life != Incarnation || Core is null)
            return;
        if (_world.Schedule.NowMicros < _pausedUntil)
            _world.Schedule.At(_pausedUntil, () => InTurn(life, what));
        else
            what();
    }

    private void Step(Action<IProtocolCore> input)
    {
        input(Core!);
        foreach (ref readonly var v in _outbox.Actions)
        {
            switch (v.Kind)
            {
                case OutboxActionKind.Persist:
                    var record = v.EntryCount == 0 ? Payload.Empty : _outbox.EntriesOf(v)[0].Payload;
                    _writing.Add(new Writing(v.Ticket, v.Persist, v.First, record));
                    break;
                case OutboxActionKind.Send when v.Ticket > _durable:
                    _held.Add(new Held(v.Ticket, v.To, v.Message!));
                    break;
                case OutboxActionKind.Send:
                    Send(v.To, v.Message!);
                    break;
                case OutboxActionKind.Ask:
                    Resource.Ask(ResourceMessage.Decode(v.Result.Span));
                    break;
                case OutboxActionKind.Answer:
                    _world.Answer(this, v.Proposal, v.Answer, v.Text);
                    break;
                case OutboxActionKind.Note:
                    Log($"{v.Text}: {v.A}, {v.B}");
                    break;
                default:
                    throw new BreachException("OnlyWhatIsKnown", $"the commit core requested the unsupported action {v.Kind}");
            }
        }
        _outbox.Clear();
        Core!.CheckInvariants();
        _wake.Set(_clock.WorldOf(Core.NextWake));
        Sync();
    }

    private void Send(ReplicaId to, ProtocolMessage message)
    {
        _world.Global.OnSend(Self, message);
        var bytes = new ByteWriter(64);
        _world.Protocol.Codec.Encode(message, null!, bytes);
        _world.Transmit(this, to, bytes.Written.ToArray(), message);
    }

    private void Sync()
    {
        if (_syncing || _writing.Count == 0)
            return;
        _syncing = true;
        var (life, upTo) = (Incarnation, _writing[^1].Ticket);
        _world.Schedule.After(1 + _prng.Below(_world.Plan.DiskMicros), () => InTurn(life, () => Synced(upTo)));
    }

    private void Synced(Ticket upTo)
    {
        _syncing = false;
        _durable = upTo;
        foreach (var w in _writing.Where(w => w.Ticket <= upTo))
            Keep(w);
        _writing.RemoveAll(w => w.Ticket <= upTo);
        foreach (var h in _held.Where(h => h.After <= upTo).ToArray())
            Send(h.To, h.Message);
        _held.RemoveAll(h => h.After <= upTo);
        Step(core => core.Durable(Now, upTo, _outbox));
    }

    private void Keep(in Writing w)
    {
        if (w.Kind == PersistKind.Record)
        {
            _disk.Add(w.Number, w.Record);
            _world.Global.Recorded(Self, w.Record);
            return;
        }
        _firstRecord = w.Number;
        while (_disk.Count > 0 && _disk.First().Key is var number && number < _firstRecord)
            _disk.Remove(number);
    }
}
