namespace Quorate.Runtime.Replica;

/// <summary>
/// What stands to the right of a core at one replica: it has what is to be proposed, takes what is decided, and holds the state that
/// snapshots are made of. Sessions with a state machine behind them, or a table of registers. The replica host alone calls it, on the
/// strand.
/// </summary>
internal interface IReplicaState
{
    /// <summary>The state's position in the log, and its term.</summary>
    long AppliedIndex { get; }
    ulong AppliedTerm { get; }

    /// <summary>
    /// What the core is to be asked this turn; the host takes and clears it. <see cref="ProposalIds"/> says whose the answer is.
    /// </summary>
    List<Proposal> Proposals { get; }

    /// <summary>Every touch up to here was reported (<see cref="Answered"/>).</summary>
    long AnsweredUpTo { get; }

    /// <summary>The journal is short of room.</summary>
    bool LowSpace { get; set; }

    /// <summary>False while what is prepared might find no room.</summary>
    bool MayPrepare { get; set; }

    /// <summary>Monotone micros of the next thing to do.</summary>
    long NextWake { get; }

    /// <summary>Somebody has a session there, at whatever member.</summary>
    bool HasClients => false;

    /// <summary>The formed list, before anything is applied.</summary>
    void Begin(ClusterConfiguration formed);

    /// <summary>The core's standing changed within a turn, or may have.</summary>
    void NoteStanding(in Standing standing);

    /// <summary>The core's time has come in this turn: its heartbeats leave behind what is sent now.</summary>
    void CoreWoke()
    {
    }

    /// <summary>Moves what may be proposed now into <see cref="Proposals"/>.</summary>
    void TakeProposals();

    /// <summary>Applies one entry. The host guarantees order and no gap.</summary>
    void Apply(in EntryView entry);

    /// <summary>
    /// Something that was begun takes several turns: until it is done nothing is applied, proposed or frozen for a snapshot.
    /// </summary>
    bool IsBusy => false;

    /// <summary>The next slice of that, once a turn. True: it was the last one.</summary>
    bool GoOn() => true;

    /// <summary>Ends a batch of applied entries.</summary>
    void EndApply();

    /// <summary>A turn's end, after apply.</summary>
    void EndTurn();

    /// <summary>Releases the unused buffers that have grown beyond the specified size.</summary>
    void TrimBuffers(int most)
    {
    }

    /// <summary>The core's answer to a proposal of this state (<see cref="ProposalIds.IsOfState"/>).</summary>
    void OnAnswer(long proposal, AnswerKind answer, long position, in Payload result);

    /// <summary>A member has said that it applied this index.</summary>
    bool HasApplied(ReplicaId member, long index);

    /// <summary>
    /// What the records of a core that keeps values are, oldest first (<see cref="Recovered.Records"/>); null for one that leaves them in
    /// the journal.
    /// </summary>
    IReadOnlyList<Payload>? Records { get; }

    /// <summary>Of the whole state.</summary>
    ulong Digest { get; }

    /// <summary>What a snapshot would hold, about, and its rows.</summary>
    long EncodedBytes { get; }
    long RowCount { get; }

    /// <summary>Freezes the view and writes what is no row: two slices (storage.md §4.1).</summary>
    void BeginSnapshot(ByteWriter first, ByteWriter second);

    /// <summary>The next rows as of the frozen view; true when they were the last.</summary>
    bool WriteSnapshotSlice(int bytes, ByteWriter into);

    /// <summary>Gives the frozen view up.</summary>
    void AbandonSnapshot();

    /// <summary>Before a snapshot takes the state's place: nobody may look at it from here on.</summary>
    void BeginInstall();

    /// <summary>Empties the state; slices follow.</summary>
    void BeginRestore();

    /// <summary>Takes one slice; the configuration comes out of one of them. False when it is none.</summary>
    bool RestoreSlice(ReadOnlySpan<byte> slice, ref ConfigurationAt? configuration);

    /// <summary>
    /// The same, for a slice whose restoring may take several turns. <paramref name="taken"/>: how much of it was; all, when it is done
    /// with.
    /// </summary>
    bool RestoreSome(ReadOnlySpan<byte> slice, ref int taken, ref ConfigurationAt? configuration)
    {
        taken = slice.Length;
        return RestoreSlice(slice, ref configuration);
    }

    /// <summary>False when what was restored is not whole.</summary>
    bool EndRestore();

    /// <summary>The state is the snapshot's now.</summary>
    void EndInstall(in SnapshotIdentity snapshot, ConfigurationAt configuration);
}
