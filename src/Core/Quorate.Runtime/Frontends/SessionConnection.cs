namespace Quorate.Runtime.Frontends;

/// <summary>The outcome of opening or attaching a session.</summary>
internal enum AttachStatus : byte
{
    /// <summary>The session is attached to this connection.</summary>
    Attached,

    /// <summary>The session expired, was closed, or never existed.</summary>
    UnknownSession,
    WrongPassword,

    /// <summary>In a Byzantine group, other members must vouch first. Frontends never see this value (pbft.md §17 H4).</summary>
    Claimed,

    /// <summary>An administrator has revoked the session, and it has not expired yet (sessions.md §9).</summary>
    Revoked,
}

/// <summary>The result of a session handshake, as decided through the log (sessions.md §5.2).</summary>
internal readonly ref struct AttachResult
{
    public AttachStatus Status { get; init; }
    public long Session { get; init; }
    public ReadOnlySpan<byte> Password { get; init; }
    public int TimeoutMillis { get; init; }

    /// <summary>Gets the last zxid at the time when the handshake was applied.</summary>
    public long Zxid { get; init; }
}

/// <summary>
/// The base class of client connections, as the session layer sees them. The session host calls it in log order on the event loop, and the
/// frontend keeps the connection's request queue (sessions.md §7).
/// </summary>
internal abstract class SessionConnection
{
    /// <summary>Gets the number that identifies the connection within this member's run.</summary>
    public long Number { get; internal set; }

    /// <summary>The session that is attached here, or 0.</summary>
    public long Session { get; internal set; }

    public int TimeoutMillis { get; internal set; }

    public bool Handshaking { get; internal set; }

    /// <summary>
    /// Gets whether the session may expire without a margin once this connection is closed (sessions.md §6.1). A ZooKeeper client stops
    /// relying on its locks when it is disconnected, whereas a typed client relies on them until its timeout.
    /// </summary>
    public virtual bool ExpiresAtTimeout => false;

    /// <summary>Gets what administrators see of the client.</summary>
    public virtual Wire.ClientDescription Description => new("member", "", "", "");

    /// <summary>Numbered requests of this connection that are not applied here yet.</summary>
    public int Unapplied { get; internal set; }

    /// <summary>Gets the time at which the write that is being applied was submitted, for the latency metrics.</summary>
    public long WriteSubmittedAt { get; internal set; }

    /// <summary>The session's password in a Byzantine group, whose log holds only hashes derived from it (pbft.md §17 H4).</summary>
    internal UInt128 Secret;

    /// <summary>
    /// The session that this connection would take over from another member, once others have vouched (pbft.md §17 H4); 0 for none.
    /// </summary>
    internal long Claims;

    /// <summary>
    /// The number of the report that carries this connection's newest keep-alive. It is reported again until a heartbeat echoes that
    /// report or a later one (sessions.md §6.1).
    /// </summary>
    internal long TouchedIn;

    // The time of the client's latest request, and of an earlier one at least ServeWithoutLeader before it.
    internal long TouchedAt;
    internal long TouchedBefore;

    /// <summary>Its keep-alive waits to be reported.</summary>
    internal bool InTouched;

    internal bool IsGone;

    /// <summary>Its index among the open connections, or -1.</summary>
    internal int LiveSlot = -1;

    /// <summary>Called when the entry for <see cref="ISessions.Open"/> or <see cref="ISessions.Attach"/> is applied.</summary>
    public abstract void OnHandshake(in AttachResult result);

    /// <summary>
    /// Called before the connection's oldest pending write is applied. It must answer the reads and syncs that are parked ahead of that
    /// write (sessions.md §7.2).
    /// </summary>
    public abstract void BeforeApply();

    /// <summary>
    /// Called after the connection's oldest pending write was applied and its events were delivered. An empty result means that the session
    /// was closed.
    /// </summary>
    public abstract void OnApplied(long zxid, ReadOnlySpan<byte> result);

    /// <summary>Called when the position that <see cref="ISessions.Sync"/> requested is applied.</summary>
    public abstract void OnSynced(long token);

