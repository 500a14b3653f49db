using Quorate.Protocols.Paxos;
using Quorate.Protocols.Quorums;

namespace Quorate.Simulation.Invariants;

/// <summary>Gives the invariant checker access to the durable state of simulated replicas.</summary>
internal interface IPaxosWitness
{
    /// <summary>Returns the acceptor's record that would survive a crash.</summary>
    Acceptor DurableAcceptor(ReplicaId id);
}

/// <summary>Checks the global invariants of paxos.md §10 for one decision, from every sent message and durable vote.</summary>
internal sealed class PaxosGlobalInvariants(IPaxosWitness witness, int voters)
{
    private readonly SortedDictionary<Ballot, Payload> _proposed = [];
    private readonly SortedDictionary<Ballot, PromiseTally> _promises = [];
    private readonly SortedDictionary<Ballot, VoteTally> _votes = [];
    private readonly SortedDictionary<ReplicaId, Ballot> _promised = [];
    private Ballot _chosenIn;

    /// <summary>Gets the value that a quorum durably accepted in one ballot, even if no replica knows it yet, or null.</summary>
    public Payload? Chosen { get; private set; }

    /// <summary>Checks a message when a replica sends it.</summary>
    public void OnSend(ReplicaId from, ProtocolMessage message)
    {
        switch (message)
        {
            case Promised m:
                OnPromiseSent(from, m);
                break;
            case Accept m:
                OnAcceptSent(from, m);
                break;
            case Accepted m:
                OnVoteSent(from, m.Ballot);
                break;
            case Chosen m:
                Invariant.That(
                    Chosen is { } c && c.Checksum == m.Value.Checksum,
                    "ChosenUnique",
                    $"{from} tells of a value that was not chosen"
                );
                break;
        }
    }

    private void OnPromiseSent(ReplicaId from, Promised m)
    {
        Invariant.That(
            witness.DurableAcceptor(from).Promised >= m.Ballot,
            "PromiseDurable",
            $"{from} promises {m.Ballot}, durable is {witness.DurableAcceptor(from).Promised}"
        ); // bug 1
        if (!_promised.TryGetValue(from, out var highest) || highest < m.Ballot)
            _promised[from] = m.Ballot;
        if (!_promises.TryGetValue(m.Ballot, out var tally))
            _promises.Add(m.Ballot, tally = new PromiseTally());
        tally.Add(from, m.Accepted, m.Value);
    }

    private void OnAcceptSent(ReplicaId from, Accept m)
    {
        Invariant.That(m.Ballot.Owner == from, "BallotUnique", $"{from} proposes in {m.Ballot}");
        if (_proposed.TryGetValue(m.Ballot, out var value))
            Invariant.That(value.Checksum == m.Value.Checksum, "BallotUnique", $"two values in ballot {m.Ballot}"); // bug 2
        else
            _proposed.Add(m.Ballot, m.Value);
        var tally = _promises.GetValueOrDefault(m.Ballot);
        Invariant.That(
            tally is not null && tally.Count >= Majorities.Of(voters) - 1,
            "P2c",
            $"{from} proposes in {m.Ballot} after {tally?.Count ?? 0} promises of others"
        ); // its own promise is never sent
        if (Chosen is { } chosen && m.Ballot > _chosenIn)
            Invariant.That(
                chosen.Checksum == m.Value.Checksum,
                "ChosenStable",
                $"{from} proposes another value in {m.Ballot} than was chosen in {_chosenIn}"
            ); // P2b
    }

    private void OnVoteSent(ReplicaId from, Ballot ballot) =>
        Invariant.That(
            witness.DurableAcceptor(from).Accepted >= ballot,
            "VoteDurable",
            $"{from} votes in {ballot}, durable is {witness.DurableAcceptor(from).Accepted}"
        ); // bug 21

    /// <summary>Records an acceptor's durable vote, which counts from now on even if no other replica learns of it.</summary>
    public void Recorded(ReplicaId from, in Acceptor record)
    {
        var ballot = record.Accepted;
        if (ballot.IsNone)
            return;
        if (_proposed.TryGetValue(ballot, out var value))
            Invariant.That(value.Checksum == record.Value.Checksum, "BallotUnique", $"two values in ballot {ballot}");
        else
            _proposed.Add(ballot, value = record.Value);
        if (!_votes.TryGetValue(ballot, out var votes))
            _votes.Add(ballot, votes = new VoteTally());
        if (votes.Contains(from))
            return;
        if (_promised.TryGetValue(from, out var promised))
            Invariant.That(ballot >= promised, "NoVoteBelowPromise", $"{from} promised {promised} and votes in {ballot}"); // P1a
        votes.Add(from);
        if (votes.Count < Majorities.Of(voters))
            return;
        Invariant.That(
            Chosen is not { } chosen || chosen.Checksum == value.Checksum,
            "ChosenUnique",
            $"one value in {_chosenIn}, another in {ballot}"
        ); // P2
        if (Chosen is not null && ballot > _chosenIn)
            return;
        Chosen = value;
        _chosenIn = ballot;
    }
}
