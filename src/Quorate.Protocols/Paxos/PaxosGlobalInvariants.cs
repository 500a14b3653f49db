using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Paxos;

/// <summary>Gives the invariant checker access to the durable state of simulated replicas.</summary>
internal interface IPaxosWitness
{
    /// <summary>The acceptor's record that a crash now would leave.</summary>
    Acceptor DurableAcceptor(ReplicaId id);
}

/// <summary>
/// Checks the global invariants of paxos.md §10 for one decision. The simulator reports every sent message and durable vote.
/// </summary>
internal sealed class PaxosGlobalInvariants(IPaxosWitness witness, int voters)
{
    private readonly SortedDictionary<Ballot, Payload> _proposed = [];
    private readonly SortedDictionary<Ballot, PromiseTally> _promises = [];
    private readonly SortedDictionary<Ballot, VoteTally> _votes = [];
    private readonly SortedDictionary<ReplicaId, Ballot> _promised = [];
    private Ballot _chosenIn;

    /// <summary>A value was chosen: a quorum's votes of one ballot were durable, whether anybody knows it or not.</summary>
    public Payload? Chosen { get; private set; }

    /// <summary>A message leaves its replica.</summary>
    public void OnSend(ReplicaId from, ProtocolMessage message)
    {
        switch (message)
        {
            case Promised m: OnPromiseSent(from, m); break;
            case Accept m: OnAcceptSent(from, m); break;
            case Accepted m: OnVoteSent(from, m.Ballot); break;
            case Chosen m: Invariant.That(Chosen is { } c && c.Checksum == m.Value.Checksum, "ChosenUnique", $"{from} tells of a value that was not chosen"); break;
        }
    }

    private void OnPromiseSent(ReplicaId from, Promised m)
    {
        Invariant.That(witness.DurableAcceptor(from).Promised >= m.Ballot, "PromiseDurable", $"{from} promises {m.Ballot}, durable is {witness.DurableAcceptor(from).Promised}"); // bug 1
        if (!_promised.TryGetValue(from, out var highest) || highest < m.Ballot) _promised[from] = m.Ballot;
        if (!_promises.TryGetValue(m.Ballot, out var tally)) _promises.Add(m.Ballot, tally = new PromiseTally());
        tally.Add(from, m.Accepted, m.Value);
    }

    private void OnAcceptSent(ReplicaId from, Accept m)
    {
        Invariant.That(m.Ballot.Owner == from, "BallotUnique", $"{from} proposes in {m.Ballot}");
        if (_proposed.TryGetValue(m.Ballot, out var value)) Invariant.That(value.Checksum == m.Value.Checksum, "BallotUnique", $"two values in ballot {m.Ballot}"); // bug 2
        else _proposed.Add(m.Ballot, m.Value);
        var tally = _promises.GetValueOrDefault(m.Ballot);
        Invariant.That(tally is not null && tally.Count >= Majorities.Of(voters) - 1, "P2c", $"{from} proposes in {m.Ballot} after {tally?.Count ?? 0} promises of others"); // its own promise left nowhere
        if (Chosen is { } chosen && m.Ballot > _chosenIn) Invariant.That(chosen.Checksum == m.Value.Checksum, "ChosenStable", $"{from} proposes another value in {m.Ballot} than was chosen in {_chosenIn}"); // P2b
    }

    private void OnVoteSent(ReplicaId from, Ballot ballot) =>
        Invariant.That(witness.DurableAcceptor(from).Accepted >= ballot, "VoteDurable", $"{from} votes in {ballot}, durable is {witness.DurableAcceptor(from).Accepted}"); // bug 21

    /// <summary>An acceptor's record became durable: its vote is a fact from here on, whether anybody hears of it or not.</summary>
    public void Recorded(ReplicaId from, in Acceptor record)
    {
        var ballot = record.Accepted;
        if (ballot.IsNone) return;
        if (_proposed.TryGetValue(ballot, out var value)) Invariant.That(value.Checksum == record.Value.Checksum, "BallotUnique", $"two values in ballot {ballot}");
        else _proposed.Add(ballot, value = record.Value);
        if (!_votes.TryGetValue(ballot, out var votes)) _votes.Add(ballot, votes = new VoteTally());
        if (votes.Contains(from)) return;
        if (_promised.TryGetValue(from, out var promised)) Invariant.That(ballot >= promised, "NoVoteBelowPromise", $"{from} promised {promised} and votes in {ballot}"); // P1a
        votes.Add(from);
        if (votes.Count < Majorities.Of(voters)) return;
        Invariant.That(Chosen is not { } chosen || chosen.Checksum == value.Checksum, "ChosenUnique", $"one value in {_chosenIn}, another in {ballot}"); // P2
        if (Chosen is not null && ballot > _chosenIn) return;
        Chosen = value;
        _chosenIn = ballot;
    }
}
