using Quorate.Protocols.Gossip;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Swim;

/// <summary>
/// Simulates SWIM membership. Peers discover each other and then run under faults. After the faults end, every live peer must know exactly
/// which peers are alive.
/// </summary>
internal sealed class SwimWorld
{
    private const long Second = 1_000_000;

    /// <summary>The factor by which the fault phase is longer than in other simulations, because failure detection takes seconds.</summary>
    private const int Slower = 10;

    private readonly SimOptions _options;
    private readonly SwimNetwork _network;
    private readonly SwimFaults _faults;
    private readonly Dictionary<PeerId, SwimNode> _byId = [];
    private Prng _starts;

    public SwimWorld(ulong seed, SimOptions options, SwimPlan? plan = null)
    {
        _options = options;
        Trace = new Trace(options.Line) { Timeline = options.Timeline };
        var prng = new Prng(seed);
        Plan = plan ?? new SwimPlan(ref prng);
        _network = new SwimNetwork(Schedule, prng.Next(), Plan.DelayMicros, options.Timeline);
        _faults = new SwimFaults(this, _network, prng.Next());
        Oracle = new SwimOracle(this);
        SeedCount = Math.Min(3, Plan.Peers);
        for (int i = 1; i <= Plan.Peers; i++)
        {
            var clock = new SimClock(0, (int)prng.Between(-300, 300), 1_700_000_000_000);
            var id = new PeerId(i <= SeedCount ? (ulong)i : prng.Next() | 256);
            var node = new SwimNode(this, i, id, clock, prng.Next());
            Nodes.Add(node);
            _byId.Add(id, node);
            if (i <= SeedCount)
                Seeds.Add(id);
        }
        _starts = prng;
    }

    public SwimPlan Plan { get; }
    public Schedule Schedule { get; } = new();
    public Trace Trace { get; }
    public SwimOracle Oracle { get; }
    public List<SwimNode> Nodes { get; } = [];
    public List<PeerId> Seeds { get; } = [];
    public int SeedCount { get; }
    public FaultTally Faults => _faults.Tally;
    public long Events => Oracle.Events;
    public long Bytes => _network.Bytes;

    public SwimNode NodeOf(PeerId id) => _byId[id];

    public int CountUp() => Nodes.Count(n => n.IsUp);

    public bool IsVerbose => Trace.Verbose || Trace.Timeline is not null;

    public void Log(SwimNode node, string what)
    {
        Trace.Line(Schedule.NowMicros, node.Id.ToString(), what);
        Trace.Timeline?.Happens(node.Id.ToString(), Picture.TimelineMarkKind.Note, Schedule.NowMicros, what);
    }

    /// <summary>Gives a starting peer its address back.</summary>
    public void TakeAddress(SwimNode node) => _network.Redirect(node.Number);

    public bool Transmit(SwimNode from, SwimMessage message) =>
        !_byId.TryGetValue(message.To, out var to) || _network.Send(from, message, n => Nodes[n - 1], to.Number);

    public void Run()
    {
        Form();
        _faults.Arrange();
        RunFor(_options.FaultMicros * Slower);
        if (Plan.FaultProfile == SwimFaultProfile.Starved)
            CheckStarved();
        _faults.Heal();
        Agree("AllKnowWhoIsThere", 45 * Second);
    }

    /// <summary>Starts all peers within a second and waits until they have found each other.</summary>
    public void Form()
    {
        foreach (var node in Nodes)
            Schedule.At(_starts.Below(Second), node.Begin);
        RunFor(Second);
        Agree("AllFindEachOther", 30 * Second);
    }

    public void RunFor(long micros) => Schedule.RunFor(micros);

    /// <summary>Runs until all views are correct, and returns the time that took.</summary>
    public long Agree(string promise, long within)
    {
        long began = Schedule.NowMicros;
        while (Oracle.Disagreement() is { } what)
        {
            if (Schedule.NowMicros - began > within)
                throw new BreachException(promise, what);
            RunFor(Second / 10);
        }
        return Schedule.NowMicros - began;
    }

    /// <summary>M3: checks that all live peers detect a crash within the bound, unless the peer restarts first.</summary>
    public void ExpectEndKnown(SwimNode gone)
    {
        long ended = gone.EndedAt;
        Schedule.After(DetectionBound(Plan.Peers, Plan.Options), () =>
        {
            if (!gone.IsUp && gone.EndedAt == ended && !Oracle.AllKnowEndOf(gone))
                throw new BreachException("DeathsAreKnown", $"a peer still considers the stopped peer {gone.Id} alive");
        });
    }

    /// <summary>The time until the next probe, plus the shortest suspicion and a margin of two seconds.</summary>
    private static long DetectionBound(int peers, SwimOptions options)
    {
        long probes = (Math.Min(2 * (peers - 1), 20) + 1) * options.ProbeMicros;
        return probes + options.ShortestSuspicionMicros(peers) + 2 * Second;
    }

    /// <summary>A starved peer may be declared dead, but must not cause healthy peers to be.</summary>
    private void CheckStarved()
    {
        if (Oracle.FalseDeaths > Plan.Peers)
            throw new BreachException(
                "HealthyStayAlive",
                $"healthy peers were declared dead {Oracle.FalseDeaths} times among {Plan.Peers} peers"
            );
    }
}
