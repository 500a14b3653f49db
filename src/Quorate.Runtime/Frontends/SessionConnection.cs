namespace Quorate.Runtime.Frontends;

internal enum HandshakeVerdict : byte
{
    /// <summary>The session is attached to this connection.</summary>
    Attached,

    /// <summary>No such session (expired, closed, never was).</summary>
    UnknownSession,
    WrongPassword,

    /// <summary>Others must vouch first, where a member may lie; no face sees it (pbft.md §17 H4).</summary>
    Claimed,
}

/// <summary>What the log says of a handshake (sessions.md §5.2).</summary>
internal readonly ref struct HandshakeResult
{
    public HandshakeVerdict Verdict { get; init; }
    public long Session { get; init; }
    public ReadOnlySpan<byte> Password { get; init; }
    public int TimeoutMillis { get; init; }

    /// <summary>The last zxid applied here when the handshake was.</summary>
    public long Zxid { get; init; }
}

/// <summary>
/// A client's connection as the sessions see it; a face derives its own from it. Everything happens on the strand, inside a turn.
/// The host calls these in log order; the face keeps the connection's queue (sessions.md §7).
/// </summary>
internal abstract class SessionConnection
{
    /// <summary>Names the connection within this member's run; what the attachment records.</summary>
    public long Number { get; internal set; }

    /// <summary>The session that is attached here, or 0.</summary>
    public long Session { get; internal set; }

    /// <summary>The negotiated time-out of the attached session.</summary>
    public int TimeoutMillis { get; internal set; }

    /// <summary>An Attach or open is under way.</summary>
    public bool Handshaking { get; internal set; }

    /// <summary>Numbered requests of this connection that are not applied here yet.</summary>
    public int Unapplied { get; internal set; }

    /// <summary>The session's password, in groups where members may lie and the log holds only locks of it (pbft.md §17 H4).</summary>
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

    /// <summary>When its client spoke, and when it did before that: ServeWithoutLeader lies between them, or more.</summary>
    internal long TouchedAt, TouchedBefore;

    /// <summary>Its keep-alive waits to be reported.</summary>
    internal bool InTouched;

    internal bool IsGone;

    /// <summary>Its place among the open connections; -1 for none.</summary>
    internal int LiveSlot = -1;

    /// <summary>The answer to <see cref="ISessions.Open"/> or <see cref="ISessions.Attach"/>, from the log.</summary>
    public abstract void OnHandshake(in HandshakeResult result);

    /// <summary>The oldest unapplied write of this connection is about to be applied: answer the reads and syncs parked in front of it now (sessions.md §7.2).</summary>
    public abstract void BeforeApply();

    /// <summary>The oldest unapplied write of this connection was applied; its events were already given to the face. For a close the result is empty and the session is gone.</summary>
    public abstract void OnApplied(long zxid, ReadOnlySpan<byte> result);

    /// <summary>The position that <see cref="ISessions.Sync"/> asked for is applied.</summary>
    public abstract void OnSynced(long token);

    /// <summary>The leader has heard of this session since <see cref="ISessions.Ping"/> was called.</summary>
    public virtual void OnKept(long token)
    {
        // Whoever never pings never hears of it.
    }

    /// <summary>Close the client's connection at once, without a reply: moved elsewhere, cut off, expired, stale.</summary>
    public abstract void HangUp(string reason);
}

/// <summary>What a face may ask of the member's sessions. On the strand only.</summary>
internal interface ISessions
{
    ReplicaId Self { get; }

    /// <summary>This member may serve clients now (sessions.md §6.2). While false: no handshake is begun, and every connection has been hung up.</summary>
    bool Serving { get; }

    /// <summary>Gets the reason that is logged for clients while <see cref="Serving"/> is false. It names a group's partition.</summary>
    string NotServingReason => ClosingReasons.NotServing;

    /// <summary>This member leads and its prepare is open.</summary>
    bool Leading { get; }

    /// <summary>One voter in the configuration: "standalone" in ZooKeeper's words.</summary>
    bool Alone { get; }

    /// <summary>False while beats carry LogSpace low: create, setData, setACL and multi are answered with an error and get no number
    /// (sessions.md §4.4).</summary>
    bool HasRoom { get; }

    /// <summary>True while no member is known to be out of memory. Then a write need not be classified.</summary>
    bool HasMemory => true;

    /// <summary>Checks the memory of all replicas for a new write, before it gets a number (sessions.md §4.5).</summary>
    /// <returns>The error message, or <see langword="null"/> if the write is accepted.</returns>
    string? RefuseForMemory(Wire.RoomNeed need) => null;

    /// <summary>Gets a value indicating whether every reachable replica has memory left in its reserve.</summary>
    bool HasReserve => true;