    /// <summary>Called when the leader has seen this session since <see cref="ISessions.Ping"/> was called.</summary>
    public virtual void OnKept(long token) { }

    /// <summary>Closes the connection immediately without a response, for example because its session has moved or expired.</summary>
    public abstract void Disconnect(string reason);

    /// <summary>Closes the connection because an administrator has ended its session.</summary>
    public virtual void DisconnectRevoked() => Disconnect(ClosingReasons.SessionRevoked);
}

/// <summary>The session services that a partition offers to its frontend. They may be used only on the event loop.</summary>
internal interface ISessions
{
    ReplicaId Self { get; }

    TurnMeter Meter { get; }

    /// <summary>
    /// Gets a value indicating whether the member may serve clients (sessions.md §6.2). While it is false, no handshake starts and all
    /// connections are closed.
    /// </summary>
    bool Serving { get; }

    /// <summary>Gets the reason that is logged for clients while <see cref="Serving"/> is false. It names a group's partition.</summary>
    string NotServingReason => ClosingReasons.NotServing;

    /// <summary>Gets whether this member leads and can prepare requests.</summary>
    bool Leading { get; }

    /// <summary>Gets whether this is the only member, which ZooKeeper calls standalone.</summary>
    bool Alone { get; }

    /// <summary>
    /// Gets a value indicating whether there is disk space for writes. Otherwise create, setData, setACL and multi fail without being
    /// numbered (sessions.md §4.4).
    /// </summary>
    bool HasDiskSpace { get; }

    /// <summary>True while no member is known to be out of memory. Then a write need not be classified.</summary>
    bool HasMemory => true;

    /// <summary>Gets a value indicating whether no member's memory budget is nearly used up.</summary>
    bool HasHeadroom => true;

    /// <summary>Checks the memory of all replicas for a new write, before it gets a number (sessions.md §4.5).</summary>
    /// <returns>The error message, or <see langword="null"/> if the write is accepted.</returns>
    string? RefuseForMemory(Wire.CapacityNeed need) => null;

    /// <summary>Gets the sum of <see cref="IMeasuredState.ExpandedBytes"/> over the other partitions that this member serves.</summary>
    long ExpandedBytesElsewhere => 0;

    /// <summary>Gets the member's memory budget, or null until the partition has been measured.</summary>
    Memory.MemoryMonitor? Memory => null;

    /// <summary>Gets the size of the requests that this member has numbered in any partition, and not applied yet.</summary>
    long UnappliedBytes => 0;

    /// <summary>Gets a value indicating whether every reachable replica has memory left in its reserve.</summary>
    bool HasReserve => true;

    /// <summary>Checks the memory of all replicas for a new session, before <see cref="Open"/> (sessions.md §4.6).</summary>
    /// <returns>The error message, or <see langword="null"/> if the connection may open a session.</returns>
    string? RefuseSession(SessionConnection connection, int timeoutMillis, bool isOperator) => null;

    /// <summary>Gets whether there is enough disk space to open a session, so that clients can at least delete data.</summary>
    bool AcceptsSessions => HasDiskSpace;

    /// <summary>False while the stream's window is full: a write that is next stays unread (sessions.md §7.2).</summary>
    bool WindowOpen { get; }

    /// <summary>Returns whether a write of this size may be numbered now. A large one also waits for other partitions.</summary>
    bool HasWindowFor(int bytes) => WindowOpen;

    /// <summary>
    /// Gets a value indicating whether an entry is partly applied, because ending a session can take several turns. Only pings are answered
    /// meanwhile.
    /// </summary>
    bool IsApplying => false;

    /// <summary>
    /// Gets a value indicating whether the member does not know yet if it may serve (sessions.md §6.2). Clients stay connected, but no
    /// request is handled and no response is sent.
    /// </summary>
    bool IsSilent => false;

    /// <summary>
    /// Handles an exception that was thrown while serving a client, in an exception filter. Returns true if it closes only this partition,
    /// and false if it must stop the member.
    /// </summary>
    bool TryContain(Exception broken) => false;

    /// <summary>Reports that <see cref="IFrontend.NextWake"/> has become earlier outside the frontend's own poll.</summary>
    void OnFrontendWork() { }

