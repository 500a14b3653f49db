using Quorate.Protocols.Gossip;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Swim;

/// <summary>A SWIM peer that can start, pause, starve, crash and leave. Its start counter survives restarts.</summary>
internal sealed class SwimNode
{
    private readonly SwimWorld _world;
    private readonly SimClock _clock;
    private readonly SwimOutbox _out = new();
    private readonly List<byte[]> _waiting = [];
    private readonly Alarm _alarm;
    private Prng _prng;
    private uint _starts; // persistent across restarts
    private int _incarnation;
    private bool _ended = true;

    public SwimNode(SwimWorld world, int number, PeerId id, SimClock clock, ulong seed)
    {
        (_world, Number, Id, _clock, _prng) = (world, number, id, clock, new Prng(seed));
        _alarm = new Alarm(world.Schedule, Ring);
    }

    public int Number { get; }
    public PeerId Id { get; }
    public SwimCore Core { get; private set; } = null!; // set by Begin
    public bool IsUp => !_ended;
    public bool IsLeaving => IsUp && Core.State.Leaving;
    public bool IsAsleep { get; private set; }

    /// <summary>The simulated time of the last stop.</summary>
    public long EndedAt { get; private set; }

    /// <summary>Whether the peer's start counter has been rolled back.</summary>
    public bool IsRestored { get; private set; }

    /// <summary>The maximum extra delay with which the peer receives messages.</summary>
    public long LateMicros { get; set; }

    public void Begin()
    {
        _ended = IsAsleep = false;
        _incarnation++;
        _world.TakeAddress(this);
        _world.Trace.Timeline?.Ends(Id.ToString(), Picture.TimelineSpanKind.Down, _world.Schedule.NowMicros);
        Core = new SwimCore(_world.Plan.Options);
        _clock.Restart(_prng.Below(1L << 40));
        var kind = Number <= _world.SeedCount ? PeerKind.Member : PeerKind.Client;
        var properties = new PeerProperties(kind, $"10.0.0.{Number}:7420", $"1.{_incarnation}", "zone=" + Number % 3);
        Core.Start(Now, new SwimStartOptions(Id, ++_starts, properties, _world.Seeds, _prng.Next()), _out);
        Settle();
    }

    /// <summary>Rolls the start counter back, as if the disk were restored from a backup.</summary>
    public void Restore(uint lives)
    {
        _starts -= Math.Min(lives, _starts);
        IsRestored = true;
    }

    public void End()
    {
        if (_ended)
            return;
        _ended = true;
        EndedAt = _world.Schedule.NowMicros;
        _alarm.Clear();
        _waiting.Clear();
        _world.Log(this, "ends");
        _world.Trace.Timeline?.Begins(Id.ToString(), Picture.TimelineSpanKind.Down, EndedAt, "down");
    }

    public void Sleep() => IsAsleep = IsUp;

    public void Awake()
    {
        if (!IsAsleep)
            return;
        IsAsleep = false;
        if (_ended)
            return;

        // After a pause, either timers or messages may come first.
        if (_prng.Chance(0.5))
            Ring();
        foreach (byte[] bytes in _waiting.ToArray())
            Take(bytes);
        _waiting.Clear();
        if (IsUp)
            Ring();
    }

    public void Leave()
    {
        if (!IsUp || IsAsleep || IsLeaving)
            return;
        _world.Log(this, "leaves");
        Core.Leave(Now, _out);
        Settle();
    }

    public void Change(PeerProperties properties)
    {
        if (!IsUp || IsAsleep)
            return;
        Core.Change(Now, properties, _out);
        Settle();
    }

    public void Arrive(byte[] bytes)
    {
        if (_ended)
            return;
        if (LateMicros == 0)
            Take(bytes);
        else
            _world.Schedule.After(_prng.Below(LateMicros), () => Take(bytes));
    }

    private void Take(byte[] bytes)
    {
        if (_ended)
            return;
        if (IsAsleep)
        {
            _waiting.Add(bytes);
            return;
        }
        var message = SwimCodec.Decode(bytes) ?? throw new BreachException("CodecIsWhole", "a message cannot be decoded");
        Core.Receive(Now, message, _out);
        _world.Oracle.CheckIndirectReport(this, message, _out);
        Settle();
    }

    private Instant Now => _clock.At(_world.Schedule.NowMicros);

    private void Ring()
    {
        if (_ended || IsAsleep)
            return;
        Core.Wake(Now, _out);
        Settle();
    }

    private void Settle()
    {
        Core.CheckInvariants();
        _starts = Math.Max(_starts, Core.Incarnation.Start);
        _world.Oracle.Check(this, _out);
        for (int i = 0; i < _out.Messages.Count; i++)
        {
            var message = _out.Messages[i];
            if (!_world.Transmit(this, message))
                Core.Unsent(Now, message.To, _out); // which may send more
        }
        _out.Clear();
        if (Core.HasLeft)
            End();
        else
            _alarm.Set(_clock.WorldOf(Core.NextWake));
    }
}
