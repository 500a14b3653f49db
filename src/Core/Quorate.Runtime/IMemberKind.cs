using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Replica;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime;

/// <summary>
/// The part of a member that depends on its root partition: sessions and a frontend (<see cref="Sessions.SessionMember"/>), registers
/// (<see cref="Registers.RegisterMember"/>) or a ring (<see cref="Rings.RingMember"/>). <see cref="Member"/> holds everything that they
/// share, and calls this interface during each turn.
/// </summary>
internal interface IMemberKind
{
    /// <summary>Gets the root's replica, or <see langword="null"/> before bootstrap.</summary>
    ReplicaHost? Host { get; }

    /// <summary>Gets the state that the root's core replicates.</summary>
    IReplicaState State { get; }

    bool Serving { get; }

    /// <summary>Gets a value indicating whether everything beside the root has caught up since the start.</summary>
    bool HasCaughtUp => true;

    /// <summary>Gets the current configuration, which is empty if it is unknown.</summary>
    ClusterConfiguration Configuration { get; }

    /// <summary>Gets the newest known configuration, even if it is not applied yet. It requires a replica.</summary>
    ClusterConfiguration Newest { get; }

    /// <summary>Gets the fixed cluster id of members that need no bootstrap, or 0 if bootstrap is required.</summary>
    ulong UnformedCluster => 0;

    /// <summary>Gets the <see cref="MemberFeatures"/> that the member announces from its start.</summary>
    ulong Features => 0;

    /// <summary>Returns why a member cannot start with these options, or <see langword="null"/> if it can.</summary>
    string? Validate(MemberOptions options) => null;

    /// <summary>Returns the newest configuration in the data directory of a formed member.</summary>
    ClusterConfiguration? Recorded(MemberStore store, BootstrapRecord? stored) => stored?.Configuration;

    /// <summary>
    /// Initializes the kind after the store and mesh are open and before any peer is dialed. Throws <see cref="StorageRefusal"/> if the
    /// data directory belongs to another kind of member.
    /// </summary>
    /// <param name="stored">The directory's bootstrap record, or <see langword="null"/> before bootstrap.</param>
    /// <param name="ownAddress">The address at which peers dial this member.</param>
    void Open(Instant now, Member member, BootstrapRecord? stored, string ownAddress);

    /// <summary>Starts the replica once the members are known.</summary>
    /// <param name="seed">The seed for the core's random choices.</param>
    /// <param name="formed">The configuration at index 0.</param>
    void Begin(Instant now, ReplicaHost host, ulong seed, ClusterConfiguration formed);

    /// <summary>Gets a configuration that a peer has reported as committed, if it is newer than any in this member's log.</summary>
    ClusterConfiguration? Reported => null;

    /// <summary>Gets a value indicating whether the directory holds a conflicting history, so that it must be kept.</summary>
    bool HasConflict => false;

    /// <summary>Describes why the cluster cannot continue without a peer's directory, or returns an empty string if it can.</summary>
    string DescribeNeedOf(ReplicaId peer) => "";

    /// <summary>Opens the client ports, and announces their addresses to peers.</summary>
    void Listen() { }

    /// <summary>Performs the last step of startup.</summary>
    void Start(Instant now) { }

    /// <summary>Runs before any input is read in a turn, even before bootstrap.</summary>
    void BeginReading(Instant now) { }

    /// <summary>Runs after all input of the turn has been read.</summary>
    void BeginTurn(Instant now) { }

    /// <summary>Polls the replica and everything that depends on it.</summary>
    void Poll(Instant now);

    /// <summary>Handles client timeouts, even before bootstrap.</summary>
    void PollClients(Instant now) { }

    /// <summary>Gets the next deadline of the replica and its dependents, in monotonic microseconds.</summary>
    long NextWake => Host?.NextWake ?? Instant.Never;

    void OnLinkUp(Instant now, ReplicaId peer, ulong directory, ulong run);

    void OnLinkDown(Instant now, ReplicaId peer);

    void OnFacts(ReplicaId peer, in PeerFact fact) { }

    /// <summary>Handles a frame that <see cref="Member"/> does not handle itself. Returns false if it is malformed.</summary>
    bool OnFrame(Instant now, in Sender from, FrameKind kind, ReadOnlySpan<byte> body);

    /// <summary>Finds the partition that receives a snapshot, or returns <see langword="null"/> if this member does not hold it.</summary>
    Partition? PartitionOf(int number) => null;

    /// <summary>Determines whether a peer may connect with this directory (<see cref="IMeshHandler.Admits"/>).</summary>
    bool Admits(ReplicaId peer, ulong directory) => true;

    /// <summary>Starts to transfer this member's leaderships.</summary>
    void Retire(Instant now) { }

    /// <summary>Gets a value indicating whether the member can stop without waiting for a transfer.</summary>
    bool Retired => true;

    /// <summary>Fails all pending requests because the member is stopping. It may be called repeatedly.</summary>
    void Stop();
}
