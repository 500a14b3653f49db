namespace Quorate.Storage;

/// <summary>Gathering: copies a core's writes into the current batch, and updates the log map and positions (storage.md §1.4).</summary>
internal sealed partial class PartitionLog
{
    /// <summary>Stored entries that are not part of the log yet.</summary>
    private sealed record StagedRun(long First, ulong Term, List<Position> Positions, List<int> Lengths)
    {
        /// <summary>Gets the configurations among them, which take effect when the run is adopted.</summary>
        public List<ConfigurationAt> Configurations { get; } = [];
    }

    private readonly List<StagedRun> _staged = [];
    private ulong _runBatch; // where the last run of this partition can still grow
    private int _runOp;

    /// <summary>
    /// Gets or sets whether appends may wait for the next sync, because they are already decided and can be rebuilt from records.
    /// </summary>
    public bool AppendsMayWait { get; set; }

    /// <summary>Gathers one write. Writes must arrive in ticket order.</summary>
    public void Gather(in OutboxAction persist, ReadOnlySpan<Entry> entries)
    {
        Check(persist, entries);
        _journal.IsHalfGathered = true;
        switch (persist.Persist)
        {
            case PersistKind.Promise:
                GatherFact(new BatchOp { Kind = OpKind.Promise, Promise = persist.Promise }, urgent: true);
                break;
            case PersistKind.Append:
                bool deferrable = AppendsMayWait && _journal.IsDeferrable;
                GatherRun(OpKind.Append, persist.First, persist.Term, entries);
                _journal.IsDeferrable = deferrable;
                break;
            case PersistKind.Put:
                GatherRun(OpKind.Put, persist.First, persist.Term, entries);
                break;
            case PersistKind.Stage:
                GatherRun(OpKind.Stage, persist.First, persist.Term, entries);
                break;
            case PersistKind.Stamp:
                GatherFact(
                    new BatchOp
                    {
                        Kind = OpKind.Stamp,
                        First = persist.First,
                        Last = persist.Last,
                        Term = persist.Term,
                    },
                    urgent: false
                );
                Map.Stamp(persist.First, persist.Last, persist.Term);
                break;
            case PersistKind.Cut:
                GatherFact(new BatchOp { Kind = OpKind.Cut, First = persist.First }, urgent: true);
                Truncate(persist.First - 1);
                break;
            case PersistKind.Switch:
                GatherSwitch(persist);
                break;
            case PersistKind.LogBegin:
                GatherFact(
                    new BatchOp
                    {
                        Kind = OpKind.LogBegin,
                        First = persist.First,
                        Term = persist.Term,
                        Snapshot = persist.Snapshot,
                    },
                    urgent: true
                );
                BeginAt(persist.First, persist.Term);
                break;
            case PersistKind.Record:
                _journal.Partition(Number | RecordsBit).GatherRun(OpKind.Append, persist.First, RecordTerm, entries);
                break;
            case PersistKind.RecordsFrom:
                _journal.Partition(Number | RecordsBit).ReleaseRecords(persist.First);
                break;
        }
        (_journal.Current ?? _journal.Gathering(0, 0)).Touch(this, persist.Ticket);
        _journal.IsHalfGathered = false;
    }

    private void GatherFact(in BatchOp op, bool urgent)
    {
        int variable = op.Configuration?.Encode().Length ?? 0;
        var batch = _journal.Gathering(0, 1, variable);
        ref var added = ref batch.Add(Number, op.Kind, variable);
        added = op with { Partition = Number };
        batch.Urgent |= urgent;
        _facts.Apply(added);
        if (op.Kind != OpKind.Promise && op.Kind != OpKind.Configuration)
            _runBatch = 0;
    }

