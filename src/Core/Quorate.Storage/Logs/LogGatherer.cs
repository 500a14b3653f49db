namespace Quorate.Storage;

/// <summary>
/// Turns the changes of one log into records of the current batch (storage.md §1.4), and applies each record to the log's facts, index and
/// staged entries.
/// </summary>
internal sealed class LogGatherer(int partition, BatchQueue batches, EntryIndex log, StagedEntries stagedEntries)
{
    /// <summary>The maximum encoded size of one entry of a mark.</summary>
    private const int MarkBytes = 16;

    private ulong _runBatch; // the batch in which the last run of this log can still grow, or 0
    private int _runOp;

#if MUTANTS
    private readonly SortedDictionary<long, ulong> _writtenTerms = []; // the term that each index was written under
#endif

    /// <summary>Gets the facts as of the last gathered record.</summary>
    public PartitionFacts Facts { get; } = new(partition);

    /// <summary>Gets the bytes of journal that this log has caused: its entries, and its share of the headers.</summary>
    public long WrittenBytes { get; private set; }

    public void CountWritten(long bytes) => WrittenBytes += bytes;

    /// <summary>Makes the next entry start a new record.</summary>
    public void EndRun() => _runBatch = 0;

    public void Promise(in Promise promise) => AddFact(new BatchOp { Kind = OpKind.Promise, Promise = promise }, urgent: true);

    public void Append(long first, ulong term, ReadOnlySpan<Entry> entries)
    {
        if (entries.Length == 0)
            AddFact(BatchOp.Cut(first), urgent: true);
        if (first <= log.Map.Last)
            log.TruncateAfter(first - 1);
        AddEntries(OpKind.Append, first, term, entries);
    }

    public void Put(long first, ulong term, ReadOnlySpan<Entry> entries)
    {
        EndRun();
        AddEntries(OpKind.Put, first, term, entries);
    }

    public void Stage(long first, ulong term, ReadOnlySpan<Entry> entries)
    {
        EndRun();
        if (entries.Length == 0)
        {
            AddStagedCut(first);
            stagedEntries.DropFrom(first);
        }
        AddEntries(OpKind.Stage, first, term, entries);
    }

    public void Stamp(long first, long last, ulong term)
    {
        AddFact(BatchOp.Stamp(first, last, term), urgent: false);
        log.Map.Stamp(first, last, term);
    }

    public void Cut(long first)
    {
        AddFact(BatchOp.Cut(first), urgent: true);
        log.TruncateAfter(first - 1);
    }

    public void LogBegin(long index, ulong term, in SnapshotIdentity snapshot)
    {
        AddFact(BatchOp.LogBegin(index, term, snapshot), urgent: true);
        log.BeginAt(index, term);
    }

    /// <summary>Switches to an installed snapshot, and changes the promise in the same batch.</summary>
    public void Install(in Promise promise, in SnapshotIdentity snapshot, bool keepTail, ConfigurationAt? configuration)
    {
        batches.Gathering(0, 2);
        AddChangedPromise(promise);
        AddFact(BatchOp.Switch(snapshot, keepTail), urgent: true);
        if (configuration is not null)
            AddFact(BatchOp.Of(partition, configuration), urgent: true);
        log.RestartAt(snapshot, keepTail);
    }

    /// <summary>
    /// Truncates the log and adopts the staged entries in one batch, so that a crash leaves both or neither (storage.md §1.4). Staged
    /// configurations are recorded at this point.
    /// </summary>
    public void AdoptStaged(in Promise promise)
    {
        if (stagedEntries.Runs.IsEmpty)
        {
            batches.Gathering(0, 2);
            AddChangedPromise(promise);
            AddFact(new BatchOp { Kind = OpKind.Switch }, urgent: true);
            return;
        }
        var configurations = StagedConfigurations(out int encodedBytes);
        batches.Gathering(0, 3 + configurations.Count, encodedBytes);
        AddChangedPromise(promise);
        AddAdoptionCut();
        AddFact(new BatchOp { Kind = OpKind.Switch }, urgent: true);
        foreach (var c in configurations)
            AddFact(BatchOp.Of(partition, c), urgent: true);
        log.Adopt(stagedEntries.Runs);
        stagedEntries.Clear();
    }

    /// <summary>Rewrites an entry at the head of the journal (§1.5).</summary>
    public void Move(long index, in EntryView entry, bool staged) =>
        AddEntry(OpKind.Moved, index, entry.Term, entry.Kind, entry.Checksum, entry.Payload, staged);

    /// <summary>Adds an entry that was damaged after it was written to the mark, as recovery would.</summary>
    public void MarkDamaged(long index)
    {
        log.Map.TryTermOf(index, out ulong term);
        Facts.AddDamage(term, index);
        var mark = Facts.Mark.ToArray();
        var batch = batches.Gathering(0, 1, MarkBytes * mark.Length);
        batch.Add(partition, OpKind.Mark, MarkBytes * mark.Length).Mark = mark;
        batch.Urgent = true;
        log.SetDamaged(index);
    }

    private void AddFact(in BatchOp op, bool urgent)
    {
        int variable = op.Configuration?.Encode().Length ?? 0;
        var batch = batches.Gathering(0, 1, variable);
        ref var added = ref batch.Add(partition, op.Kind, variable);
        added = op with { Partition = partition };
        batch.Urgent |= urgent;
        Facts.Apply(added);
        if (op.Kind != OpKind.Promise && op.Kind != OpKind.Configuration)
            EndRun();
    }

    /// <summary>Adds a promise that changes together with the log. The caller has ensured that both fit in the current batch.</summary>
    private void AddChangedPromise(in Promise promise)
    {
        if (promise != default)
            Promise(promise);
    }

