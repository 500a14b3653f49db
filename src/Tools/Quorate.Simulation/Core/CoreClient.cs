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
    private readonly int _number,
        _place;
    private readonly long[] _seen; // the last known version of each key
    private readonly Alarm _timeout;
    private Prng _turns,
        _prng; // each turn has its own generator, so that skipping a turn does not affect the others
    private int _incarnations,
        _target,
        _turn,
        _finalStep = -1;

    // The outstanding request.
    private VersionedOperation _operation;
    private int _key,
        _incarnation;
    private long _asking;
    private bool _isWaiting;

    public CoreClient(CoreWorld world, int number, int place, ulong seed)
    {
        _world = world;
        _number = number;
        _place = place;
        _turns = new Prng(seed);
        _seen = new long[world.Plan.Keys];
        _timeout = new Alarm(world.Schedule, GiveUp);
    }

    /// <summary>Whether the final writes and reads have completed.</summary>
    public bool Done { get; private set; }

    private int Identity => _number + _incarnations * 1000;

    public void Begin()
    {
        _prng = new Prng(_turns.Next());
        ScheduleNext();
    }

    /// <summary>Writes and reads each of the final keys, retrying until that succeeds, and then stops.</summary>
    public void Finish() => _finalStep = 0;

    /// <summary>Repeats the final writes and reads.</summary>
    public void FinishAgain()
    {
        Done = false;
        Finish();
        ScheduleNext();
    }

    /// <summary>Returns whether the client is waiting for this attempt at this incarnation of the node.</summary>
    public bool WaitsFor(long asking, CoreNode node) =>
        _isWaiting && asking == _asking && node.Number == _target && node.Incarnation == _incarnation;

    /// <summary>The order number of the outstanding call, or <see cref="long.MaxValue"/> if there is none.</summary>
    public long WaitsSince => _isWaiting ? _operation.Called : long.MaxValue;

    public int Key => _key;

    public override void Due(long detail)
    {
        var plan = _world.Plan;
        if (Done)
            return;
        if (_finalStep >= 2 * plan.LastKeys)
        {
            Done = true;
            return;
        }
        _prng = new Prng(_turns.Next());
        if (_target == 0 || _prng.Chance(plan.Wander))
            _target = 1 + (int)_prng.Below(_world.NodeCount);
        _key = _finalStep >= 0 ? (_number + _finalStep / 2) % plan.Keys : (int)_prng.Below(plan.Keys);
        bool read = _finalStep >= 0 ? _finalStep % 2 == 1 : _prng.Chance(0.4);
        long expected = read || _finalStep >= 0 || _prng.Chance(0.7) ? -1 : _seen[_key];
        if (_finalStep >= 0 || _world.Asks(_number, ++_turn))
            Ask(read, expected);
        else
            ScheduleNext();
    }

    private void Ask(bool read, long expected)
    {
        _operation = new VersionedOperation(
            Identity,
            !read,
            read ? 0 : _world.NextValue(),
            expected,
            _world.NextOrder(),
            long.MaxValue,
            false,
            0
        );
        _asking++;
        _isWaiting = true;
        long timeout = _world.Plan.Variant is { } variant && !_world.Healed ? variant.ClientTimeoutMicros : TimeoutMicros;
        _timeout.Set(_world.Schedule.NowMicros + timeout);
        _world.Trace.Timeline?.Begins(
            "c" + _number,
            Picture.TimelineSpanKind.Operation,
            _world.Schedule.NowMicros,
            $"{DescribeOperation()} at n{_target}:"
        );
        if (_world.NodeAt(_target) is not { } node)
            return;
        _incarnation = node.Incarnation;
        node.Ask(
            new CoreRequest(read ? RequestKind.Read : RequestKind.Command)
            {
                Client = this,
                Command = new RegisterCommand(_place, _asking, _key, _operation.Value, expected),
            }
        );
    }

    public void Receive(Reply reply, long value, long version)
    {
        _isWaiting = false;
        _timeout.Clear();
        _world.Trace.Timeline?.Ends(
            "c" + _number,
            Picture.TimelineSpanKind.Operation,
            _world.Schedule.NowMicros,
            DescribeReply(reply, value, version)
        );
        if (reply == Reply.Refused)
        {
            // Prefer the leader, but keep some requests going to the other nodes.
            _target = _world.Leader() is { } leader && _prng.Chance(0.7) ? leader.Number : 1 + (int)_prng.Below(_world.NodeCount);
            ScheduleNext();
            return;
        }
        _world.Record(
            _key,
            _operation with
            {
                Value = _operation.Writes ? _operation.Value : value,
                Returned = _world.NextOrder(),
                Done = reply == Reply.Done,
                Version = version,
            }
        );
        _seen[_key] = version;
        if (_finalStep >= 0)
            _finalStep++;
        ScheduleNext();
    }

    private void GiveUp()
    {
        _isWaiting = false;
        _world.Trace.Timeline?.Ends("c" + _number, Picture.TimelineSpanKind.Operation, _world.Schedule.NowMicros, "unknown: gives up");
        _world.Record(_key, _operation);
        _incarnations++;
        _target = 0;
        ScheduleNext();
    }

    private string DescribeOperation() =>
        _operation switch
        {
            { Writes: false } => $"read register {_key}",
            { Expected: < 0 } => $"write {_operation.Value} into register {_key}",
            _ => $"write {_operation.Value} into register {_key} if it has version {_operation.Expected}",
        };

    private string DescribeReply(Reply reply, long value, long version) =>
        reply switch
        {
            Reply.Refused => "refused",
            Reply.Unfit => $"it has version {version}",
            _ => _operation.Writes ? $"done, version {version}" : $"read {value}, version {version}",
        };

    // Covers the response's transit, the think time and the next request's transit.
    private void ScheduleNext() => _world.Schedule.After(60 + _prng.Below(200) + 1 + _prng.Below(_world.Plan.ThinkMicros), this, 0);
}
