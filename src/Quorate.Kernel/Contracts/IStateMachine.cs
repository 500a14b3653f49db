namespace Quorate.Kernel;

/// <summary>What prepare is told beside the request.</summary>
/// <param name="Sequence">Grows with each prepared transaction of this leadership; <see cref="IStateMachine.ReleasePending"/> names it when the transaction was applied.</param>
/// <param name="Session">Who asks; 0 for nobody (the leader's own sweeps).</param>
/// <param name="TimeMillis">The transaction's stamp: the log time that apply will see at least.</param>
/// <param name="MaxBytes">The largest transaction that may come out.</param>
/// <param name="Key">The direct client that asks (pbft.md §7), who is known by it; none for everybody else.</param>
/// <param name="Zxid">
/// The id that apply will give the transaction: the last one applied, and one for each prepared since that takes one.
/// </param>
/// <param name="ClockMillis">The leader's own clock, which only grows and has no date; 0 where nobody leads.</param>
/// <param name="Member">Whose word a request of nobody is, where every member judges; 0 where one leads.</param>
/// <param name="Witnesses">So many members say a thing that one of them does not lie: 1 where none does.</param>
internal readonly record struct PrepareContext(
    long Sequence, long Session, long TimeMillis, int MaxBytes, PublicKey Key = default, long Zxid = 0, long ClockMillis = 0,
    byte Member = 0, int Witnesses = 1);

/// <summary>What apply is told beside the transaction.</summary>
/// <param name="Index">The log position.</param>
/// <param name="Zxid">Its transaction id, assigned at apply (sessions.md §3.3).</param>
/// <param name="TimeMillis">The log time.</param>
/// <param name="Session">Whose it is.</param>
/// <param name="WantsResult">This member holds the connection that waits: write the result record.</param>
internal readonly record struct ApplyContext(long Index, long Zxid, long TimeMillis, long Session, bool WantsResult);

/// <summary>
/// A deterministic state machine (a primitive). It judges each request once, in <see cref="Prepare"/>, over the state and its own
/// pending changes: at the leader before the request is ordered, or at every member when it is applied, where nobody leads or members may
/// lie.
/// <see cref="Apply"/> cannot fail and reads no configuration (sessions.md §2).
/// Requests, transactions and results are its own binary records. It has never heard of a protocol, a clock or a connection.
/// </summary>
internal interface IStateMachine
{
    /// <summary>Turns a request into a transaction of results (a failure is a transaction too), appended to <paramref name="transaction"/>, and remembers its pending changes. Never throws on any bytes: what cannot be judged becomes an error transaction, and what would exceed MaxBytes is rolled back and becomes one.</summary>
    void Prepare(in PrepareContext context, ReadOnlySpan<byte> request, ByteWriter transaction);

    /// <summary>The session ends at this sequence: what it owns counts as gone for every later Prepare.</summary>
    void PrepareSessionEnd(long sequence, long session);

    /// <summary>Everything prepared up to this sequence has been applied: its pending changes may go.</summary>
    void ReleasePending(long sequence);

    /// <summary>Throws all pending changes away (leadership was lost, or prepare opens).</summary>
    void ResetPending();

    /// <summary>Applies; cannot fail. Events go to the sink in order; with WantsResult the result record is appended to <paramref name="result"/>.</summary>
    void Apply(in ApplyContext context, ReadOnlySpan<byte> transaction, IApplySink sink, ByteWriter result);

    /// <summary>Deletes what the session owns, in one zxid.</summary>
    void ApplySessionEnd(in ApplyContext context, long session, IApplySink sink);

    /// <summary>The incremental digest of the whole state; equal at equal positions on every replica.</summary>
    ulong Digest { get; }

    /// <summary>What <see cref="WriteSnapshotSlice"/> would encode in all, about; kept by apply (storage.md §3.3).</summary>
    long EncodedBytes { get; }

    /// <summary>Rows of the state, for the snapshot's last block.</summary>
    long RowCount { get; }

    /// <summary>Freezes the view at this position; what is no row is copied now (storage.md §4.1).</summary>
    void BeginSnapshot(ByteWriter firstSlice);

