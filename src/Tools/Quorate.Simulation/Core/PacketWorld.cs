using Quorate.Simulation.Time;

namespace Quorate.Simulation.Core;

/// <summary>The common part of simulations in which clients use a group of <see cref="PacketNode"/> members.</summary>
internal abstract class PacketWorld<TNode>(ulong seed, ulong salt, SimOptions options)
    where TNode : PacketNode
{
    private protected readonly SimOptions _options = options;
    private protected readonly List<TNode> _nodes = [];
    private protected Prng _prng = new(seed);
    private protected long _order;
    private Prng _seeds = new(seed ^ salt);
    private long _nextValue;

    public Schedule Schedule { get; } = new();
    public Trace Trace { get; } = new(options.Line) { Timeline = options.Timeline };

    public ulong NextSeed() => _seeds.Next();

    /// <summary>Returns the next number in the global order of calls and returns.</summary>
    public long NextOrder() => ++_order;

    public long NextValue() => ++_nextValue;

    /// <summary>Returns whether a client sends a request in this turn. A script may skip turns.</summary>
    public bool Asks(int client, int turn) => _options.TakeTurn(client, turn);

    public TNode? NodeAt(int number) => number >= 1 && number <= _nodes.Count ? _nodes[number - 1] : null;

    public void Log(TNode node, string what) => Trace.Line(Schedule.NowMicros, "n" + node.Number, what);

    protected SimClock NewClock(int maxDriftPerMillion = 300) =>
        new(_prng.Below(1L << 40), (int)_prng.Between(-maxDriftPerMillion, maxDriftPerMillion), 1_700_000_000_000 + _prng.Below(1_000_000));

    protected LossyNetwork NewNetwork(PacketPlan plan)
    {
        bool calm = _options.Script is { CalmNetwork: true };
        return new LossyNetwork(Schedule, NextSeed() ^ (_options.Script?.Salt ?? 0), plan.Members + plan.Spares + 1)
        {
            Loss = calm ? 0 : plan.Loss,
            Double = calm ? 0 : plan.Double,
            Late = calm ? 0 : plan.Late,
            LateMicros = plan.LateMicros,
            Overtaking = plan.Overtaking,
        };
    }

    protected virtual void RunUntil(long until) => Schedule.RunUntil(until);

    protected BreachException NoProgress(int waitingClients) =>
        new("Progress", $"{waitingClients} clients are still waiting {_options.HealMicros} us after the faults ended; {DescribeMembers()}");

    /// <summary>Checks that an idle group neither writes nor delivers (DESIGN §3).</summary>
    protected void AwaitQuiescence()
    {
        RunUntil(Schedule.NowMicros + 1_500_000);
        var before = _nodes.ConvertAll(n => n.Busy);
        RunUntil(Schedule.NowMicros + 1_000_000);
        for (int i = 0; i < _nodes.Count; i++)
            if (_nodes[i].Busy != before[i])
                throw new BreachException(
                    "IdleIsQuiet",
                    $"n{i + 1} wrote or delivered {_nodes[i].Busy - before[i]} times in an idle second; {DescribeMembers()}"
                );
    }

    protected abstract string DescribeMembers();
}