    /// <summary>Records that the staged entries from an index on are discarded. A run with entries implies this by itself.</summary>
    private void AddStagedCut(long first)
    {
#if MUTANTS
        if (Mutants.On(Mutant.StagedNothingUnsaid))
            return;
#endif
        AddFact(BatchOp.Cut(first, staged: true), urgent: true);
    }

    /// <summary>Records the index at which an adoption truncates the log, because recovery may find the staged run moved.</summary>
    private void AddAdoptionCut()
    {
#if MUTANTS
        if (Mutants.On(Mutant.AdoptionUnsaid))
            return;
#endif
        AddFact(BatchOp.Cut(stagedEntries.Runs[0].First), urgent: true);
    }

    /// <summary>Returns the staged configurations that no snapshot covers.</summary>
    private List<ConfigurationAt> StagedConfigurations(out int encodedBytes)
    {
        var configurations = new List<ConfigurationAt>();
        encodedBytes = 0;
        foreach (var run in stagedEntries.Runs)
        foreach (var c in run.Configurations)
        {
            if (c.Index <= log.Map.BeginIndex)
                continue;
            configurations.Add(c);
            encodedBytes += c.Configuration.Encode().Length;
        }
        return configurations;
    }

    private void AddEntries(OpKind kind, long first, ulong term, ReadOnlySpan<Entry> entries)
    {
        for (int i = 0; i < entries.Length; i++)
        {
            ref readonly var entry = ref entries[i];
            AddEntry(kind, first + i, term, entry.Kind, entry.Payload.Checksum, entry.Payload.Span, staged: kind == OpKind.Stage);
        }
    }

    /// <summary>Adds one entry to the log's current run, or starts a new run.</summary>
    private void AddEntry(OpKind kind, long index, ulong term, EntryKind entryKind, uint checksum, ReadOnlySpan<byte> payload, bool staged)
    {
        int bytes = EntryRecord.BytesOf(payload.Length);
        var configuration = entryKind == EntryKind.Configuration && kind != OpKind.Moved ? ClusterConfiguration.Decode(payload) : null;
        var batch = batches.Gathering(bytes, configuration is null ? 1 : 2, configuration is null ? 0 : payload.Length);
        int at = batch.RegionLength;
        EntryRecord.Write(batches.TakeRegion(batch, bytes), partition, index, entryKind, checksum, payload);
        batch.Ordinary |= kind != OpKind.Moved;
        batch.Urgent |= kind == OpKind.Moved;
        WrittenBytes += bytes;
        if (!TryGrowRun(batch, kind, index, term, at, bytes))
            BeginRun(batch, kind, index, term, at, bytes, staged);
        if (!staged && kind != OpKind.Append)
            ApplyOverwrite(kind, index);
        Place(kind, index, term, payload.Length, new Position((uint)batch.Number, (uint)at), staged);
        if (configuration is not null)
            AddConfiguration(batch, index, configuration, payload.Length, staged);
    }

    private bool TryGrowRun(Batch batch, OpKind kind, long index, ulong term, int at, int bytes)
    {
        if (_runBatch != batch.Number)
            return false;
        ref var run = ref batch.Ops[_runOp];
        if (run.Kind != kind || run.Term != term || run.Last != index - 1 || run.Offset + run.Length != at)
            return false;
        run.Last = index;
        run.Length += bytes;
        return true;
    }

    private void BeginRun(Batch batch, OpKind kind, long index, ulong term, int at, int bytes, bool staged)
    {
        ref var op = ref batch.Add(partition, kind);
        op.Flag = staged && kind == OpKind.Moved;
        Mutants.Swap(Mutant.MovedStagedAsLog, ref op.Flag, false);
        op.First = op.Last = index;
        op.Term = term;
#if MUTANTS
        if (Mutants.On(Mutant.MovedUnderOldStamp) && kind == OpKind.Moved && !staged)
            op.Term = _writtenTerms.GetValueOrDefault(index, term);
#endif
        Rules.Reached(Rule.RunMoved, kind == OpKind.Moved && !staged);
        Rules.Reached(Rule.StagedRunMoved, kind == OpKind.Moved && staged);
        op.Offset = at;
        op.Length = bytes;
        _runBatch = batch.Number;
        _runOp = batch.OpCount - 1;
        if (kind == OpKind.Append)
            Facts.Apply(op);
    }

    /// <summary>Applies one put or moved entry to the facts. Unlike an append, each entry of such a run has its own effect.</summary>
    private void ApplyOverwrite(OpKind kind, long index) =>
        Facts.Apply(
            new BatchOp
            {
                Kind = kind,
                First = index,
                Last = index,
            }
        );

    private void Place(OpKind kind, long index, ulong term, int payloadBytes, Position position, bool staged)
    {
#if MUTANTS
        if (kind != OpKind.Moved)
            _writtenTerms[index] = term;
#endif
        if (!staged)
            log.Set(index, term, payloadBytes, position);
        else if (kind == OpKind.Moved)
            stagedEntries.Move(index, position);
        else
            stagedEntries.Add(index, term, payloadBytes, position);
    }

    /// <summary>Repeats a configuration entry in the header of its batch. A staged one is recorded when it is adopted.</summary>
    private void AddConfiguration(Batch batch, long index, ClusterConfiguration configuration, int encodedBytes, bool staged)
    {
        if (staged)
        {
            stagedEntries.AddConfiguration(new ConfigurationAt(index, configuration));
            return;
        }
        ref var record = ref batch.Add(partition, OpKind.Configuration, encodedBytes);
        record.First = index;
        record.Configuration = configuration;
        Facts.Apply(record);
    }
}
