using Quorate.Protocols.PrimaryBackup;

namespace Quorate.Simulation.Core;

/// <summary>
/// Simulates the management group as a linearizable service that runs the real catalog row functions. Queries and responses are delayed,
/// lost and duplicated. The service can be unreachable from one node or all, and loses its leader's volatile state when that leader
/// changes.
/// </summary>
internal sealed class SimCatalog
{
    private const long TimeoutMicros = 250_000, HastyMicros = 110_000, LookEveryMicros = 20_000;
    private readonly CoreWorld _world;
    private readonly Action<View> _ruled;
    private readonly double _loss, _double;
    private readonly bool _hasty; // nothing that is promised rests on its patience
    private readonly long _lateMicros, _awayEvery;
    private readonly long[] _awayUntil; // by node; 0: for all
    private Prng _prng;
    private ViewWatch _watch;
    private int _onTheWay;
    private bool _calm;

    public SimCatalog(CoreWorld world, View founded, Action<View> ruled, ulong seed)
    {
        (_world, _ruled, Row) = (world, ruled, founded);
        _prng = new Prng(seed);
        _loss = _prng.Chance(0.5) ? 0.1 : 0;
        _double = _prng.Chance(0.5) ? 0.2 : 0;
        _lateMicros = _prng.Chance(0.5) ? 2_000 : _prng.Chance(0.5) ? 30_000 : 300_000;
        _awayEvery = _prng.Chance(0.5) ? 400_000 : 0;
        _awayUntil = new long[world.Plan.Members + 1];
        _hasty = _prng.Chance(0.5);
        _watch = NewWatch(world.Schedule.NowMicros);
        Look();
        if (_awayEvery > 0) GoAway();
    }

    public View Row { get; private set; }

    /// <summary>No question is on its way that could still change the row.</summary>
    public bool IsIdle => _onTheWay == 0;

    public void Ask(CoreNode node, in Payload query)
    {
        if (ViewRequest.Decode(query.Span) is not { } request)
            throw new BreachException("CodecWhole", $"n{node.Number} asks the catalogue what it cannot read");
        if (!request.Encode().Span.SequenceEqual(query.Span))
            throw new BreachException("CodecWhole", $"{request} reads as something else");
        if (IsAway(node.Number)) return;
        int copies = _world.Healed ? 1 : _prng.Chance(_loss) ? 0 : _prng.Chance(_double) ? 2 : 1;
        for (int i = 0; i < copies; i++)
        {
            if (request.Kind != ViewRequestKind.Report) _onTheWay++;
            _world.Schedule.After(Delay(), () =>
            {
                if (request.Kind != ViewRequestKind.Report) _onTheWay--;
                Receive(node, request);
            });
        }
    }

    private void Receive(CoreNode node, ViewRequest request)
    {
        if (IsAway(node.Number)) return;
        if (request.Kind == ViewRequestKind.Report) _watch.Receive(_world.Schedule.NowMicros, request);
        Decide(request);
        if (request.Kind != ViewRequestKind.Report || request.Version < Row.Version) Notify(node);
    }

    private void Decide(ViewRequest request)
    {
        var (row, refusal) = ViewRules.Decide(Row, request);
        if (_world.Trace.Verbose && request.Kind != ViewRequestKind.Report)
            _world.Trace.Line(_world.Schedule.NowMicros, "m", $"{request}: {refusal ?? "granted"}; {row}");
        if (ReferenceEquals(row, Row)) return;
        _ruled(Row = row);
        for (int i = 1; i <= _world.NodeCount; i++)
            if (_world.NodeAt(i) is { Alive: true } node) Notify(node);
    }

    private void Notify(CoreNode node)
    {
        if (IsAway(node.Number) || (!_world.Healed && _prng.Chance(_loss))) return;
        var word = Row.Encode();
        int life = node.Incarnation;
        _world.Schedule.After(Delay(), () =>
        {
            if (node.Incarnation == life) node.Notify(new Told(word));
        });
    }

    private ViewWatch NewWatch(long began) => new(began, _hasty && !_world.Healed ? HastyMicros : TimeoutMicros);

    // What its leader proposes is decided a little later, when another row may stand.
    private void Look()
    {
        if (_world.Healed && !_calm)
        {
            _calm = true;
            _watch = NewWatch(_world.Schedule.NowMicros);
        }
        if (!IsAway(0) && _watch.Next(_world.Schedule.NowMicros, Row) is { } proposed)
            _world.Schedule.After(Delay(), () => Decide(proposed));
        _world.Schedule.After(LookEveryMicros, Look);
    }

    private void GoAway()
    {
        _world.Schedule.After(_awayEvery / 4 + _prng.Below(_awayEvery), () =>
        {
            if (_world.Healed) return;
            int whom = (int)_prng.Below(_awayUntil.Length);
            _awayUntil[whom] = _world.Schedule.NowMicros + _prng.Below(600_000);
            if (whom == 0) _watch = NewWatch(_awayUntil[0]);
            GoAway();
        });
    }

    private bool IsAway(int node) => !_world.Healed && _world.Schedule.NowMicros < Math.Max(_awayUntil[0], _awayUntil[node]);

    private long Delay() => 100 + _prng.Below(_world.Healed || _prng.Chance(0.8) ? 2_000 : _lateMicros);
}
