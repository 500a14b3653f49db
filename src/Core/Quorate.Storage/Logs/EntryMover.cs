namespace Quorate.Storage;

/// <summary>
/// Copies the live entries of one log to the head of the journal, so that a small partition does not pin the oldest segment (storage.md
/// §1.5, §3.2). <see cref="LogMover"/> decides when.
/// </summary>
internal sealed class EntryMover(
    BatchTable table,
    LogMover budget,
    EntryIndex log,
    StagedEntries stagedEntries,
    EntryReader reader,
    LogGatherer gatherer
)
{
    /// <summary>Payload bytes and entries that are fetched at once.</summary>
    private const long FetchBytes = 256 * 1024;
    private const int FetchEntries = 4096;

    private ulong _upTo; // the last batch to move, or 0 if no move is in progress
    private long _from; // the entries below it have been moved
    private bool _slowly;
    private EntryFetch? _fetch;
    private EntryFetch? _stagedFetch;

    public bool IsMoving => _upTo != 0;

    /// <summary>
    /// Starts rewriting every live entry up to a batch at the head, under its latest stamp (§1.5). Entries that are not cached are read
    /// first, and keep their old position until then. Each entry is copied in its state at that time.
    /// </summary>
    /// <param name="upTo">The last batch to move.</param>
    /// <param name="slowly">Whether to limit the move to a share of all writes, for a large log.</param>
    public void Begin(ulong upTo, bool slowly)
    {
        if (upTo != _upTo)
            _from = log.Map.First;
        _upTo = upTo;
        _slowly = slowly;
    }

    /// <summary>Continues a move. Returns false while it waits for a disk read, the next batch or its share of writes.</summary>
    public bool Continue()
    {
        bool done = MoveLog() && MoveStaged();
        gatherer.EndRun(); // nothing else grows out of a moved run
        if (!done)
            return false;
        _upTo = 0;
        _fetch?.Trim(reader.ReadAheadBytes);
        return true;
    }

    private bool MoveLog()
    {
        for (long i = Math.Max(_from, log.Map.First); i <= log.Map.Last; i++)
        {
            _from = i;
            if (!ShouldMove(log[i]))
                continue;
            if (!budget.HasCapacity || (_slowly && !budget.TryCharge(reader.RecordBytesOf(i, staged: false))))
                return false;
            var read = Read(i, out var entry);
            if (read == EntryRead.Later)
                return false;
            if (read == EntryRead.Here)
                Move(i, entry, staged: false);
            else
                gatherer.MarkDamaged(i); // otherwise it would pin its segment forever
        }
        gatherer.EndRun(); // a staged run must not grow out of one of the log
        return true;
    }

    private bool MoveStaged()
    {
        foreach (var run in stagedEntries.Runs)
            for (int k = 0; k < run.Positions.Count; k++)
            {
                if (!ShouldMove(run.Positions[k]))
                    continue;
                var read = ReadStaged(run, k, out var entry);
                if (read == EntryRead.Later)
                    return false;
                if (read == EntryRead.Here)
                    Move(run.First + k, entry, staged: true);
            }
        return true;
    }

    private void Move(long index, in EntryView entry, bool staged)
    {
        budget.CountMoved(Work.Lookup + entry.Payload.Length);
        gatherer.Move(index, entry, staged);
    }

    /// <summary>Reads an entry of the log. If it is not in memory, starts fetching it and the entries after it.</summary>
    private EntryRead Read(long index, out EntryView entry)
    {
        var read = _fetch?.Read(index, out entry) ?? reader.Read(index, staged: false, out entry);
        if (read != EntryRead.Later)
            return read;
        _fetch ??= new EntryFetch(reader, staged: false);
        long last = Math.Min(log.Map.LastWithin(index, Math.Min(FetchBytes, reader.ReadAheadBytes)), index + FetchEntries - 1);
        if (!_fetch.IsReading)
            _fetch.Begin(index, last);
        return _fetch.Read(index, out entry);
    }

    /// <summary>Reads entry <paramref name="k"/> of a staged run in the same way.</summary>
    private EntryRead ReadStaged(StagedRun run, int k, out EntryView entry)
    {
        long index = run.First + k;
        var read = _stagedFetch?.Read(index, out entry) ?? reader.Read(index, staged: true, out entry);
        if (read != EntryRead.Later)
            return read;
        _stagedFetch ??= new EntryFetch(reader, staged: true);
        if (!_stagedFetch.IsReading)
            _stagedFetch.Begin(index, LastToFetch(run, k));
        return _stagedFetch.Read(index, out entry);
    }

    private static long LastToFetch(StagedRun run, int first)
    {
        int last = first;
        for (long bytes = run.Lengths[first]; last + 1 < run.Lengths.Count && bytes + run.Lengths[last + 1] <= FetchBytes; last++)
            bytes += run.Lengths[last + 1];
        return run.First + last;
    }

    private bool ShouldMove(Position position) => !position.IsDamaged && table.NumberOf(position.Batch) <= _upTo;
}