    /// <summary>Appends rows as of the frozen view until at least <paramref name="bytes"/> bytes were appended or it is finished (then true). A row that was about to change was encoded before its change.</summary>
    bool WriteSnapshotSlice(int bytes, ByteWriter into);

    /// <summary>Gives the frozen view up.</summary>
    void AbandonSnapshot();

    /// <summary>Empties the state; RestoreSlice calls follow with the very bytes of BeginSnapshot's and WriteSnapshotSlice's appends, cut only at those appends' ends.</summary>
    void BeginRestore();

    /// <summary>False when the bytes are no slice of this machine.</summary>
    bool RestoreSlice(ReadOnlySpan<byte> slice);

    /// <summary>Ends a restore; false when what was restored is not whole.</summary>
    bool EndRestore();
}

/// <summary>Takes what applying shows to the outside.</summary>
internal interface IApplySink
{
    /// <summary>Something happened at a path. <paramref name="type"/> is the machine's own event number; <paramref name="access"/> names the access list that judges who may see it.</summary>
    void Event(int type, ReadOnlySpan<byte> path, long zxid, int access);

    /// <summary>This row of the machine, or what hangs below it, is about to change: whoever reads it in slices takes the rest now (sessions.md §7.4).</summary>
    void Changing(int row) { }

    /// <summary>This row of the machine is about to be deleted; nothing hangs below it any more.</summary>
    void Removing(int row) { }
}

/// <summary>
/// A machine whose <see cref="IStateMachine.Prepare"/> looks at settings. A leader judges by its own; where every replica judges at apply they are replicated configuration (sessions.md §8).
/// </summary>
internal interface ISettledMachine
{
    /// <summary>What it judges by, in bytes that are equal when the settings are.</summary>
    byte[] Settings { get; }

    /// <summary>From now on it judges by these. False when the bytes say something that this version does not know.</summary>
    bool Settle(ReadOnlySpan<byte> settings);
}

/// <summary>A machine that answers whoever has no connection of a face here: a direct client, who is known by its key alone (pbft.md §7, §17 H4).</summary>
internal interface IDirectMachine
{
    /// <summary>What stands in front of an operation, in a request of somebody who shows nothing of himself.</summary>
    void BeginNobodys(ByteWriter request);

    /// <summary>Reads. Every replica answers alike at the same position.</summary>
    void Answer(in PublicKey asker, ReadOnlySpan<byte> question, ByteWriter answer);

    /// <summary>The zxid of the last transaction that may have changed this answer, which is anybody's: two equal ones of one number had no other one in between. 0: it depends on who asks, or nobody knows.</summary>
    long ChangedBy(ReadOnlySpan<byte> question);
}

/// <summary>
/// A machine that counts for its clients: names in a row, versions that a write may name. Where it is not known how far that had gone, in
/// a new cluster that begins with what one member of a lost one held, the counts go on far above.
/// </summary>
internal interface INumberingMachine
{
    /// <summary>Every count goes on so much higher.</summary>
    void SkipNumbers(int count);
}

/// <summary>A machine with things of its own that grow old (container and TTL nodes). Only the leader asks, and proposes what comes as ordinary requests of session 0.</summary>
internal interface ISweepingMachine
{
    /// <summary>Adds at most <paramref name="max"/> requests for what is due at this log time.</summary>
    void CollectSweep(long timeMillis, int max, List<byte[]> requests);

    /// <summary>
    /// Something that cannot wait for the next sweep, and that no request was prepared for yet: somebody waits behind a session that ended,
    /// or a time to live is over.
    /// </summary>
    /// <param name="clockMillis">The clock of whoever asks, as <see cref="PrepareContext.ClockMillis"/> has it.</param>
    bool HasDue(long clockMillis) => false;

    /// <summary>
    /// Adds at most <paramref name="max"/> requests for that, and one that says how much time passed; called when <see cref="HasDue"/> just
    /// said so.
    /// </summary>
    void CollectDue(int max, List<byte[]> requests)
    {
    }
}
