using System.Buffers.Binary;
using Quorate.Protocols.Broadcast;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Broadcast;

/// <summary>A member process that publishes and receives messages, and can be paused, slowed or killed.</summary>
internal sealed class TreeNode
{
    private readonly TreeWorld _world;
    private readonly SimClock _clock;
    private readonly Alarm _alarm;
    private readonly List<Action> _waiting = [];
    private Prng _prng;
    private bool _sleeps;

    public TreeNode(TreeWorld world, ReplicaId id, ulong seed)
    {
        (_world, Id, _prng) = (world, id, new Prng(seed));
        _clock = new SimClock(0, (int)_prng.Between(-300, 300), 1_700_000_000_000);
        _alarm = new Alarm(world.Schedule, () => Hears(() => Core.Wake(Now, Out)));
    }

    public ReplicaId Id { get; }
    public TreeCore Core { get; private set; } = null!; // set by Begin
    public TreeOutbox Out { get; } = new();
    public bool IsUp { get; private set; }

    /// <summary>The number of starts so far.</summary>
    public int Run { get; private set; }

    /// <summary>The time since which the node has run without delays, or <see cref="Instant.Never"/>.</summary>
    public long SoundSince { get; private set; } = Instant.Never;

    /// <summary>The delay between two messages that the node reads from one link.</summary>
    public long SlowMicros { get; private set; }

    public bool Reads => IsUp && !_sleeps;

    public Instant Now => _clock.At(_world.Schedule.NowMicros);

    /// <summary>
    /// Starts the process. With <paramref name="late"/>, its clock is set back, which gives it an old incarnation number.
    /// </summary>
    public void Begin(bool late = false)
    {
        (IsUp, _sleeps, SlowMicros) = (true, false, 0);
        Run++;
        UpdateSoundSince();
        _clock.Restart(_prng.Below(1L << 40));
        Core = new TreeCore(_world.Plan.Options);
        ulong life = (ulong)(late ? 1 + Run : 1_000_000 + _world.Schedule.NowMicros);
        if (_world.IsVerbose)
            _world.Log(this, $"begins life {life}");
        Core.Start(Now, Id, life, Out);
        Settle();
        _world.LinksOf(this, static link => link.Settle(link.From.Delay()));
    }

    public void End()
    {
        if (!IsUp)
            return;
        IsUp = false;
        UpdateSoundSince();
        _alarm.Clear();
        _waiting.Clear();
        if (_world.IsVerbose)
            _world.Log(this, "is killed");
        _world.LinksOf(this, static link => link.Break());
    }

    public void Sleep()
    {
        _sleeps = true;
        UpdateSoundSince();
        if (_world.IsVerbose)
            _world.Log(this, "sleeps");
    }

    public void Awake()
    {
        if (!_sleeps)
            return;
        _sleeps = false;
        UpdateSoundSince();
        if (_world.IsVerbose)
            _world.Log(this, "wakes");
        foreach (var what in _waiting.ToArray())
            Hears(what);
        _waiting.Clear();
        _world.LinksOf(this, static link => link.Drain());
    }

    public void Slow(long micros)
    {
        if (!IsUp)
            return;
        SlowMicros = micros;
        UpdateSoundSince();
        if (micros == 0)
            _world.LinksOf(this, static link => link.Drain());
    }

    public void Publish()
    {
        if (!Reads)
            return;
        long length = _world.Plan.PayloadBytes;
        if (length == 0)
            length = _prng.Between(8, _prng.Chance(0.1) ? 4_000 : 200);
        byte[] payload = new byte[length];
        BinaryPrimitives.WriteUInt64LittleEndian(payload, _prng.Next());
        long number = Core.State.Own.Next;
        _world.Oracle.Published(this, Core.Incarnation, number, payload);
        Core.Publish(Now, payload, Out);
        Settle();
    }

    /// <summary>Runs an input now or, if the process is paused, when it resumes.</summary>
    public void Hears(Action what)
    {
        if (!IsUp)
            return;
        if (_sleeps)
        {
            _waiting.Add(what);
            return;
        }
        what();
        Settle();
    }

    public void Take(TreeNode from, byte[] bytes)
    {
        var message = TreeCodec.Decode(bytes) ?? throw new BreachException("CodecIsWhole", "a message cannot be decoded");
        Core.Receive(Now, from.Id, message, Out);
        Settle();
    }

    private void UpdateSoundSince() =>
        SoundSince = !Reads || SlowMicros > 0 ? Instant.Never : Math.Min(SoundSince, _world.Schedule.NowMicros);

    private long Delay() => _prng.Between(1_000, 300_000);

    private void Settle()
    {
        for (int i = 0; i < Out.Messages.Count; i++)
        {
            var (to, message) = Out.Messages[i];
            if (!_world.LinkOf(this, to).Send(message))
                Core.Unsent(Now, to, message, Out);
        }
        Core.CheckInvariants();
        foreach (var delivery in Out.Deliveries)
            _world.Oracle.Delivered(this, delivery);
        Out.Clear();
        _alarm.Set(_clock.WorldOf(Core.NextWake));
    }
}
