using Quorate.Protocols.Pbft;
using Quorate.Protocols.Quorums;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Invariants;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Pbft;

/// <summary>
/// Simulates real PBFT cores on real storage with at most f Byzantine members, each either a filtered core (<see cref="ByzantineFilter"/>) or two
/// correct cores with one identity. Correct members crash, pause and are partitioned, and the network loses, delays, duplicates and
/// reorders messages. Invariants are checked after every step. After healing, the group must make progress although the Byzantine members
/// remain.
/// </summary>
internal sealed partial class PbftWorld : IPbftWitness
{
    private const int MaxSteps = 5_000_000;
    private readonly List<PbftNode> _nodes = []; // includes both twins
    private readonly SortedDictionary<ReplicaId, ByzantineFilter> _filters = [];
    private readonly SortedSet<ReplicaId> _byzantine = [];
    private Prng _random,
        _seeds;
    private bool _healed,
        _quiet;

    public PbftWorld(ulong seed, SimOptions options, PbftPlan? plan = null)
    {
        Plan = plan ?? PbftPlan.Of(seed, options);
        Trace = new Trace(options.Line) { Timeline = options.Timeline };
        _random = new Prng(seed);
        _seeds = new Prng(~seed);
        Oracle = new SignatureOracle(_random.Next());
        DigestOracle = new PbftGlobalInvariants(this, !Plan.Abstaining);
        Options = PbftLimits.For(Plan, ref _random);
        Found();
        for (int i = 0; i < Plan.Clients; i++)
            AddClient(i, lies: Plan.ByzantineClient && i == 0);
    }

    public PbftPlan Plan { get; }
    public PbftOptions Options { get; }
    public PbftCodec Codec { get; } = new();
    public PbftGlobalInvariants DigestOracle { get; }
    public SignatureOracle Oracle { get; }
    public Schedule Schedule { get; } = new();
    public Trace Trace { get; }
    public FaultTally Faults { get; } = new();

    /// <summary>The initial membership.</summary>
    public Membership Founders { get; private set; } = Membership.Initial(ClusterConfiguration.None);

    /// <summary>The number of ordered operations whose result a client accepted.</summary>
    public int Answers { get; private set; }

    public ulong NextSeed() => _seeds.Next();

    public void Run()
    {
        At(Plan.FaultMicros, Fault);
        At(1_000, ProposeSomething);
        if (_filters.Count > 0)
            At(5_000, RunByzantineFilters);
        RunUntil(Plan.ChaosMicros);
        Heal();
        RunHealed();
    }

    public void Log(PbftNode node, string what) => Trace.Line(Schedule.NowMicros, "n" + node.Number, what);

    // ---- Members

    private void Found()
    {
        var members = new List<ConfiguredMember>();
        for (int i = 1; i <= Plan.Members; i++)
        {
            var node = Add(new ReplicaId((byte)i), NextSeed());
            members.Add(new ConfiguredMember(node.Id, node.Directory, true, $"n{i}"));
        }
        Founders = Membership.Initial(new ClusterConfiguration(members));
        for (int n = 0; n < Plan.ByzantineMembers; n++)
        {
            var id = new ReplicaId((byte)(1 + (n == 0 ? 0 : _random.Below(Plan.Members)))); // usually the first primary
            if (n == 0 && _random.Chance(0.3))
                id = new ReplicaId((byte)_random.Between(1, Plan.Members + 1));
            if (!_byzantine.Add(id))
                continue;
            if (Plan.Twins)
                Add(id, _nodes[id.Value - 1].Drawn).Side = 1;
            else
                _filters.Add(id, new ByzantineFilter(Plan.Behaviors, _random.Next(), Options, Oracle));
        }
        foreach (var node in _nodes)
            At(_random.Below(20_000), () => Begin(node));
    }

    /// <summary>Adds a machine with an empty disk. Its storage generates the directory id and the key.</summary>
    private PbftNode Add(ReplicaId id, ulong seed)
    {
        var clock = new SimClock(_random.Below(1_000_000_000), (int)_random.Between(-300, 300), 1_000_000 + _random.Between(-100, 100));
        var disk = new SimDisk(NextSeed())
        {
            JournalMicros = (Plan.DiskMicros / 2, Plan.DiskMicros * 3 / 2),
            Struck = kind => Faults.Struck(kind, 0),
        };
        var node = new PbftNode(this, _nodes.Count + 1, id, clock, disk, seed);
        _nodes.Add(node);
        node.Open();
        Oracle.Register(node.Directory, id);
        return node;
    }

    public bool IsByzantine(PbftNode node) => _byzantine.Contains(node.Id);

    private IEnumerable<PbftNode> Honest => _nodes.Where(n => !IsByzantine(n) && !n.Gone);

    /// <summary>The active correct members of the newest configuration.</summary>
    private IEnumerable<PbftNode> Voters
    {
        get
        {
            // A member that was removed while cut off does not know that (seed 511). Real hosts would tell it, but are not simulated.
            var there = Honest.Where(n => n is { Alive: true, Core.State.InactiveReason: null }).ToArray();
            var latest = there.Select(n => n.Core.State.Electorates[^1]).MaxBy(e => e.Number);
            return there.Where(n => latest!.Configuration.IsVoter(n.Id, n.Directory));
        }
    }

