using Quorate.Protocols.AtomicCommit;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Invariants;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Atomic;

/// <summary>
/// Simulates atomic commit with real cores, a database for each, and clients that do work and request its commit. Safety is checked after
/// every step. After healing, every transaction must finish everywhere, one that all participants accept must commit, and traffic must
/// stop.
/// </summary>
internal sealed class CommitWorld : IThreePhaseWitness
{
    private readonly SimOptions _options;
    private readonly List<CommitNode> _nodes = [];
    private readonly SortedDictionary<long, TransactionId> _proposals = [];
    private readonly SortedDictionary<TransactionId, bool> _answers = [];
    private readonly CommitNetwork _network;
    private Prng _prng,
        _random;
    private ulong _transactions;
    private long _asked;

    public CommitWorld(ulong seed, SimOptions options)
    {
        _options = options;
        Protocol = CommitProtocol.Of(options.Protocol);
        Trace = new Trace(options.Line) { Timeline = options.Timeline };
        _prng = new Prng(seed);
        _random = new Prng(seed ^ 0x2BC);
        Plan = new CommitPlan(ref _prng, Protocol.FailStop);
        Global = Protocol.Name == "2pc" ? new TwoPhaseGlobalInvariants() : new ThreePhaseGlobalInvariants(Protocol.FailStop ? this : null);
        _network = new CommitNetwork(Schedule, Plan, Faults, _prng.Next());
        Formed = new ClusterConfiguration(
            Enumerable.Range(1, Plan.Members).Select(i => new ConfiguredMember(new ReplicaId((byte)i), (ulong)i, true, "n" + i))
        );
    }

    public CommitProtocol Protocol { get; }
    public CommitPlan Plan { get; }
    public Schedule Schedule { get; } = new();
    public Trace Trace { get; }
    public FaultTally Faults { get; } = new();
    public AtomicCommitInvariants Global { get; }
    public ClusterConfiguration Formed { get; }

    /// <summary>The number of transactions whose client learned the outcome.</summary>
    public long Operations => _answers.Count;

    public void Run()
    {
        for (int i = 1; i <= Plan.Members; i++)
        {
            var clock = new SimClock(_prng.Below(1L << 40), (int)_prng.Between(-300, 300), 1_700_000_000_000);
            _nodes.Add(new CommitNode(this, i, clock, _prng.Next()));
        }
        foreach (var node in _nodes)
            node.Start();
        NextTransaction();
        Scan();
        Every(Plan.Kill, () => KillOne(AnyNode()));
        Every(Plan.PowerCutOfAll, KillAll);
        Every(Plan.Partition, Cut);
        Every(Plan.Pause, PauseOne);
        Schedule.RunUntil(_options.FaultMicros);
        Heal();
        EndAll("after healing");
        Schedule.RunUntil(Schedule.NowMicros + 1_000_000); // paused nodes resume, and late messages arrive
        EndAll("after late messages");
        MustCommit();
        AwaitQuiescence();
    }

    public void Transmit(CommitNode from, ReplicaId to, byte[] bytes, ProtocolMessage message)
    {
        Trace.Add(Schedule.NowMicros, 1, from.Number * 16 + to.Value, Crc32C.Of(bytes));
        var target = _nodes[to.Value - 1];
        long drawn = Trace.Timeline?.Sent("n" + from.Number, "n" + to.Value, Schedule.NowMicros, CommitProtocol.Describe(message)) ?? 0;
        _network.Send(from.Number, to.Value, bytes, (sender, copy) =>
        {
            Trace.Timeline?.Arrived(drawn, Schedule.NowMicros);
            target.Arrive(sender, copy);
        });
    }

    public void Answer(CommitNode by, long proposal, AnswerKind answer, string? reason)
    {
        var id = _proposals[proposal];
        by.Log($"{id}: its client hears {answer}{(reason is null ? "" : ", " + reason)}");
        if (answer is not (AnswerKind.Done or AnswerKind.Refused))
            return;
        Global.Answered(id, answer == AnswerKind.Done);
        _answers[id] = answer == AnswerKind.Done;
    }

    ReplicaId IThreePhaseWitness.Uncertain(TransactionId id)
    {
        foreach (var node in _nodes)
            if (
                node.Core is ThreePhaseCore core
                && core.State.Sites.TryGetValue(id, out var t)
                && t is { State: SiteState.Waiting, Restarted: false }
            )
                return node.Self;
        return ReplicaId.None;
    }

    // ---- Load

    private void NextTransaction() => Schedule.After(1 + _random.Below(2 * Plan.ThinkMicros), () =>
        {
            if (_network.Healed)
                return;
            var coordinator = AnyNode();
            var others = _nodes.Where(n => n != coordinator && n.Core is not null && _random.Chance(0.7)).ToArray();
            bool takesPart = Protocol.Name != "2pc" || others.Length == 0 || _random.Chance(0.6);
            if (coordinator.Core is not null)
                Ask(coordinator, takesPart ? [.. others, coordinator] : others, willing: false);
            NextTransaction();
        });