    long LastZxid { get; }

    int SessionCount { get; }

    /// <summary>Gets a session by index. Indexes change when sessions are opened or closed.</summary>
    (long Id, int TimeoutMillis) SessionAt(int place) => default;

    /// <summary>Determines whether the session exists in this member's applied state.</summary>
    bool Knows(long session) => false;

    /// <summary>Determines whether the applied state, which may be outdated, would let a client attach a session with this password.</summary>
    bool WouldAttach(long session, UInt128 password) => false;

    /// <summary>Gets the view of all sessions that administrators use.</summary>
    Sessions.SessionInspector? Inspector => null;

    int PendingSyncs => 0;

    /// <summary>Gets the sizes of the last, smallest and largest transaction that this member proposed, or -1 if none.</summary>
    (int Last, int Least, int Most) ProposalBytes => (-1, -1, -1);

    /// <summary>Gets the size limit of a write. A larger one is answered with an error.</summary>
    int MaxRequestBytes { get; }

    Instant Now { get; }

    /// <summary>
    /// Gets the handler for a direct client's connection after its prefix (<see cref="Transport.ClientLink.Magic"/>), or
    /// <see langword="null"/> if clients trust their member.
    /// </summary>
    Func<Connection, IConnectionOwner>? Direct => null;

    /// <summary>Opens a session. OnHandshake or Disconnect follows.</summary>
    void Open(SessionConnection connection, int timeoutMillis);

    /// <summary>Attaches an existing session. OnHandshake or Disconnect follows. A timeout of 0 keeps the current one.</summary>
    void Attach(SessionConnection connection, long session, ReadOnlySpan<byte> password, int timeoutMillis);

    /// <summary>Submits a write in the state machine's format. OnApplied follows in order. Requires an open window.</summary>
    void Write(SessionConnection connection, ReadOnlySpan<byte> request);

    /// <summary>Numbers and forwards the end of the session; OnApplied with an empty result follows.</summary>
    void CloseSession(SessionConnection connection);

    /// <summary>Asks for a read index; OnSynced(token) follows when it is applied. Returns the token.</summary>
    long Sync(SessionConnection connection);

    /// <summary>Records a request of this connection as a keep-alive (sessions.md §6.1).</summary>
    void Touch(SessionConnection connection);

    /// <summary>
    /// Like <see cref="Touch"/>, but calls OnKept once the leader, or a quorum in a leaderless protocol, has seen the session after this
    /// call. At the leader, a quorum must have confirmed its leadership since then. Returns a token; tokens are answered in order.
    /// </summary>
    long Ping(SessionConnection connection);

    /// <summary>Forgets a closed connection. It gets no further calls.</summary>
    void Gone(SessionConnection connection);
}

/// <summary>
/// The server side of a client protocol for one partition. It is created with the partition's state machine and sessions.
/// </summary>
internal interface IFrontend : IApplySink
{
    /// <summary>Returns the owner of a new client connection, or null to close it.</summary>
    IConnectionOwner? Accept(Connection connection);

    /// <summary>
    /// Gets the number of bytes that must follow the prefix (<see cref="ClientPort"/>) before this frontend accepts a connection, because
    /// it has no timeout of its own for them.
    /// </summary>
    int HeadBytes => 0;

    /// <summary>
    /// Gets a value indicating whether applying must pause, because the member produces events faster than it has turns to write them
    /// (turns.md §6). A client that reads slowly never causes that.
    /// </summary>
    bool IsCongested => false;

    /// <summary>Disconnects all clients, including those without a session.</summary>
    void DisconnectAll(string reason);

    /// <summary>Handles input that was kept from earlier turns. It is called before the sockets are read.</summary>
    void BeginReading() { }

    /// <summary>Runs the frontend's timers. It is called in every turn.</summary>
    void Poll(Instant now);

    /// <summary>Gets the next deadline, in monotonic microseconds.</summary>
    long NextWake { get; }

    /// <summary>Resumes the connections that were waiting for capacity in the write window.</summary>
    void WindowOpened();
}