    /// <summary>Returns the invariant checker, or null for a Byzantine member, to which no guarantee applies.</summary>
    public PbftGlobalInvariants? GhostOf(PbftNode node) => IsByzantine(node) ? null : DigestOracle;

    Promise IPbftWitness.DurablePromise(Signer signer) => NodeOf(signer).Durable.Promise;

    long IPbftWitness.DurableLast(Signer signer) => NodeOf(signer).Durable.Last;

    bool IPbftWitness.HasDurable(Signer signer, PbftFact fact) => NodeOf(signer).Durable.Has(fact);

    private PbftNode NodeOf(Signer signer) => _nodes.First(n => n.Self == signer);

    // ---- Time

    private void At(long micros, Action what) => Schedule.At(micros, what);

    private void After(long micros, Action what) => Schedule.At(Schedule.NowMicros + micros, what);

    private void RunUntil(long until)
    {
        while (Schedule.Step(until))
            if (Schedule.Steps > MaxSteps && !Plan.Busy)
                throw new BreachException("Progress", $"livelock: {MaxSteps} steps in {Schedule.NowMicros} us\n{Describe()}");
    }

    /// <summary>Checks that the healed group makes progress despite its Byzantine members.</summary>
    private void RunHealed()
    {
        RunUntil(Schedule.NowMicros + 1_500_000);
        long answered = Answers + FastReads;
        RunUntil(Schedule.NowMicros + 1_000_000);
        _quiet = true;
        RunUntil(Schedule.NowMicros + 1_500_000);
        foreach (var c in _clients)
            if (!c.IsByzantine && !c.Core.IsIdle)
                throw new BreachException(
                    "EventuallyAnswered",
                    $"client {c.Origin} got no answer to request {c.Core.Sequence}, sent at {c.AskedAt} us\n{Describe()}"
                );
        if (Answers + FastReads == answered && _clients.Exists(c => !c.IsByzantine))
            throw new BreachException("EventuallyAnswered", $"no request was answered after the faults ended\n{Describe()}");
        long max = Voters.Max(n => n.Applied);
        RunUntil(Schedule.NowMicros + 500_000);
        foreach (var node in Voters)
        {
            if (node.Applied < max || node.Core.State.StateLost)
                throw new BreachException(
                    "EveryCorrectReplicaCatchesUp",
                    $"n{node.Number} applied {node.Applied} of {max} slots\n{Describe()}"
                );
            if (node.Core.State.MayServeUntil <= node.Now.Micros && Plan.Members > 1)
                throw new BreachException("EveryCorrectReplicaServes", $"n{node.Number} is not serving\n{Describe()}");
        }
        CheckAnswersStand();
    }

    private string Describe() =>
        string.Join(
            "\n",
            _nodes
                .Where(n => n.Alive)
                .Select(n =>
                {
                    var s = n.Core.State;
                    return $"  n{n.Number} {n.Self}{(IsByzantine(n) ? " liar" : "")}{(n.Gone ? " gone" : "")} view {s.View}{(s.Active ? "" : " pending")}{(s.Complains ? " complains" : "")} stable {s.Low} decided {s.Log.Last} executed {s.Executed} applied {n.Applied} next {s.Next} waits {s.Queues.Count}/{s.Queues.Unassigned} timeout {s.Timeout} place {s.VoterIndex} {(s.StateLost ? "state lost " : "")}{(s.Transfer is null ? "" : $"transfer {s.Transfer.Slot} ")}log from {s.Log.First} snapshot {s.Snapshot.Index} offered {s.Offered?.State.SnapshotSlot} mark {s.Mark.Count} {s.InactiveReason}";
                })
        );

    public void Stepped(PbftNode node)
    {
        if (IsByzantine(node))
            return;
        var s = node.Core.State;
        if (s.MayServeUntil > node.Permission)
            CheckPermission(node, node.Ruler ?? s.Electorate);
        node.Ruler = s.Electorate; // one step may extend the permission and then switch electorates
    }

    /// <summary>
    /// H3: any quorum that could declare the node's clients silent must include a correct member that has heard from the node since the
    /// proven timestamp. A few microseconds are allowed for clock rounding.
    /// </summary>
    private void CheckPermission(PbftNode node, Electorate ruler)
    {
        node.Permission = node.Core.State.MayServeUntil;
        if (node.Permission == Instant.Never)
            return;
        long sentAt = node.Clock.WorldOf(node.Permission - Options.ServeWithoutLeaderMicros) - 5;
        int heard = 0,
            liars = 0;
        foreach (var voter in ruler.Voters)
        {
            if (_byzantine.Contains(voter.Id))
                liars++;
            // A member that lost its disk can no longer report others as silent (seed 320795).
            else if (
                voter == node.Self
                || _nodes.Find(n => n.Self == voter) is not { } other
                || other.Heard.GetValueOrDefault(node.Id, long.MinValue) >= sentAt
            )
                heard++;
        }
        if (heard + liars < Byzantine.Quorum(ruler.Voters.Length))
            throw new BreachException(
                "ServeProven",
                $"n{node.Number} is serving, but only {heard} correct members received its status of {sentAt} us\n{Describe()}"
            );
    }
}
