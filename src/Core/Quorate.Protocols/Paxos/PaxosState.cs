namespace Quorate.Protocols.Paxos;

/// <summary>What a proposer is doing.</summary>
internal enum ProposerPhase : byte
{
    Idle,

    /// <summary>The proposer is waiting for promises.</summary>
    Preparing,

    /// <summary>The proposer is waiting for votes.</summary>
    Accepting,

    /// <summary>The proposer is backing off after a failed ballot.</summary>
    Waiting,
}

/// <summary>The state of one replica, which acts as proposer, acceptor and learner.</summary>
internal sealed class PaxosState
{
    public ReplicaId Self;
    public ClusterConfiguration Configuration = ClusterConfiguration.None;
    public LogMap Log = new();
    public Ticket Durable;
    public Prng Rng;

    // ---- Acceptor, durable (the latest record in the local log)
    public Acceptor Acceptor;
    public Ticket RecordTicket;

    /// <summary>The local records that are not durable yet.</summary>
    public List<(Ticket Ticket, long Index)> Written = [];

    // ---- Proposer, volatile
    public ProposerPhase Phase;
    public Ballot Ballot;
    public long RoundSeen;
    public List<(long Id, Payload Value)> Pending = [];
    public PromiseTally Promises = new();
    public VoteTally Votes = new();
    public Payload Proposed = Payload.Empty;
    public Ticket OwnTicket; // the proposer's own promise or vote in this phase counts once this ticket is durable
    public long Deadline = Instant.Never;
    public long Backoff;

    // ---- Learner, volatile (the chosen value can be learned again)
    public bool IsChosen;
    public Payload Chosen = Payload.Empty;

    public PaxosState Copy()
    {
        var copy = (PaxosState)MemberwiseClone();
        copy.Log = Log.Copy();
        copy.Pending = [.. Pending];
        copy.Written = [.. Written];
        copy.Promises = Promises.Copy();
        copy.Votes = Votes.Copy();
        return copy;
    }
}
