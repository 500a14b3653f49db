namespace Quorate.Storage;

/// <summary>
/// Copies live entries to the head of the journal, so that a small partition does not pin the oldest segment (storage.md §1.5, §3.2).
/// </summary>
internal sealed partial class PartitionLog
{
    /// <summary>Payload bytes and entries that are fetched at once.</summary>
    private const long FetchBytes = 256 * 1024;
    private const int FetchEntries = 4096;

    private ulong _movesUpTo; // 0 if no move is in progress
    private long _movesFrom; // the entries below it have been moved
    private bool _movesSlowly;
    private EntryFetch? _moving,
        _movingStaged;

    /// <summary>
    /// Rewrites every live entry up to a batch at the head, under its latest stamp (§1.5). Entries that are not cached are read first, and
    /// keep their old position until then. Each entry is copied in its state at that time.
    /// </summary>
    /// <param name="upTo">The last batch to move.</param>
    /// <param name="slowly">Whether to limit the move to a share of all writes, for a large log.</param>
    internal void Move(ulong upTo, bool slowly = false)
    {
        if (upTo != _movesUpTo)
            _movesFrom = Map.First;
        (_movesUpTo, _movesSlowly) = (upTo, slowly);
        if (!ContinueMove())
            _journal.Mover.ResumeLater(this);
    }

    internal bool IsMoving => _movesUpTo != 0;

    /// <summary>Continues a move. Returns false while it waits for a disk read or for its share of writes.</summary>
    internal bool ContinueMove()
    {
        bool done = MoveLog() && MoveStaged();
        _runBatch = 0; // nothing else grows out of a moved run
        if (!done)
            return false;
        _movesUpTo = 0;
        _moving?.Trim(ReadAheadBytes);
        return true;
    }

    private bool MoveLog()
    {
        for (long i = Math.Max(_movesFrom, Map.First); i <= Map.Last; i++)
        {
            _movesFrom = i;
            if (!Moves(_positions[i]))
                continue;
            if (_movesSlowly && !_journal.Mover.TryCharge(EntryRecord.BytesOf(PayloadBytesOf(i, staged: false))))
                return false;
            var read = (_moving ?? (IEntrySource)this).Read(i, out var entry);
            if (read == EntryRead.Later)
            {
                _moving ??= new EntryFetch(this);
                long last = Math.Min(Map.LastWithin(i, Math.Min(FetchBytes, ReadAheadBytes)), i + FetchEntries - 1);
                if (!_moving.IsReading)
                    _moving.Begin(i, last);
                read = _moving.Read(i, out entry);
            }
            if (read == EntryRead.Later)
                return false;
            if (read == EntryRead.Here)
                GatherEntry(OpKind.Moved, i, entry.Term, entry.Kind, entry.Checksum, entry.Payload, staged: false);
            else
                LoseEntry(i);
        }
        _runBatch = 0; // a staged run must not grow out of one of the log
        return true;
    }

    /// <summary>
    /// Marks an entry that was damaged after it was written as lost, as recovery would. Otherwise it would pin its segment forever.
    /// </summary>
    private void LoseEntry(long index)
    {
        Map.TryTermOf(index, out ulong term);
        _facts.AddDamage(term, index);
        var mark = _facts.Mark.ToArray();
        var batch = _journal.Gathering(0, 1, MarkBytes * mark.Length);
        batch.Add(Number, OpKind.Mark, MarkBytes * mark.Length).Mark = mark;
        batch.Urgent = true;
        Release(_positions[index]);
        _positions[index] = Position.Damaged;
    }

    /// <summary>The maximum encoded size of one entry of a mark.</summary>
    private const int MarkBytes = 16;

    private bool MoveStaged()
    {
        foreach (var s in _staged)
            for (int k = 0; k < s.Positions.Count; k++)
            {
                if (!Moves(s.Positions[k]))
                    continue;
                long i = s.First + k;
                var read = _movingStaged?.Read(i, out var entry) ?? ReadStaged(i, out entry);
                if (read == EntryRead.Later)
                {
                    _movingStaged ??= new EntryFetch(this, staged: true);
                    if (!_movingStaged.IsReading)
                        _movingStaged.Begin(i, StagedWithin(s, k));
                    read = _movingStaged.Read(i, out entry);
                }
                if (read == EntryRead.Later)
                    return false;
                if (read == EntryRead.Here)
                    GatherEntry(OpKind.Moved, i, entry.Term, entry.Kind, entry.Checksum, entry.Payload, staged: true);
            }
        return true;
    }

    private static long StagedWithin(StagedRun run, int first)
    {
        int last = first;
        for (long bytes = run.Lengths[first]; last + 1 < run.Lengths.Count && bytes + run.Lengths[last + 1] <= FetchBytes; last++)
            bytes += run.Lengths[last + 1];
        return run.First + last;
    }

    private bool Moves(Position position) => !position.IsDamaged && _journal.Table.NumberOf(position.Batch) <= _movesUpTo;
}
