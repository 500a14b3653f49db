namespace Quorate.Transport;

/// <summary>The identity that a member presents in its handshakes (DESIGN §3).</summary>
/// <param name="Self">The member's id.</param>
/// <param name="Directory">The random id of its data directory.</param>
/// <param name="Run">The number of starts on that directory.</param>
/// <param name="ClusterId">The id of its cluster, or 0 before bootstrap.</param>
/// <param name="FormatNumber">The newest format that it supports (storage.md §7).</param>
/// <param name="Address">Its advertised address, for peers whose configuration does not list it yet.</param>
/// <param name="Http">Its HTTP address, or an empty string if it has none.</param>
internal sealed record MeshIdentity(
    ReplicaId Self,
    ulong Directory,
    ulong Run,
    ulong ClusterId,
    ushort FormatNumber = 1,
    string Address = "",
    string Http = ""
);

/// <summary>Receives frames and link events from the mesh, on the event loop. Spans are valid only during the call.</summary>
internal interface IMeshHandler
{
    /// <summary>Called when the outgoing link is established, and after <see cref="OnLinkDown"/> if only the incoming one broke.</summary>
    /// <remarks>The directory and run are the peer's. The peer sees the link number as <see cref="Sender.Link"/>.</remarks>
    void OnLinkUp(ReplicaId peer, ulong directory, ulong run, long link);

    /// <summary>Called when either direction breaks. It is a hint, not proof that the peer has failed.</summary>
    void OnLinkDown(ReplicaId peer);

    /// <summary>Handles a complete, verified frame. Returning false reports it as malformed, and closes the link.</summary>
    bool OnFrame(Sender from, FrameKind kind, ReadOnlySpan<byte> body);

    /// <summary>Called at intervals while a large frame or a bulk transfer from a peer is arriving.</summary>
    void OnArriving(ReplicaId peer) { }

    /// <summary>Determines whether a peer understands <see cref="FrameKind.Piece"/>.</summary>
    bool AcceptsPieces(ReplicaId peer) => false;

    /// <summary>Called when a bulk transfer starts. Each sender has at most one at a time.</summary>
    void OnBulkBegin(Sender from, ReadOnlySpan<byte> header, long length);

    /// <summary>Called with the next bytes of the transfer.</summary>
    void OnBulkBytes(Sender from, ReadOnlySpan<byte> bytes);

    /// <summary>Called when a transfer ends. If it is incomplete, the received bytes must be discarded.</summary>
    void OnBulkEnd(Sender from, bool whole);

    /// <summary>Returns a sender's bulk bytes that are waiting for the disk. Above a limit, the sender is throttled.</summary>
    long BulkBacklog(ReplicaId from) => 0;

    /// <summary>
    /// Describes how many members are reachable and whether they form a quorum, for the log line about a peer. Returns an empty string if
    /// that is unknown, or null if the peer is not a member and should not be logged.
    /// </summary>
    string? DescribeQuorum(ReplicaId peer) => "";

    /// <summary>
    /// Determines whether a peer's directory id is the known one. This matters in groups with keys, where a replaced member still has its
    /// key.
    /// </summary>
    bool Admits(ReplicaId peer, ulong directory) => true;

    /// <summary>Completes the claim that accompanies a refusal.</summary>
    ClusterClaim Describe(ClusterClaim claim) => claim;

    /// <summary>Determines whether the process that is linked under an id is known to run on an older copy of its directory.</summary>
    bool IsOlderCopy(ReplicaId peer) => false;

    /// <summary>Gets whether the cluster assigns the member ids, so that a replacement at a member's address has another id.</summary>
    bool AssignsIds => false;

    /// <summary>Determines whether a member id has passed to another directory for good (joining.md §4.1).</summary>
    bool IsReplaced(ReplicaId peer, ulong directory) => false;

    /// <summary>Determines whether this member has accepted a later start of the directory that a process uses.</summary>
    bool IsOutdated(in HandshakeMessage process) => false;

    /// <summary>Determines whether the configuration lists both this member and a peer that has joined the cluster.</summary>
    bool CountsOn(ReplicaId peer) => false;

    /// <summary>Called whenever a dial is refused. The claim is not authenticated.</summary>
    void OnRefusedBy(ReplicaId dialed, ClusterClaim claim) { }

    /// <summary>Called whenever this member refuses a caller.</summary>
    void OnRefusing(in HandshakeMessage caller, RefusalReason reason) { }

    /// <summary>Called whenever a member of another cluster refuses a dial, or is refused. The claim is not authenticated.</summary>
    /// <param name="dialed">The listed member at whose address it answered, or none if it has dialed this member.</param>
    /// <param name="address">The address that was dialed, or that it advertises.</param>
    void OnOtherCluster(ReplicaId dialed, string address, ClusterClaim claim)
    {
        // Optional.
    }
}

/// <summary>The source of a bulk transfer, for data that is larger than a frame.</summary>
internal interface IBulkSource
{
    /// <summary>Gets the header that describes the transfer to the receiver, of at most 64 KiB.</summary>
    ReadOnlySpan<byte> Header { get; }

    long Length { get; }

    /// <summary>Gets whether clients are waiting for this transfer, which gives it priority.</summary>
    bool HasPriority => false;

    /// <summary>Called before the header and length are read. Returns false if there is nothing to send any more.</summary>
    bool TryBegin() => true;

    /// <summary>
    /// Reads up to the span's length. Returns 0 if the data is not available yet, and a later poll retries. A negative result aborts the
    /// transfer.
    /// </summary>
    int Read(long offset, Span<byte> into);

    /// <summary>Called once at the end, with whether the receiver confirmed the entire transfer.</summary>
    void Done(bool delivered);
}
