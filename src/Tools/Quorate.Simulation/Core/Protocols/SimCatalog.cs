using Quorate.Protocols.PrimaryBackup;

namespace Quorate.Simulation.Core;

/// <summary>
/// Simulates the root as a linearizable service that runs the real catalog row functions. Queries and responses are delayed,
/// lost and duplicated. The service can be unreachable from one node or all, and loses its leader's volatile state when that leader
/// changes.
/// </summary>
internal sealed class SimCatalog
{
    private const long TimeoutMicros = 250_000,
        HastyMicros = 110_000,
        LookEveryMicros = 20_000;
    private readonly CoreWorld _world;
    private readonly Action<View> _ruled;
    private readonly double _loss,
        _double;
    private readonly bool _hasty; // a short failure timeout, on which no guarantee may depend
    private readonly long _lateMicros,
        _awayEvery;
    private readonly long[] _awayUntil; // by node; index 0 applies to all nodes
    private Prng _prng;
    private ViewWatch _watch;
    private int _inFlight;
    private bool _calm;

    public SimCatalog(CoreWorld world, View founded, Action<View> ruled, ulong seed)
    {
        (_world, _ruled, Row) = (world, ruled, founded);
        _prng = new Prng(seed);
        _loss = _prng.Chance(0.5) ? 0.1 : 0;
        _double = _prng.Chance(0.5) ? 0.2 : 0;
        _lateMicros =
            _prng.Chance(0.5) ? 2_000
            : _prng.Chance(0.5) ? 30_000
            : 300_000;
        _awayEvery = _prng.Chance(0.5) ? 400_000 : 0;
        _awayUntil = new long[world.Plan.Members + 1];
        _hasty = _prng.Chance(0.5);
        _watch = NewWatch(world.Schedule.NowMicros);
        WatchReplicas();
        if (_awayEvery > 0)
            ScheduleOutage();
    }

    public View Row { get; private set; }

    /// <summary>Whether no request that could change the row is in flight.</summary>
    public bool IsIdle => _inFlight == 0;

    public void Ask(CoreNode node, in Payload query)
    {
        if (ViewRequest.Decode(query.Span) is not { } request)
            throw new BreachException("CodecWhole", $"n{node.Number} sent a request that the catalog cannot decode");
        if (!request.Encode().Span.SequenceEqual(query.Span))
            throw new BreachException("CodecWhole", $"{request} changes when it is encoded again");
        if (IsUnreachable(node.Number))
            return;
        int copies =
            _world.Healed ? 1
            : _prng.Chance(_loss) ? 0
            : _prng.Chance(_double) ? 2
            : 1;
        for (int i = 0; i < copies; i++)
        {
            if (request.Kind != ViewRequestKind.Report)
                _inFlight++;
            _world.Schedule.After(Delay(), () =>
            {
                if (request.Kind != ViewRequestKind.Report)
                    _inFlight--;
                Receive(node, request);
            });
        }
    }

    private void Receive(CoreNode node, ViewRequest request)
    {
        if (IsUnreachable(node.Number))
            return;
        if (request.Kind == ViewRequestKind.Report)
            _watch.Receive(_world.Schedule.NowMicros, request);
        Decide(request);
        if (request.Kind != ViewRequestKind.Report || request.Version < Row.Version)
            Notify(node);
    }

    private void Decide(ViewRequest request)
    {
        var (row, refusal) = ViewRules.Decide(Row, request);
        if (_world.Trace.Verbose && request.Kind != ViewRequestKind.Report)
            _world.Trace.Line(_world.Schedule.NowMicros, "m", $"{request}: {refusal ?? "granted"}; {row}");
        if (ReferenceEquals(row, Row))
            return;
        _ruled(Row = row);
        for (int i = 1; i <= _world.NodeCount; i++)
            if (_world.NodeAt(i) is { Alive: true } node)
                Notify(node);
    }

    private void Notify(CoreNode node)
    {
        if (IsUnreachable(node.Number) || (!_world.Healed && _prng.Chance(_loss)))
            return;
        var encoded = Row.Encode();
        int life = node.Incarnation;
        _world.Schedule.After(Delay(), () =>
        {
            if (node.Incarnation == life)
                node.Notify(new Told(encoded));
        });
    }

    private ViewWatch NewWatch(long began) => new(began, _hasty && !_world.Healed ? HastyMicros : TimeoutMicros);

    // A proposal of the management leader is decided after a delay, by which time the row may have changed.
    private void WatchReplicas()
    {
        if (_world.Healed && !_calm)
        {
            _calm = true;
            _watch = NewWatch(_world.Schedule.NowMicros);
        }
        if (!IsUnreachable(0) && _watch.Next(_world.Schedule.NowMicros, Row) is { } proposed)
            _world.Schedule.After(Delay(), () => Decide(proposed));
        _world.Schedule.After(LookEveryMicros, WatchReplicas);
    }

    private void ScheduleOutage()
    {
        _world.Schedule.After(_awayEvery / 4 + _prng.Below(_awayEvery), () =>
        {
            if (_world.Healed)
                return;
            int target = (int)_prng.Below(_awayUntil.Length);
            _awayUntil[target] = _world.Schedule.NowMicros + _prng.Below(600_000);
            if (target == 0)
                _watch = NewWatch(_awayUntil[0]);
            ScheduleOutage();
        });
    }

    private bool IsUnreachable(int node) => !_world.Healed && _world.Schedule.NowMicros < Math.Max(_awayUntil[0], _awayUntil[node]);

    private long Delay() => 100 + _prng.Below(_world.Healed || _prng.Chance(0.8) ? 2_000 : _lateMicros);
}