    private void GatherSwitch(in OutboxAction persist)
    {
        var snapshot = persist.Snapshot;
        if (snapshot.IsNone)
        {
            GatherAdoption(persist.Promise);
            return;
        }
        bool keepTail = persist.KeepTail && TailStaysAbove(snapshot); // record the outcome, so that recovery keeps no discarded tail
        _journal.Gathering(0, 2);
        GatherPromise(persist.Promise);
        GatherFact(
            new BatchOp
            {
                Kind = OpKind.Switch,
                Flag = keepTail,
                Snapshot = snapshot,
            },
            urgent: true
        );
        if (_journal.InstalledConfiguration(Number, persist.Body) is { } at)
            GatherFact(BatchOp.Of(Number, at), urgent: true);
        if (keepTail)
            BeginAt(snapshot.Index, snapshot.Term);
        else
            EmptyAt(snapshot.Index, snapshot.Term);
        BaseLost = false;
        SetNewestSnapshot(snapshot, WrittenMark);
        _journal.Switched(Number, persist.Body);
    }

    /// <summary>
    /// Determines whether the entries after a snapshot are kept. They are if the log matches the snapshot, and always if each entry is a
    /// separate vote that others may rely on (paxos.md §4.5.3).
    /// </summary>
    internal bool TailStaysAbove(in SnapshotIdentity snapshot) =>
        Map.Matches(snapshot.Index, snapshot.Term) || (EntriesAreVotes && Map.Last > snapshot.Index);

    private bool EntriesAreVotes =>
        Number == 0 ? _journal.Options.EntriesAreVotes : _journal.Assignments.Find(Number) is { EntriesAreVotes: true };

    /// <summary>Adds a promise that changes together with the log. The caller has ensured that both fit in the current batch.</summary>
    private void GatherPromise(in Promise promise)
    {
        if (promise != default)
            GatherFact(new BatchOp { Kind = OpKind.Promise, Promise = promise }, urgent: true);
    }

    private void GatherRun(OpKind kind, long first, ulong term, ReadOnlySpan<Entry> entries)
    {
        if (kind == OpKind.Append && entries.Length == 0)
            GatherFact(new BatchOp { Kind = OpKind.Cut, First = first }, urgent: true);
        if (kind != OpKind.Append)
            _runBatch = 0;
        else if (first <= Map.Last)
            Truncate(first - 1);
        if (kind == OpKind.Stage && entries.Length == 0)
        {
#if MUTANTS
            if (!Mutants.On(Mutant.StagedNothingUnsaid))
#endif
                GatherFact(
                    new BatchOp
                    {
                        Kind = OpKind.Cut,
                        Flag = true,
                        First = first,
                    },
                    urgent: true
                );
            DropStagedFrom(first);
        }
        for (int i = 0; i < entries.Length; i++)
        {
            ref readonly var payload = ref entries[i];
            GatherEntry(kind, first + i, term, payload.Kind, payload.Payload.Checksum, payload.Payload.Span, staged: kind == OpKind.Stage);
        }
    }

