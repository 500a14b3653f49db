using Quorate.Simulation.Checkers;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Core;

/// <summary>
/// A client that sends one request at a time and moves to the next node after a timeout. A refused request had no effect; an unanswered one
/// may have. An operation is recorded as called when the node receives it and as returned when the node responds. This interval is shorter
/// than the client's own, which makes the linearizability check stricter.
/// </summary>
internal sealed class CoreClient : ScheduledEvent
{
    private const long TimeoutMicros = 400_000;
    private readonly CoreWorld _world;
    private readonly int _number, _place;
    private readonly long[] _seen; // the version of each key that it knows
    private readonly Alarm _timeout;
    private Prng _turns, _prng; // of each turn its own, so that a turn that is let pass moves no other
    private int _incarnations, _target, _turn, _lastWord = -1;

    // What it waits for: at whom, in which of its lives, and since when.
    private VersionedOperation _operation;
    private int _key, _incarnation;
    private long _asking;
    private bool _waits;

    public CoreClient(CoreWorld world, int number, int place, ulong seed)
    {
        _world = world;
        _number = number;
        _place = place;
        _turns = new Prng(seed);
        _seen = new long[world.Plan.Keys];
        _timeout = new Alarm(world.Schedule, GiveUp);
    }

    /// <summary>Its last words (a write and a read of keys) were answered.</summary>
    public bool Done { get; private set; }

    private int Identity => _number + _incarnations * 1000;

    public void Begin()
    {
        _prng = new Prng(_turns.Next());
        Again();
    }

    /// <summary>From now on: one write and one read of each of so many keys, until they succeed, and then silence.</summary>
    public void Finish() => _lastWord = 0;

    /// <summary>It waits for the answer to this asking, from this node in this life of it.</summary>
    public bool WaitsFor(long asking, CoreNode node) =>
        _waits && asking == _asking && node.Number == _target && node.Incarnation == _incarnation;

    /// <summary>Since when it waits; <see cref="long.MaxValue"/>: it does not.</summary>
    public long WaitsSince => _waits ? _operation.Called : long.MaxValue;

    /// <summary>The register that it wants to read.</summary>
    public int Key => _key;

    public override void Due(long detail)
    {
        var plan = _world.Plan;
        if (Done) return;
        if (_lastWord >= 2 * plan.LastKeys)
        {
            Done = true;
            return;
        }
        _prng = new Prng(_turns.Next());
        if (_target == 0 || _prng.Chance(plan.Wander)) _target = 1 + (int)_prng.Below(_world.NodeCount);
        _key = _lastWord >= 0 ? (_number + _lastWord / 2) % plan.Keys : (int)_prng.Below(plan.Keys);
        bool read = _lastWord >= 0 ? _lastWord % 2 == 1 : _prng.Chance(0.4);
        long expected = read || _lastWord >= 0 || _prng.Chance(0.7) ? -1 : _seen[_key];
        if (_lastWord >= 0 || _world.Asks(_number, ++_turn)) Ask(read, expected);
        else Again();
    }

    private void Ask(bool read, long expected)
    {
        _operation = new VersionedOperation(Identity, !read, read ? 0 : _world.NextValue(), expected, _world.NextOrder(), long.MaxValue, false, 0);
        _asking++;
        _waits = true;
        _timeout.Set(_world.Schedule.NowMicros + TimeoutMicros);
        if (_world.Trace.Timeline is { } timeline) timeline.Begins("c" + _number, Picture.TimelineSpanKind.Operation, _world.Schedule.NowMicros, $"{Said()} at n{_target}:");
        if (_world.NodeAt(_target) is not { } node) return;
        _incarnation = node.Incarnation;
        node.Ask(new CoreRequest(read ? RequestKind.Read : RequestKind.Command) { Client = this, Command = new RegisterCommand(_place, _asking, _key, _operation.Value, expected) });
    }

    /// <summary>The node has something to say to what it waits for.</summary>
    public void Receive(Reply reply, long value, long version)
    {
        _waits = false;
        _timeout.Clear();
        if (_world.Trace.Timeline is { } timeline) timeline.Ends("c" + _number, Picture.TimelineSpanKind.Operation, _world.Schedule.NowMicros, Heard(reply, value, version));
        if (reply == Reply.Refused)
        {
            // The leader, when one is known, is a good guess; any other node keeps it from being the only one that is asked.
            _target = _world.Leader() is { } leader && _prng.Chance(0.7) ? leader.Number : 1 + (int)_prng.Below(_world.NodeCount);
            Again();
            return;
        }
        _world.Record(_key, _operation with { Value = _operation.Writes ? _operation.Value : value, Returned = _world.NextOrder(), Done = reply == Reply.Done, Version = version });
        _seen[_key] = version;
        if (_lastWord >= 0) _lastWord++;
        Again();
    }

    private void GiveUp()
    {
        _waits = false;
        _world.Trace.Timeline?.Ends("c" + _number, Picture.TimelineSpanKind.Operation, _world.Schedule.NowMicros, "unknown: gives up");
        _world.Record(_key, _operation);
        _incarnations++;
        _target = 0;
        Again();
    }

    private string Said() => _operation switch
    {
        { Writes: false } => $"read register {_key}",
        { Expected: < 0 } => $"write {_operation.Value} into register {_key}",
        _ => $"write {_operation.Value} into register {_key} if it has version {_operation.Expected}",
    };

    private string Heard(Reply reply, long value, long version) => reply switch
    {
        Reply.Refused => "refused",
        Reply.Unfit => $"it has version {version}",
        _ => _operation.Writes ? $"done, version {version}" : $"read {value}, version {version}",
    };

    // The way back, thought, and the way to the next node.
    private void Again() => _world.Schedule.After(60 + _prng.Below(200) + 1 + _prng.Below(_world.Plan.ThinkMicros), this, 0);
}
