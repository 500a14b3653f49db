using Quorate.Protocols.Broadcast;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Broadcast;

/// <summary>
/// Simulates members that publish to each other while links break, flap or fill up, and members are killed, paused or slowed. After the
/// faults end, each member must receive each message once, and traffic must stop when publishing stops.
/// </summary>
internal sealed class TreeWorld
{
    private const long Second = 1_000_000;

    /// <summary>The time after which a connected member must receive all new messages.</summary>
    public const long SettledMicros = Second;

    /// <summary>The delivery deadline. It allows a member to give up twice on a message that no peer has.</summary>
    public const long ArrivesWithinMicros = 5 * Second;

    /// <summary>The factor by which the fault phase is longer than in other simulations.</summary>
    private const int Slower = 10;

    private readonly SimOptions _options;
    private readonly TreeFaults _faults;
    private readonly TreeLink?[,] _links = new TreeLink?[256, 256];
    private Prng _prng;
    private bool _isQuiet;

    public TreeWorld(ulong seed, SimOptions options, TreePlan? plan = null)
    {
        _options = options;
        Trace = new Trace(options.Line) { Timeline = options.Timeline };
        _prng = new Prng(seed);
        Plan = plan ?? new TreePlan(ref _prng);
        Oracle = new TreeOracle(this);
        _faults = new TreeFaults(this, _prng.Next());
        for (byte i = 1; i <= Plan.Members; i++)
            Nodes.Add(new TreeNode(this, new ReplicaId(i), _prng.Next()));
        foreach (var from in Nodes)
        foreach (var to in Nodes)
            if (from != to)
                Links.Add(_links[from.Id.Value, to.Id.Value] = new TreeLink(this, from, to, _prng.Next()));
    }

    public TreePlan Plan { get; }
    public Schedule Schedule { get; } = new();
    public Trace Trace { get; }
    public TreeOracle Oracle { get; }
    public List<TreeNode> Nodes { get; } = [];
    public List<TreeLink> Links { get; } = [];
    public FaultTally Faults => _faults.Tally;

    // ---- Traffic counters
    public long Frames { get; private set; }
    public long Payloads { get; private set; }
    public long Grafts { get; private set; }
    public long Prunes { get; private set; }
    public long Bytes { get; private set; }

    /// <summary>The number of messages rejected by a full link.</summary>
    public long Refused { get; set; }

    public bool IsVerbose => Trace.Verbose || Trace.Timeline is not null;

    public void Log(TreeNode node, string what)
    {
        Trace.Line(Schedule.NowMicros, node.Id.ToString(), what);
        Trace.Timeline?.Happens(node.Id.ToString(), Picture.TimelineMarkKind.Note, Schedule.NowMicros, what);
    }

    public TreeLink LinkOf(TreeNode from, ReplicaId to) => _links[from.Id.Value, to.Value]!;

    /// <summary>Visits the links from and to a member.</summary>
    public void LinksOf(TreeNode node, Action<TreeLink> each)
    {
        foreach (var link in Links)
            if (link.From == node || link.To == node)
                each(link);
    }

    public void Count(TreeMessage message, int bytes)
    {
        Frames++;
        Bytes += bytes;
        switch (message)
        {
            case TreeGossip:
                Payloads++;
                break;
            case TreeGraft:
                Grafts++;
                break;
            case TreePrune:
                Prunes++;
                break;
        }
    }

    public void Run()
    {
        Form();
        foreach (var node in Nodes)
            Load(node);
        _faults.Arrange();
        RunFor(_options.FaultMicros * Slower);
        _faults.Heal();
        _isQuiet = true;
        RunFor(ArrivesWithinMicros);
        CheckTraffic();
        CheckRest();
        if (IsVerbose)
            Log(
                Nodes[0],
                $"the end: {Frames} messages, {Payloads} payloads, {Grafts} grafts, {Prunes} prunes, {Refused} refused, "
                    + $"{Oracle.Missed} missed, {Nodes.Sum(static n => n.Core.Late)} late"
            );
    }

    /// <summary>Starts all members and waits until they are connected.</summary>
    public void Form()
    {
        foreach (var node in Nodes)
            Schedule.After(_prng.Below(Second), () => node.Begin());
        RunFor(3 * Second);
    }

    public void RunFor(long micros) => Schedule.RunFor(micros);

    /// <summary>Lets the members publish in turn, the given number of times each.</summary>
    public void PublishAll(int times)
    {
        for (int i = 0; i < times; i++)
            foreach (var node in Nodes)
            {
                node.Publish();
                RunFor(Second / 20);
            }
    }

    public void CutPair(int one, int other)
    {
        LinkOf(Nodes[one], Nodes[other].Id).Cut();
        LinkOf(Nodes[other], Nodes[one].Id).Cut();
    }

    private void Load(TreeNode node) => Schedule.After(_prng.Below(2 * Plan.PauseMicros), () =>
        {
            if (_isQuiet)
                return;
            long count = _prng.Chance(0.2) ? _prng.Between(2, 30) : 1;
            while (count-- > 0)
                node.Publish();
            Load(node);
        });

    /// <summary>Checks that without faults each payload is sent to each member once. The first rounds build the tree.</summary>
    private void CheckTraffic()
    {
        PublishAll(3);
        RunFor(Second);
        long before = Payloads;
        const int Times = 3;
        PublishAll(Times);
        RunFor(Second);
        long sent = Payloads - before,
            needed = (long)Times * Nodes.Count * (Nodes.Count - 1);
        if (sent > needed)
            throw new BreachException("OnceToEach", $"{sent} payloads were sent, but only {needed} were needed");
    }

    /// <summary>Checks that idle members send nothing and have no timers.</summary>
    private void CheckRest()
    {
        RunFor(Math.Max(ArrivesWithinMicros, Plan.Options.KeepMicros * 3 / 2));
        long frames = Frames;
        foreach (var node in Nodes)
            if (node.Core.NextWake != Instant.Never)
                throw new BreachException("IdleIsQuiet", $"{node.Id} is idle but still has a timer");
        RunFor(60 * Second);
        if (Frames != frames)
            throw new BreachException("IdleIsQuiet", $"{Frames - frames} messages were sent although nothing was published");
    }
}
