namespace Quorate.Kernel;

/// <summary>The context in which a request is prepared.</summary>
/// <param name="Sequence">
/// Increases with each transaction that this leader prepares. <see cref="IStateMachine.ReleasePending"/> receives it after apply.
/// </param>
/// <param name="Session">The requesting session, or 0 for the leader's own sweeps.</param>
/// <param name="TimeMillis">The transaction's displayed time (time.md §3).</param>
/// <param name="MaxBytes">The maximum size of the resulting transaction.</param>
/// <param name="Key">The key that identifies a direct client (pbft.md §7), or none for other clients.</param>
/// <param name="Zxid">The id that apply will assign: the last applied id, plus one for each pending transaction that takes an id.</param>
/// <param name="ClockMillis">The leader's monotonic clock, or 0 if the protocol has no leader.</param>
/// <param name="Member">The member that issued a request without a session, if every member prepares; otherwise 0.</param>
/// <param name="Witnesses">
/// The number of matching reports that include at least one correct member. It is 1 without Byzantine faults.
/// </param>
internal readonly record struct PrepareContext(
    long Sequence,
    long Session,
    long TimeMillis,
    int MaxBytes,
    PublicKey Key = default,
    long Zxid = 0,
    long ClockMillis = 0,
    byte Member = 0,
    int Witnesses = 1
)
{
    /// <summary>Gets the sessions, to revoke one or to check for a revocation. It is null for direct clients of PBFT.</summary>
    public IRevocableSessions? Sessions { get; init; }

    /// <summary>Gets the log time, which never decreases.</summary>
    public long LogTimeMillis { get; init; } = TimeMillis;

    /// <summary>Gets the zxid at which the proposer of an ordered sweep measured the ages, or null if log time decides.</summary>
    public long? SweptZxid { get; init; }
}

/// <summary>The context in which a transaction is applied.</summary>
/// <param name="Index">The log position.</param>
/// <param name="Zxid">The transaction id, assigned at apply (sessions.md §3.3).</param>
/// <param name="TimeMillis">The displayed time (time.md §3).</param>
/// <param name="Session">The requesting session.</param>
/// <param name="WantsResult">Whether the client is connected to this member, so that a result record must be written.</param>
internal readonly record struct ApplyContext(long Index, long Zxid, long TimeMillis, long Session, bool WantsResult);

/// <summary>
/// A deterministic state machine, independent of protocols, clocks and connections. <see cref="Prepare"/> validates each request once
/// against the state and its pending changes. It runs on the leader before ordering or, in leaderless and Byzantine protocols, on every
/// member at apply. <see cref="Apply"/> cannot fail and reads no configuration (sessions.md §2). The machine defines the binary format of
/// its requests, transactions and results.
/// </summary>
internal interface IStateMachine
{
    /// <summary>
    /// Converts a request into a transaction, appends it to <paramref name="transaction"/> and records its pending changes. It never
    /// throws: a malformed or failed request becomes an error transaction, as does one that would exceed MaxBytes.
    /// </summary>
    void Prepare(in PrepareContext context, ReadOnlySpan<byte> request, ByteWriter transaction);

    /// <summary>Ends a session at this sequence. Later calls of Prepare treat everything that it owns as deleted.</summary>
    void PrepareSessionEnd(long sequence, long session);

    /// <summary>Releases the pending changes up to this sequence, which have been applied.</summary>
    void ReleasePending(long sequence);

    /// <summary>Discards all pending changes, when leadership is lost or preparing starts.</summary>
    void ResetPending();

    /// <summary>Applies a transaction and sends its events to the sink in order. Appends the result if the context wants it.</summary>
    void Apply(in ApplyContext context, ReadOnlySpan<byte> transaction, IApplySink sink, ByteWriter result);

    /// <summary>Deletes what the session owns, in one zxid.</summary>
    void ApplySessionEnd(in ApplyContext context, long session, IApplySink sink);

    /// <summary>Gets the incremental digest of the whole state. It is equal on every replica at the same position.</summary>
    ulong Digest { get; }

    /// <summary>Gets the approximate size of a snapshot, which apply keeps up to date (storage.md §3.3).</summary>
    long EncodedBytes { get; }

    /// <summary>Gets the number of rows, which the last block of a snapshot records.</summary>
    long RowCount { get; }

    /// <summary>Freezes a view of the state at this position, and copies everything other than rows (storage.md §4.1).</summary>
    void BeginSnapshot(ByteWriter firstSlice);

    /// <summary>
    /// Appends rows of the frozen view until at least <paramref name="bytes"/> bytes are written, and returns true when none remain. A row
    /// that changes in the meantime is encoded before its change.
    /// </summary>
    bool WriteSnapshotSlice(int bytes, ByteWriter into);

