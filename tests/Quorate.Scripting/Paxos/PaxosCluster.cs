using Quorate.Protocols.Paxos;
using Quorate.Simulation.Invariants;

namespace Quorate.Scripting;

/// <summary>Runs single-decree Paxos on a <see cref="ManualCluster"/> and checks its global invariants.</summary>
internal sealed class PaxosCluster : IPaxosWitness
{
    private readonly Acceptor[] _durable;
    private readonly PaxosGlobalInvariants _invariants;
    private long _proposals;

    public PaxosCluster(int members, ulong seed = 1, PaxosOptions? options = null)
    {
        _durable = new Acceptor[members + 1];
        _invariants = new PaxosGlobalInvariants(this, members);
        Cores = new ManualCluster(members, () => new PaxosCore(options ?? new PaxosOptions()), new PaxosCodec(), seed)
        {
            OnSend = (from, _, message) => _invariants.OnSend(new ReplicaId(from), message),
            Recorded = Recorded,
        };
        Cores.StartAll();
        Cores.Settle();
    }

    public ManualCluster Cores { get; }

    public long Proposals => _proposals;

    public PaxosState State(int node) => ((PaxosCore)Cores.Core(node)).State;

    public Acceptor DurableAcceptor(ReplicaId id) => _durable[id.Value];

    public void Propose(int node, string value) =>
        Cores.Propose(node, new Proposal(++_proposals, ProposalKind.Command, Payload.Of(System.Text.Encoding.UTF8.GetBytes(value))));

    public string? ChosenAt(int node) => State(node).IsChosen ? System.Text.Encoding.UTF8.GetString(State(node).Chosen.Span) : null;

    /// <summary>Returns the oldest message of this type that is in flight between two nodes.</summary>
    public PendingMessage Find<T>(int from, int to)
        where T : ProtocolMessage => Cores.InFlight.First(f => f.From == from && f.To == to && f.Message is T);

    public void Arrive<T>(int from, int to)
        where T : ProtocolMessage => Cores.Arrive(Find<T>(from, to));

    public void MustDecide()
    {
        for (int i = 1; i <= Cores.Count; i++)
            if (!Cores.IsUp(i))
                Cores.Start(i);
        for (int rounds = 0; rounds < 400; rounds++)
        {
            Cores.Settle();
            for (int i = 1; i <= Cores.Count; i++)
                if (State(i).IsChosen == false && State(i).Phase == ProposerPhase.Idle)
                    Propose(i, "last " + i);
            if (Enumerable.Range(1, Cores.Count).All(i => State(i).IsChosen))
                break;
            Cores.NowMicros += 20_000;
            for (int i = 1; i <= Cores.Count; i++)
                Cores.Wake(i);
        }
        for (int i = 1; i <= Cores.Count; i++)
        {
            Invariant.That(State(i).IsChosen, "Progress", $"n{i} knows of no decision");
            Invariant.That(ChosenAt(i) == ChosenAt(1), "ChosenUnique", $"n{i} and n1 learned different values");
        }
    }

    private void Recorded(byte node, Payload record)
    {
        var r = new ByteReader(record.Span);
        _durable[node] = Acceptor.Read(ref r);
        Invariant.That(r.Ok && r.AtEnd, "CodecWhole", $"n{node} wrote a record that cannot be decoded");
        _invariants.Recorded(new ReplicaId(node), _durable[node]);
    }
}