    /// <summary>Adds one entry to the partition's current run, or starts a new run.</summary>
    private void GatherEntry(OpKind kind, long index, ulong term, EntryKind what, uint checksum, ReadOnlySpan<byte> payload, bool staged)
    {
        int bytes = EntryRecord.BytesOf(payload.Length);
        var configuration = what == EntryKind.Configuration && kind != OpKind.Moved ? ClusterConfiguration.Decode(payload) : null;
        var batch = _journal.Gathering(bytes, configuration is null ? 1 : 2, configuration is null ? 0 : payload.Length);
        int at = batch.RegionLength;
        EntryRecord.Write(_journal.TakeRegion(batch, bytes), Number, index, what, checksum, payload);
        batch.Ordinary |= kind != OpKind.Moved;
        batch.Urgent |= kind == OpKind.Moved;
        CountWritten(bytes);
        if (!TryGrowRun(batch, kind, index, term, at, bytes))
        {
            ref var op = ref batch.Add(Number, kind);
            op.Flag = staged && kind == OpKind.Moved;
            op.First = op.Last = index;
            op.Term = term;
#if MUTANTS
            if (kind == OpKind.Moved && Mutants.On(Mutant.MovedUnderOldStamp) && !staged && _born.TryGetValue(index, out ulong born))
                op.Term = born;
            if (Mutants.On(Mutant.MovedStagedAsLog))
                op.Flag = false;
#endif
            Rules.Reached(Rule.RunMoved, kind == OpKind.Moved && !staged);
            Rules.Reached(Rule.StagedRunMoved, kind == OpKind.Moved && staged);
            op.Offset = at;
            op.Length = bytes;
            _runBatch = batch.Number;
            _runOp = batch.OpCount - 1;
            if (kind == OpKind.Append)
                _facts.Apply(op);
        }
        if (!staged && kind != OpKind.Append)
            _facts.Apply(
                new BatchOp
                {
                    Kind = kind,
                    First = index,
                    Last = index,
                }
            );
        Place(kind, index, term, payload.Length, new Position((uint)batch.Number, (uint)at), batch.Number, staged);
        if (configuration is null)
            return;
        if (staged)
        {
            _staged[^1].Configurations.Add(new ConfigurationAt(index, configuration)); // recorded at adoption
            return;
        }
        ref var record = ref batch.Add(Number, OpKind.Configuration, payload.Length);
        record.First = index;
        record.Configuration = configuration;
        _facts.Apply(record);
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

#if MUTANTS
    private readonly SortedDictionary<long, ulong> _born = []; // the term that an index was written under
#endif

    /// <summary>Updates the map and the positions for one record.</summary>
    private void Place(OpKind kind, long index, ulong term, int payloadBytes, Position position, ulong number, bool staged)
    {
        _journal.Table[number].Live++;
#if MUTANTS
        if (kind != OpKind.Moved)
            _born[index] = term;
#endif
        if (staged)
        {
            if (kind == OpKind.Moved)
                MoveStaged(index, position);
            else
                Stage(index, term, payloadBytes, position);
            return;
        }
        if (index == Map.Last + 1)
        {
            if (Map.IsEmpty && _positions.Count == 0)
                _positions.Reset(index);
            Map.Append(term, payloadBytes);
            _positions.Append(position);
            return;
        }
        Release(_positions[index]);
        _positions[index] = position;
        _unordered = true;
        Map.Put(index, term, payloadBytes);
    }

    private void Truncate(long last)
    {
        if (last >= Map.Last)
            return;
        for (long i = Math.Max(last, Map.BeginIndex) + 1; i <= Map.Last; i++)
            Release(_positions[i]);
        _positions.DropLast(Map.Last - Math.Max(last, Map.BeginIndex));
        Map.TruncateAfter(Math.Max(last, Map.BeginIndex));
    }

    internal void BeginAt(long index, ulong term)
    {
        if (index > Map.Last)
        {
            EmptyAt(index, term);
            return;
        }
        long gone = index - Map.BeginIndex;
        if (gone <= 0)
            return;
        for (long i = Map.First; i <= index; i++)
            Release(_positions[i]);
        _positions.DropFirst(gone);
        Map.BeginAt(index, term);
    }

    internal void EmptyAt(long index, ulong term)
    {
        for (long i = Map.First; i <= Map.Last; i++)
            Release(_positions[i]);
        Map.Reset(index, term);
        _positions.Reset(index + 1);
        _unordered = false;
    }

    /// <summary>Discards the log of an ended partition, so that it pins no segment. Recovery ignores its later header records.</summary>
    internal void Forget()
    {
        while (_staged.Count > 0)
            DropStagedFrom(_staged[0].First);
        EmptyAt(Map.BeginIndex, Map.BeginTerm);
        _runBatch = 0;
        ForgottenIn = _journal.NewestNumber;
    }

    /// <summary>Gets the last batch that can hold operations on this log, once it is forgotten.</summary>
    internal ulong ForgottenIn { get; private set; }

    private void Release(Position position)
    {
        if (!position.IsDamaged)
            _journal.Table[_journal.Table.NumberOf(position.Batch)].Live--;
    }
}