    /// <summary>Checks the memory of all replicas for a new session, before <see cref="Open"/> (sessions.md §4.6).</summary>
    /// <returns>The error message, or <see langword="null"/> if the connection may open a session.</returns>
    string? RefuseSession(SessionConnection connection, int timeoutMillis, bool isOperator) => null;

    /// <summary>False while not even a session can be opened for lack of room. Else clients may come, to delete something at
    /// least.</summary>
    bool TakesClients => HasRoom;

    /// <summary>False while the stream's window is full: a write that is next stays unread (sessions.md §7.2).</summary>
    bool WindowOpen { get; }

    /// <summary>Returns whether a write of this size may be numbered now. A large one also waits for other partitions.</summary>
    bool HasWindowFor(int bytes) => WindowOpen;

    /// <summary>
    /// The state is between two positions, because the end of a session takes several turns: no request is looked at before that is done.
    /// </summary>
    bool IsApplying => false;

    /// <summary>
    /// This member has yet to see whether it may serve (sessions.md §6.2): clients stay connected, no request is looked at, and no answer
    /// leaves.
    /// </summary>
    bool IsSilent => false;

    /// <summary>
    /// For the filter of an exception that was thrown while a client was served. True: it ends the partition of these sessions at this
    /// member; false: it ends the member.
    /// </summary>
    bool EndsWith(Exception broken) => false;

    /// <summary>The last zxid applied here.</summary>
    long LastZxid { get; }

    /// <summary>Sessions known to the state.</summary>
    int SessionCount { get; }

    /// <summary>One of them, by its place; places change when sessions come and go.</summary>
    (long Id, int TimeoutMillis) SessionAt(int place) => default;

    /// <summary>Whether the state, as it is applied here, has this session.</summary>
    bool Knows(long session) => false;

    /// <summary>Syncs that wait for their position.</summary>
    int PendingSyncs => 0;

    /// <summary>
    /// Bytes of the last, the smallest and the largest transaction that this member proposed while leading; -1 before the first.
    /// </summary>
    (int Last, int Least, int Most) ProposalBytes => (-1, -1, -1);

    /// <summary>The largest request that gets a number; a larger one is answered with an error.</summary>
    int MaxRequestBytes { get; }

    Instant Now { get; }

    /// <summary>Takes over a connection of a direct client, behind its first word (<see cref="Transport.ClientLink.Word"/>); null where every client trusts its member.</summary>
    Func<Connection, IConnectionOwner>? Direct => null;

    /// <summary>Begins a new session; OnHandshake follows, or HangUp.</summary>
    void Open(SessionConnection connection, int timeoutMillis);

    /// <summary>Attaches an existing one; OnHandshake follows, or HangUp. With a time-out of 0 it keeps the one that it has.</summary>
    void Attach(SessionConnection connection, long session, ReadOnlySpan<byte> password, int timeoutMillis);

    /// <summary>Numbers and forwards a write, a request of the state machine's own format; OnApplied follows in order. Call only while WindowOpen.</summary>
    void Write(SessionConnection connection, ReadOnlySpan<byte> request);

    /// <summary>Numbers and forwards the end of the session; OnApplied with an empty result follows.</summary>
    void CloseSession(SessionConnection connection);

    /// <summary>Asks for a read index; OnSynced(token) follows when it is applied. Returns the token.</summary>
    long Sync(SessionConnection connection);

    /// <summary>A request of this connection was read (sessions.md §6.1).</summary>
    void Touch(SessionConnection connection);

    /// <summary>
    /// The same, for a client that counts its time-out from here on: OnKept follows when the leader, or a quorum where nobody leads, has heard
    /// of the session since now. At the leader itself a quorum has confirmed it since. Returns the token; they are answered in order.
    /// </summary>
    long Ping(SessionConnection connection);

    /// <summary>The client's connection is gone; nothing more is called on it.</summary>
    void Gone(SessionConnection connection);
}

/// <summary>A protocol's face for clients over one partition: created with the partition's state machine and its sessions.</summary>
internal interface IFace : IApplySink
{
    /// <summary>Names the owner of a new client connection, or null to close it.</summary>
    IConnectionOwner? Accept(Connection connection);

    /// <summary>
    /// Bytes behind its word (<see cref="ClientPort"/>) without which it takes no connection: it has no patience of its own for who does
    /// not send them.
    /// </summary>
    int HeadBytes => 0;

    /// <summary>Hang every client connection up, those without a session too.</summary>
    void HangUpAll(string reason);

    /// <summary>Timers of the face; called each turn.</summary>
    void Pump(Instant now);

    /// <summary>Monotone micros of its next deadline.</summary>
    long NextWake { get; }

    /// <summary>A message was applied or the window opened: connections that waited for room may go on.</summary>
    void WindowOpened();
}
