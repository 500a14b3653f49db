using Quorate.Primitives.Convergent;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Convergent;

/// <summary>
/// Simulates members that all change the same gossip group, with limits so small that every seed reaches them.
/// <code>
/// 1. Faults: partitions, full links, lost, late and repeated messages, clocks that are hours apart, and killed processes.
/// 2. Without faults all must converge to what the users did.
/// 3. A rolling restart under load, driven by "handed over" and "caught up" while half of the changes are dropped, must lose nothing.
/// </code>
/// </summary>
internal sealed class ConvergentWorld
{
    private const long Second = 1_000_000,
        AgreeWithin = 30 * Second,
        LongestDelay = 3 * Second,
        LongestRetry = 4 * Second;

    /// <summary>The bytes by which a message may exceed its limits: the hashes of all branches or one value, plus its header.</summary>
    private const int SlackBytes = HashTree.Width * sizeof(ulong) + 128;

    private readonly SimOptions _options;
    private readonly List<ConvergentNode> _nodes = [];
    private readonly bool[,] _isCut;
    private readonly double _loss;
    private readonly bool _kills,
        _seesCuts;
    private Prng _random;
    private bool _hasFaults = true;

    public ConvergentWorld(ulong seed, SimOptions options)
    {
        _options = options;
        Trace = new Trace(options.Line) { Timeline = options.Timeline };
        _random = new Prng(seed);
        int nodes = (int)_random.Between(2, 7);
        _isCut = new bool[nodes + 1, nodes + 1];
        _loss = _random.Chance(0.5) ? _random.Below(30) / 100.0 : 0;
        (_kills, _seesCuts) = (_random.Chance(0.4), _random.Chance(0.5));
        Limits = _random.Chance(0.3)
            ? GossipLimits.Default
            : new GossipLimits
            {
                PageBytes = 64 << (int)_random.Below(7),
                ContextBytes = 32 << (int)_random.Below(6),
                QueueBytes = 4_096 << (int)_random.Below(3),
                EntryBytes = 1_024 << (int)_random.Below(3),
                PageWork = seed % 3 == 0 ? 4_096 : GossipLimits.Default.PageWork,
                MessageWork = seed % 2 == 1 ? 256 : GossipLimits.Default.MessageWork,
            };
        double legacy = _random.Chance(0.3) ? 0.5 : 0;
        for (byte i = 1; i <= nodes; i++)
            _nodes.Add(new ConvergentNode(this, i, _random.Next()) { IsLegacy = _random.Chance(legacy) });
    }

    public Schedule Schedule { get; } = new();
    public Trace Trace { get; }
    public ConvergentOracle Oracle { get; } = new();
    public FaultTally Faults { get; } = new();
    public GossipLimits Limits { get; }
    public bool IsLoaded { get; private set; } = true;

    public void Run()
    {
        for (long until = _options.FaultMicros; Schedule.NowMicros < until; )
        {
            Inject();
            Schedule.RunFor(_random.Between(Second / 20, Second / 2));
        }
        _hasFaults = false;
        Array.Clear(_isCut);
        Converge(LongestDelay + LongestRetry);
        Oracle.Settle(_nodes[0]);
        IsLoaded = true;
        foreach (var node in _nodes)
            Restart(node);
        Converge(0);
    }

    public void ListPeers(ConvergentNode of, List<GossipPeer> into)
    {
        foreach (var node in _nodes)
            if (node != of && !node.IsDown && !(_seesCuts && _isCut[of.Number, node.Number]))
                into.Add(new GossipPeer(node.Number, of.IsLegacy || node.IsLegacy));
    }

    public void Send(ConvergentNode from, byte to, GossipMessage kind, byte[] frame)
    {
        if (kind is not (GossipMessage.Leaves or GossipMessage.Items) && frame.Length > Limits.PageBytes + Limits.ContextBytes + SlackBytes)
            throw new BreachException("MessagesFit", $"n{from.Number} sends {kind} of {frame.Length} bytes with {Limits}");
        if (_isCut[from.Number, to])
            return;
        if (
            _random.Chance(
                _hasFaults ? _loss
                : kind == GossipMessage.Changes ? 0.5
                : 0
            )
        )
        {
            Faults.Struck(FaultKind.MessageLost, 0);
            return;
        }
        long late =
            !_hasFaults ? 500
            : _random.Chance(0.1) ? _random.Below(2 * Second)
            : _random.Between(50, 2_000);
        Schedule.After(late, () => Receive(from, to, frame));
        if (_hasFaults && _random.Chance(0.05))
            Schedule.After(late + _random.Below(Second), () => Receive(from, to, frame));
    }

    private void Receive(ConvergentNode from, byte to, byte[] frame)
    {
        Trace.Add(Schedule.NowMicros, from.Number, to, frame.Length);
        if (!from.IsDown)
            _nodes[to - 1].Receive(from.Number, frame);
    }

    private void Converge(long afterMicros)
    {
        IsLoaded = false;
        Schedule.RunFor(afterMicros);
        RunUntil("Convergence", Second / 10, () => Oracle.Difference(_nodes));
        foreach (var node in _nodes)
            Oracle.Check(node);
    }

    private void Restart(ConvergentNode node)
    {
        Schedule.RunFor(_random.Below(Second / 2));
        node.TraceLine("begins to stop");
        node.Groups.Retire();
        RunUntil("HandOverEnds", 1_000, () => node.Groups.IsHandedOver ? null : $"n{node.Number} has not handed its data over");
        node.Exit();
        Schedule.RunFor(Second / 10);
        int writes = Oracle.Writes;
        node.Start();
        RunUntil("CatchUpEnds", 1_000, () => node.Groups.IsCaughtUp(ConvergentNode.Group) ? null : $"n{node.Number} has not caught up");
        Oracle.CheckHolds(node, writes, "CaughtUpHasAll");
    }

    private void Inject()
    {
        int one = (int)_random.Below(_nodes.Count),
            other = (int)_random.Below(_nodes.Count);
        switch (_random.Below(6))
        {
            case 0: // two halves
                ulong side = _random.Next();
                for (int a = 0; a < _nodes.Count; a++)
                for (int b = 0; b < _nodes.Count; b++)
                    _isCut[a + 1, b + 1] = (side >> a & 1) != (side >> b & 1);
                Faults.Struck(FaultKind.Partition, 0);
                break;
            case 1:
                _isCut[one + 1, other + 1] = true; // one way
                Faults.Struck(FaultKind.PartialPartition, 0);
                break;
            case 2:
                _nodes[one].PausedUntil = Schedule.NowMicros + _random.Below(LongestDelay);
                Faults.Struck(FaultKind.Pause, 0);
                break;
            case 3 when _kills:
                _nodes[one].Kill();
                Faults.Struck(FaultKind.Kill, 0);
                break;
            case 4:
                _nodes[one].BusyUntil = Schedule.NowMicros + _random.Below(LongestDelay);
                break;
            default:
                Array.Clear(_isCut);
                break;
        }
    }

    /// <summary>Runs until <paramref name="missing"/> returns null, and reports a violation after a timeout.</summary>
    private void RunUntil(string promise, long stepMicros, Func<string?> missing)
    {
        for (long until = Schedule.NowMicros + AgreeWithin; missing() is { } what; Schedule.RunFor(stepMicros))
            if (Schedule.NowMicros >= until)
                throw new BreachException(promise, what);
    }
}