    private TransactionId Ask(CommitNode coordinator, CommitNode[] participants, bool willing)
    {
        var id = new TransactionId(coordinator.Self, (ulong)coordinator.Incarnation, ++_transactions);
        foreach (var p in participants)
        {
            var vote = ResourceReply.Yes;
            if (!willing && _random.Chance(Plan.Refuses))
                vote = ResourceReply.No;
            else if (!willing && _random.Chance(Plan.ReadOnly))
                vote = ResourceReply.ReadOnly;
            p.Resource.Work(id, vote);
        }
        var request = new CommitRequest(id, [.. participants.Select(p => p.Self)]);
        long proposal = ++_asked;
        _proposals.Add(proposal, id);
        Global.OnRequested(request);
        coordinator.Log($"{id} is to commit at {string.Join(", ", request.Participants)}");
        coordinator.Propose(coordinator.Incarnation, proposal, request);
        return id;
    }

    /// <summary>Periodically aborts abandoned work and reports prepared transactions to the cores.</summary>
    private void Scan() => Schedule.After(500_000, () =>
        {
            foreach (var node in _nodes)
            {
                node.Resource.Scan();
                if (node.Core is not null && node.Resource.Held > 0)
                    node.Resource.Ask(null);
            }
            Scan();
        });

    // ---- Faults

    private CommitNode AnyNode() => _nodes[(int)_random.Below(_nodes.Count)];

    private void Every(long micros, Action fault)
    {
        if (micros == 0)
            return;
        Schedule.After(1 + _random.Below(2 * micros), () =>
        {
            if (_network.Healed)
                return;
            fault();
            Every(micros, fault);
        });
    }

    private void KillOne(CommitNode node)
    {
        if (node.Core is null)
            return;
        Faults.Struck(FaultKind.Kill, 0);
        node.Crash();
        Schedule.After(1_000 + _random.Below(Plan.DownMicros), () =>
        {
            if (node.Core is null)
                node.Start();
        });
    }

    private void KillAll()
    {
        Faults.Struck(FaultKind.PowerCutOfAll, 0);
        foreach (var node in _nodes)
            KillOne(node);
    }

    private void Cut()
    {
        int side = (int)_random.Between(1, 1 << Plan.Members) << 1;
        Faults.Struck(FaultKind.Partition, 0);
        string some = string.Join(", ", _nodes.Where(n => (side >> n.Number & 1) != 0).Select(n => n.Self));
        Trace.Line(Schedule.NowMicros, "net", $"cut: {some} do not hear the others");
        _network.Cut(side);
        Schedule.After(1_000 + _random.Below(Plan.DownMicros), () => _network.Cut(0));
    }

    private void PauseOne()
    {
        if (AnyNode() is not { Core: not null } node)
            return;
        Faults.Struck(FaultKind.Pause, 0);
        node.Pause(1_000 + _random.Below(Plan.DownMicros));
    }

    // ---- Final checks

    private void Heal()
    {
        Trace.Line(Schedule.NowMicros, "net", "healed");
        _network.Heal();
        foreach (var node in _nodes)
            if (node.Core is null)
                node.Start();
    }

    /// <summary>AC5, TX7: every member decides, and nothing stays prepared, locked or open.</summary>
    private void EndAll(string when)
    {
        long deadline = Schedule.NowMicros + _options.HealMicros;
        while (!_nodes.TrueForAll(n => n.IsStill))
        {
            if (Schedule.NowMicros >= deadline)
            {
                string busy = string.Join(", ", _nodes.Where(n => !n.IsStill).Select(n => $"{n.Self} with {n.Resource.Held} held"));
                throw new BreachException("Progress", $"transactions are still open {_options.HealMicros} us {when}: {busy}");
            }
            Schedule.RunUntil(Math.Min(deadline, Schedule.NowMicros + 10_000));
        }
    }

    /// <summary>AC4: without faults, a transaction that all participants accept must commit.</summary>
    private void MustCommit()
    {
        foreach (var coordinator in _nodes)
        {
            var id = Ask(coordinator, [.. _nodes], willing: true);
            EndAll("after its client asked");
            if (_answers.GetValueOrDefault(id))
                continue;
            throw new BreachException("NonTriviality", $"{id} was not reported as committed, although all voted yes and no fault occurred");
        }
    }

    private void AwaitQuiescence()
    {
        long sent = _network.Sent;
        Schedule.RunUntil(Schedule.NowMicros + 1_000_000);
        if (_network.Sent != sent)
            throw new BreachException("IdleIsQuiet", $"{_network.Sent - sent} messages were sent in an idle second");
    }
}
