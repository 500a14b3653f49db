namespace Quorate.Kernel;

/// <summary>The kinds of request that a host can submit to a protocol core.</summary>
internal enum ProposalKind : byte
{
    /// <summary>A command to order. It is never refused within <see cref="ReplicaStatus.MayPropose"/>. Apply answers it.</summary>
    Command = 1,

    /// <summary>Requests a linearizable read position (Raft §8). Any replica answers with <see cref="AnswerKind.ReadAt"/>.</summary>
    Read = 2,

    /// <summary>A new configuration, in <see cref="Proposal.Configuration"/>, one voter changed at most.</summary>
    Configuration = 3,

    /// <summary>Hand leadership to <see cref="Proposal.Target"/>, or to the best follower when none is named.</summary>
    Transfer = 4,

    /// <summary>A register change in <see cref="Proposal.Payload"/>. Any replica answers with <see cref="AnswerKind.Value"/>.</summary>
    Change = 5,
}

/// <summary>
/// A request from the host to a core. Answers refer to <see cref="Id"/>, which is unique within a run. <see cref="Counts"/> means that the
/// command takes a zxid at apply (sessions.md §3.3), which matters to a core that numbers entries by zxid (zab.md §9 H1).
/// </summary>
internal readonly record struct Proposal(
    long Id,
    ProposalKind Kind,
    Payload Payload = default,
    ClusterConfiguration? Configuration = null,
    ReplicaId Target = default,
    bool Counts = false
);

/// <summary>Specifies the outcome of a request to a replica.</summary>
public enum AnswerKind : byte
{
    /// <summary>The read can be served once the returned log position has been applied.</summary>
    ReadAt = 1,

    /// <summary>The request was temporarily refused and had no effect. It can be retried.</summary>
    Busy = 2,

    /// <summary>The replica is not the leader, and the request had no effect. Send it to the leader.</summary>
    Redirect = 3,

    /// <summary>The outcome is unknown: the request may or may not take effect.</summary>
    Unknown = 4,

    /// <summary>The request was permanently refused. The answer contains the reason.</summary>
    Refused = 5,

    /// <summary>The leadership transfer or configuration change completed.</summary>
    Done = 6,

    /// <summary>The register change completed, and the answer contains its result.</summary>
    Value = 7,
}
