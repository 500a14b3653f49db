namespace Quorate.Runtime.Replica;

/// <summary>Receives the decided entries of a replica.</summary>
internal interface IEntryTarget
{
    /// <summary>Applies one entry. The host guarantees order and no gap.</summary>
    void Apply(in EntryView entry);

    /// <summary>
    /// Gets a value indicating whether an operation spans several turns. Until it completes, nothing is applied, proposed or frozen for a
    /// snapshot.
    /// </summary>
    bool IsBusy => false;

    /// <summary>Runs the next slice of that operation.</summary>
    void Continue() { }
}

/// <summary>A state that a snapshot can replace.</summary>
internal interface IRestorable
{
    ulong Digest { get; }

    /// <summary>Empties the state; slices follow.</summary>
    void BeginRestore();

    /// <summary>
    /// Restores all or part of a slice, which may contain the configuration, and advances <paramref name="taken"/> by the bytes consumed.
    /// Returns false if it is malformed.
    /// </summary>
    bool RestoreSome(ReadOnlySpan<byte> slice, ref int taken, ref ConfigurationAt? configuration);

    /// <inheritdoc cref="ISlicedMachine.ContinueRestore"/>
    bool ContinueRestore() => false;

    /// <summary>Finishes restoring. Returns false if the state is incomplete.</summary>
    bool EndRestore() => true;
}

/// <summary>
/// The state that a core replicates: sessions with a state machine, or a table of registers. It supplies proposals, applies decided
/// entries, and writes and restores snapshots. Only the replica host calls it, on the event loop.
/// </summary>
internal interface IReplicaState : IEntryTarget, IRestorable
{
    long AppliedIndex { get; }
    ulong AppliedTerm { get; }

    /// <summary>
    /// Gets the proposals of this turn, which the host takes and clears. <see cref="ProposalIds"/> determines who receives each answer.
    /// </summary>
    List<Proposal> Proposals { get; }

    /// <summary>Gets the time up to which all keep-alives were reported to the leader (<see cref="Answered"/>).</summary>
    long AnsweredUpTo => 0;

    /// <summary>Gets or sets a value indicating whether the journal is low on disk space.</summary>
    bool LowSpace { get; set; }

    /// <summary>Gets or sets a value indicating whether there is disk space for newly prepared commands.</summary>
    bool MayPrepare { get; set; }

    /// <summary>Reports how far this member's disk is behind the others (<see cref="DiskLag"/>).</summary>
    void OnDiskLag(long micros) { }

    /// <summary>Gets the next deadline, in monotonic microseconds.</summary>
    long NextWake => Instant.Never;

    /// <summary>Gets a value indicating whether any member has a session in this partition.</summary>
    bool HasClients => false;

    /// <summary>Sets the initial configuration, before any entry is applied.</summary>
    void Begin(ClusterConfiguration formed);

    /// <summary>Reports the core's status, which may have changed within the turn.</summary>
    void OnStatus(in ReplicaStatus standing) { }

    /// <summary>Reports that the core's timer fired. Its heartbeats follow whatever is sent in this call.</summary>
    void OnCoreWoke() { }

    /// <summary>Reports that the replica was suspended or resumed. No client may be served while it is suspended.</summary>
    void OnSuspended(bool isSuspended) { }

    /// <summary>Moves what may be proposed now into <see cref="Proposals"/>.</summary>
    void TakeProposals() { }

    /// <inheritdoc cref="Frontends.IFrontend.IsCongested"/>
    bool IsCongested => false;

    /// <summary>Ends a batch of applied entries.</summary>
    void EndApply() { }

    /// <summary>Runs at the end of a turn, after apply.</summary>
    void EndTurn() { }

    /// <summary>Releases the unused buffers that have grown beyond the specified size.</summary>
    void TrimBuffers(int max) { }

    /// <summary>Receives the core's answer to a proposal of this state (<see cref="ProposalIds.IsOfState"/>).</summary>
    void OnAnswer(long proposal, AnswerKind answer, long position, in Payload result);

    /// <summary>Determines whether a member has reported that it applied this index.</summary>
    bool HasApplied(ReplicaId member, long index) => true;

    /// <summary>
    /// Gets the records of a core that keeps values, oldest first (<see cref="Recovered.Records"/>), or <see langword="null"/> if the core
    /// leaves them in the journal.
    /// </summary>
    IReadOnlyList<Payload>? Records => null;

    /// <summary>Gets the approximate size of a snapshot.</summary>
    long EncodedBytes { get; }
    long RowCount { get; }

    /// <summary>Freezes the state for a snapshot, and writes the two slices that precede the rows (storage.md §4.1).</summary>
    /// <param name="max">The bytes after which the second slice may be interrupted.</param>
    /// <returns>The bytes that it lacks. The next calls of <see cref="WriteSnapshotSlice"/> write them, each after one leading byte.</returns>
    int BeginSnapshot(ByteWriter first, ByteWriter second, int max);

    /// <summary>Writes the next rows of the frozen view. Returns true if they were the last.</summary>
    bool WriteSnapshotSlice(int bytes, ByteWriter into);

    void AbandonSnapshot();

    /// <summary>Stops all access to the state, because a snapshot is about to replace it.</summary>
    void BeginInstall() { }

    /// <summary>Moves the state to the position of the restored snapshot.</summary>
    void EndInstall(in SnapshotIdentity snapshot, ConfigurationAt configuration);
}
