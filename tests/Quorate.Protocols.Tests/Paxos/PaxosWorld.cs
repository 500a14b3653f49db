using Quorate.Protocols.Paxos;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.Paxos;

/// <summary>Paxos on the bench with its ghost: random schedules of loss, doubling, reordering, crashes and half-done writes from one seed, then a healed end that must decide.</summary>
internal sealed class PaxosWorld : IPaxosWitness
{
    private readonly Acceptor[] _durable;
    private readonly PaxosGlobalInvariants _ghost;
    private long _proposals;

    public PaxosWorld(int members, ulong seed = 1, PaxosOptions? options = null)
    {
        _durable = new Acceptor[members + 1];
        _ghost = new PaxosGlobalInvariants(this, members);
        Bench = new CoreBench(members, () => new PaxosCore(options ?? new PaxosOptions()), new PaxosCodec(), seed)
        {
            Leaves = (from, _, message) => _ghost.OnSend(new ReplicaId(from), message),
            Recorded = Recorded,
        };
        Bench.StartAll();
        Bench.Settle();
    }

    public CoreBench Bench { get; }

    public PaxosState State(int node) => ((PaxosCore)Bench.Core(node)).State;

    public Acceptor DurableAcceptor(ReplicaId id) => _durable[id.Value];

    public void Propose(int node, string value) =>
        Bench.Propose(node, new Proposal(++_proposals, ProposalKind.Command, Payload.Of(System.Text.Encoding.UTF8.GetBytes(value))));

    public string? ChosenAt(int node) => State(node).IsChosen ? System.Text.Encoding.UTF8.GetString(State(node).Chosen.Span) : null;

    /// <summary>The message of this type between these two that lies there longest.</summary>
    public Flight Find<T>(int from, int to)
        where T : ProtocolMessage => Bench.Flying.First(f => f.From == from && f.To == to && f.Message is T);

    public void Arrive<T>(int from, int to)
        where T : ProtocolMessage => Bench.Arrive(Find<T>(from, to));

    /// <summary>One random world. Throws what breaks.</summary>
    public static void RunSeed(ulong seed)
    {
        var chance = new Prng(seed);
        int members = chance.Chance(0.7) ? 3 : 5;
        var world = new PaxosWorld(members, seed);
        double loss = chance.Chance(0.5) ? 0.15 : 0.02,
            twice = chance.Chance(0.5) ? 0.15 : 0,
            crash = chance.Chance(0.6) ? 0.04 : 0;
        for (int step = 0; step < 220; step++)
            world.RandomStep(ref chance, loss, twice, crash);
        world.MustDecide();
    }

    public void MustDecide()
    {
        for (int i = 1; i <= Bench.Count; i++)
            if (!Bench.IsUp(i))
                Bench.Start(i);
        for (int rounds = 0; rounds < 400; rounds++)
        {
            Bench.Settle();
            for (int i = 1; i <= Bench.Count; i++)
                if (State(i).IsChosen == false && State(i).Phase == ProposerPhase.Idle)
                    Propose(i, "last " + i);
            if (Enumerable.Range(1, Bench.Count).All(i => State(i).IsChosen))
                break;
            Bench.NowMicros += 20_000;
            for (int i = 1; i <= Bench.Count; i++)
                Bench.Wake(i);
        }
        for (int i = 1; i <= Bench.Count; i++)
        {
            Invariant.That(State(i).IsChosen, "Progress", $"n{i} knows of no decision");
            Invariant.That(ChosenAt(i) == ChosenAt(1), "ChosenUnique", $"n{i} and n1 learnt different values");
        }
    }

    private void RandomStep(ref Prng chance, double loss, double twice, double crash)
    {
        Bench.NowMicros += chance.Below(8_000);
        int node = 1 + (int)chance.Below(Bench.Count);
        if (chance.Chance(crash))
        {
            if (Bench.IsUp(node))
                Bench.Crash(node);
            else
                Bench.Start(node);
        }
        else if (chance.Chance(0.05) && Bench.IsUp(node))
            Propose(node, "v" + (_proposals + 1));
        else if (chance.Chance(0.3))
            Bench.Complete(node, all: false);
        else if (chance.Chance(0.15))
            Bench.Wake(node);
        else if (Bench.Flying.Count > 0)
        {
            // The newest or any other: an old one may come years late.
            var flight = Bench.Flying[chance.Chance(0.5) ? Bench.Flying.Count - 1 : (int)chance.Below(Bench.Flying.Count)];
            if (chance.Chance(loss))
                Bench.Drop(f => f == flight);
            else
                Bench.Arrive(flight, keep: chance.Chance(twice));
        }
    }

    private void Recorded(byte node, Payload record)
    {
        var r = new ByteReader(record.Span);
        _durable[node] = Acceptor.Read(ref r);
        Assert.True(r.Ok && r.AtEnd);
        _ghost.Recorded(new ReplicaId(node), _durable[node]);
    }
}
