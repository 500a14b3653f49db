namespace Quorate.Storage;

/// <summary>
/// The opening with which recovery ends (storage.md §2.3): the facts of every log, followed by the changes that recovery made to the logs.
/// Its number is one above the highest found, and its predecessor is the highest batch that is kept, so batches in between stay discarded
/// even if they become readable.
/// </summary>
internal sealed class RecoveryOpening(JournalRecovery recovery)
{
    private readonly List<BatchOp> _changes = [];
    private readonly ByteWriter _records = new(1024);

    /// <summary>Gets the records that <see cref="Encode"/> produced.</summary>
    public ReadOnlySpan<byte> Records => _records.Written;

    public int RecordCount { get; private set; }

    public ulong Number
    {
        get
        {
            ulong number = recovery.Highest + 1;
            Mutants.Swap(Mutant.OpeningTakesTheCutNumber, ref number, recovery.Named + 1);
            return number;
        }
    }

    /// <summary>Gets its size on disk, which is that of two headers.</summary>
    public int Length => 2 * BatchHeader.RoundUp(HeaderLength);

    private int HeaderLength => BatchHeader.FixedBytes + _records.Length;

    /// <summary>Restarts a log from a snapshot that the log does not reach, or contradicts.</summary>
    public void Switch(PartitionLog log, in SnapshotIdentity snapshot, ConfigurationAt? configuration)
    {
        bool keepTail = log.TailStaysAbove(snapshot);
        Add(log, BatchOp.Switch(snapshot, keepTail));
        if (configuration is not null)
            Add(log, BatchOp.Of(log.Number, configuration));
        log.RestartAt(snapshot, keepTail);
    }

    /// <summary>Starts a log at an intact snapshot, which removes the damaged entries below it from the mark.</summary>
    public void BeginAt(PartitionLog log, in SnapshotIdentity snapshot)
    {
        Add(log, BatchOp.LogBegin(snapshot.Index, snapshot.Term, snapshot));
        log.RestartAt(snapshot, keepTail: true);
    }

    /// <summary>
    /// Discards a damaged staged run from this index on, so that later staged entries are not taken for its continuation.
    /// </summary>
    public void CutStaged(PartitionLog log, long first) => Add(log, BatchOp.Cut(first, staged: true));

    /// <summary>Encodes the records. It is called once, after the last change.</summary>
    public void Encode(List<PartitionLog> partitions)
    {
        foreach (var p in partitions)
            RecordCount += p.Facts.WriteTo(_records);
        foreach (var op in _changes)
            op.Write(_records);
        RecordCount += _changes.Count;
    }

    /// <summary>Determines whether the highest batch is an intact opening of an earlier recovery with the same records.</summary>
    public bool RepeatsHighestBatch()
    {
        if (recovery.Top is not { } top || recovery.TopIsTorn || !top.Header.Is(BatchFlags.Recovery))
            return false;
        var found = new ByteWriter(_records.Length);
        foreach (ref readonly var op in top.Header.Ops.AsSpan())
            op.Write(found);
        return found.Written.SequenceEqual(Records);
    }

    /// <summary>Creates its header, without the location and the oldest needed batch.</summary>
    public BatchHeader CreateHeader()
    {
        var previous = (Number: recovery.Named, Checksum: recovery.NamedChecksum);
        Mutants.Run(
            Mutant.OpeningNamesTheTorn,
            () => previous = (recovery.Highest, recovery.Top!.Header.Checksum),
            when: recovery.TopIsTorn
        );
        return new BatchHeader
        {
            Flags = BatchFlags.Opening | BatchFlags.Recovery,
            Number = Number,
            Previous = previous.Number,
            PreviousChecksum = previous.Checksum,
            Length = Length,
            RegionOffset = Batch.RoundUp8(HeaderLength),
        };
    }

    private void Add(PartitionLog log, BatchOp op)
    {
        op.Partition = log.Number;
        log.Facts.Apply(op);
        _changes.Add(op);
    }
}
