namespace Quorate.Protocols.Paxos;

/// <summary>The base class of single-decree Paxos messages (PMS §2.2, §2.3). The <see cref="Sender"/> is passed separately.</summary>
internal abstract class PaxosMessage(Ballot ballot) : ProtocolMessage
{
    public Ballot Ballot { get; } = ballot;
}

/// <summary>Phase 1a. It is sent after the proposer's own promise is durable, so that no ballot is reused after a restart.</summary>
internal sealed class Prepare(Ballot ballot) : PaxosMessage(ballot);

/// <summary>Phase 1b: promises to reject lower ballots and reports the last vote. It is sent after the promise is durable.</summary>
internal sealed class Promised(Ballot ballot, Ballot accepted, Payload value) : PaxosMessage(ballot)
{
    public Ballot Accepted { get; } = accepted;
    public Payload Value { get; } = value;
}

/// <summary>Phase 2a: asks the acceptors to vote for a value.</summary>
internal sealed class Accept(Ballot ballot, Payload value) : PaxosMessage(ballot)
{
    public Payload Value { get; } = value;
}

/// <summary>Phase 2b. It is sent after the vote is durable.</summary>
internal sealed class Accepted(Ballot ballot) : PaxosMessage(ballot);

/// <summary>Reports that a higher ballot was promised. It is optional in PMS and saves the proposer a timeout.</summary>
internal sealed class Rejected(Ballot ballot, Ballot promised) : PaxosMessage(ballot)
{
    public Ballot Promised { get; } = promised;
}

/// <summary>Announces that a quorum accepted this value in this ballot.</summary>
internal sealed class Chosen(Ballot ballot, Payload value) : PaxosMessage(ballot)
{
    public Payload Value { get; } = value;
}

/// <summary>Requests the chosen value at startup. A replica that does not know it does not reply.</summary>
internal sealed class Learn() : PaxosMessage(Ballot.None);
