namespace Quorate.Kernel;

/// <summary>The role of a replica. In a leaderless protocol every replica is a Peer and may propose.</summary>
internal enum Role : byte
{
    Follower,
    PreCandidate,
    Candidate,
    Leader,
    Learner,
    Peer,
}

/// <summary>The current status of a protocol core (DESIGN §3). The host acts on this, never on log events.</summary>
/// <param name="Role">The replica's role.</param>
/// <param name="Term">The current term, ballot, epoch or view.</param>
/// <param name="Leader">The known leader, or none. In a leaderless protocol, the member that runs the cluster's background tasks.</param>
/// <param name="MayPropose">The command bytes that the core accepts now, or 0 if it may not propose.</param>
/// <param name="MayServeUntilMicros">
/// The monotonic time until which the member may serve clients: ServeWithoutLeader after it sent the message that a quorum-confirmed leader
/// echoed (sessions.md §6.2).
/// </param>
/// <param name="Commit">The highest index known to be committed.</param>
/// <param name="ProvenCommit">The highest commit index reported by a quorum-confirmed leader.</param>
/// <param name="ConfigurationIndex">The index of the latest configuration. Preparing waits until it is applied (sessions.md §2.4).</param>
/// <param name="Marked">The number of unrepaired damaged entries (storage.md §2.4).</param>
/// <param name="MarkedHighest">The highest index among them, or 0.</param>
/// <param name="WantsSnapshot">
/// Whether a follower needs a newer snapshot, so that the leader must create one even if none is due (storage.md §4.5).
/// </param>
/// <param name="OrdersRequests">
/// Whether raw requests are ordered and each replica prepares them at apply, as in leaderless and Byzantine protocols (sessions.md §8).
/// Otherwise the leader prepares them and the results are ordered.
/// </param>
/// <param name="MayBeHeldBack">
/// The microseconds for which a Byzantine leader can withhold one request before it is replaced, or 0 in other protocols.
/// </param>
internal readonly record struct ReplicaStatus(
    Role Role,
    ulong Term,
    ReplicaId Leader,
    int MayPropose,
    long MayServeUntilMicros,
    long Commit,
    long ProvenCommit,
    long ConfigurationIndex,
    int Marked = 0,
    long MarkedHighest = 0,
    bool WantsSnapshot = false,
    bool OrdersRequests = false,
    long MayBeHeldBack = 0
);