    void AbandonSnapshot();

    /// <summary>Clears the state. RestoreSlice then gets exactly the bytes of the snapshot, split only between appends.</summary>
    void BeginRestore();

    /// <summary>Restores one slice, or returns false if it is malformed.</summary>
    bool RestoreSlice(ReadOnlySpan<byte> slice);

    /// <summary>Ends a restore, and returns false if the restored state is incomplete.</summary>
    bool EndRestore();
}

/// <summary>Receives the externally visible effects of applying a transaction.</summary>
internal interface IApplySink
{
    /// <summary>
    /// Reports an event at a path. <paramref name="type"/> is the machine's own event number, and <paramref name="access"/> identifies the
    /// access list that controls its visibility.
    /// </summary>
    void Event(int type, ReadOnlySpan<byte> path, long zxid, int access);

    /// <summary>Reports that a row or a descendant will change, so a sliced read of it must finish now (sessions.md §7.4).</summary>
    void Changing(int row) { }

    /// <summary>Reports that a row without descendants is about to be deleted.</summary>
    void Removing(int row) { }
}

/// <summary>
/// A state machine whose <see cref="IStateMachine.Prepare"/> depends on settings. A leader uses its local settings. If every replica
/// prepares at apply, the settings are replicated (sessions.md §8).
/// </summary>
internal interface IConfigurableMachine
{
    /// <summary>Gets the settings in a canonical encoding.</summary>
    byte[] Settings { get; }

    /// <summary>Switches to the specified settings, or returns false if this version cannot interpret them.</summary>
    bool ApplySettings(ReadOnlySpan<byte> settings);
}

/// <summary>A state machine that serves direct clients, which have only a key and no frontend connection (pbft.md §7, §17 H4).</summary>
internal interface IDirectMachine
{
    /// <summary>Writes the prefix of a request from a client without credentials.</summary>
    void BeginAnonymousRequest(ByteWriter request);

    /// <summary>Answers a query. Every replica gives the same answer at the same position.</summary>
    void Answer(in PublicKey asker, ReadOnlySpan<byte> query, ByteWriter answer);

    /// <summary>Lists the children of what a query names, in the same order at every replica.</summary>
    void ListChildren(in PublicKey asker, ReadOnlySpan<byte> query, ByteWriter answer);

    /// <summary>
    /// Gets the zxid of the last transaction that may have changed the answer. If two answers have the same zxid, the answer did not change
    /// between them. Returns 0 if that is unknown or the answer depends on the client.
    /// </summary>
    long ChangedBy(ReadOnlySpan<byte> query);
}

/// <summary>
/// A state machine that issues sequential names and versions. When a cluster is recovered from one surviving member, the highest issued
/// numbers are unknown, so the counters must skip far ahead.
/// </summary>
internal interface INumberingMachine
{
    void SkipNumbers(int count);
}

/// <summary>Determines whether data has outlived its time to live, given the zxid and the log time of its last change.</summary>
internal delegate bool ExpiryTest(long zxid, long timeMillis, long ttlMillis);

/// <summary>
/// A state machine with data that expires, such as container and TTL nodes. Only the leader polls it, and proposes the results as ordinary
/// requests of session 0.
/// </summary>
internal interface ISweepingMachine
{
    /// <summary>Gets whether any data expires by its age, so that <see cref="CollectSweep"/> needs the ages of changes.</summary>
    bool HasAgingData { get; }

    /// <summary>Gets the level of rules that the machine has applied.</summary>
    RulesLevel Level => RulesLevel.Initial;

    /// <summary>Counts the running time at a replica under a trusted leader, before a turn applies entries (time.md §2).</summary>
    void CountTime(long clockMillis, bool isServing) { }

    /// <summary>Adds at most <paramref name="max"/> requests for what is due, in one slice of the meter.</summary>
    /// <param name="continues">Whether to continue where the last call stopped.</param>
    /// <returns><see langword="true"/> if there is more to examine.</returns>
    bool CollectSweep(ExpiryTest hasExpired, int max, List<byte[]> requests, bool continues = false);

    /// <summary>
    /// Determines whether there is unprepared work that cannot wait for the next sweep: a waiter blocked by an ended session, or an expired
    /// time to live.
    /// </summary>
    /// <param name="clockMillis">The caller's clock, as in <see cref="PrepareContext.ClockMillis"/>.</param>
    bool HasDue(long clockMillis) => false;

    /// <summary>
    /// Adds at most <paramref name="max"/> requests for that work, and one that reports the elapsed time. Call it right after
    /// <see cref="HasDue"/> returned true.
    /// </summary>
    void CollectDue(int max, List<byte[]> requests) { }
}
