namespace Quorate.Storage;

/// <summary>Decides which logs are copied to the head of the journal, so that its oldest segment can be freed (storage.md §3.2).</summary>
internal sealed class LogMover(Journal journal)
{
    /// <summary>Moves of stuck logs may take up a quarter of all bytes written.</summary>
    private const int MovedShare = 4;

    private readonly List<PartitionLog> _waiting = []; // logs whose move waits for a read or for the budget
    private readonly List<PartitionLog> _small = []; // logs that are small enough to be moved
    private long _budget;
    private long _gatheredBytes;
    private long _polledAt;
    private bool _hasSubmitted;
    private ulong _vacatedUpTo;

    /// <summary>Gets the size up to which a log is moved: 1 MiB with the default 64 MiB segments.</summary>
    private long MaxEachBytes => journal.Options.SegmentBytes / 64;
    private long MaxTotalBytes => journal.Options.SegmentBytes;

    /// <summary>Continues the moves in progress. After a burst, also vacates each segment that becomes the oldest.</summary>
    public void Poll(Instant now)
    {
        if (_hasSubmitted && now.Micros != _polledAt) // one turn polls the journal many times
            (_gatheredBytes, _hasSubmitted) = (0, false);
        _polledAt = now.Micros;
        for (int i = _waiting.Count - 1; i >= 0; i--)
            if (_waiting[i].ContinueMove())
                _waiting.RemoveAt(i);
        // The next segment resets ReleasesSurplus, so these moves cannot keep causing each other.
        if (journal.Ring.ReleasesSurplus && !journal.LowSpace && journal.Ring.EndOfOldest > _vacatedUpTo)
            VacateOldest();
    }

    /// <summary>Resumes a log's move at a later poll.</summary>
    public void ResumeLater(PartitionLog log)
    {
        if (!_waiting.Contains(log))
            _waiting.Add(log);
    }

    public void Cancel(PartitionLog log) => _waiting.Remove(log);

    /// <summary>Gets whether this turn and the next batch take more moved entries. A whole segment at once would stall the member.</summary>
    public bool HasCapacity => _gatheredBytes < journal.Options.SegmentBytes / 32;

    public void CountMoved(int bytes) => _gatheredBytes += bytes;

    /// <summary>Begins the next batch, and adds a share of the written bytes to the budget for stuck logs.</summary>
    public void CountWritten(int bytes)
    {
        _hasSubmitted = true;
        _budget = Math.Min(_budget + bytes / MovedShare, journal.Options.SegmentBytes / MovedShare);
    }

    /// <summary>Charges a move to that budget, or returns false if the budget is spent.</summary>
    public bool TryCharge(int bytes)
    {
        if (_budget <= 0)
            return false;
        _budget -= bytes;
        return true;
    }

    /// <summary>Moves the small and the stuck logs out of the oldest segment, if at least two segments follow it.</summary>
    public void VacateOldest()
    {
        if (journal.Ring.UsedCount < 3)
            return;
        _vacatedUpTo = journal.Ring.EndOfOldest;
        SelectSmallLogs();
        foreach (var log in _small)
            if (log.OldestBatch() <= _vacatedUpTo)
                log.Move(_vacatedUpTo);
        foreach (var log in journal.Partitions)
        {
            if (_small.Contains(log) || log.IsMoving || !log.IsStuck())
                continue;
            bool moves = journal.Snapshots?.IsWriting(log.Number) != true; // a snapshot in progress frees more than a move would
            Mutants.Swap(Mutant.StuckLogStays, ref moves, false);
            if (moves)
                log.Move(_vacatedUpTo, slowly: true);
        }
    }

    /// <summary>
    /// Selects the small logs, as long as their total is small. Beyond that, the largest of them take a snapshot
    /// (<see cref="PartitionLog.SnapshotDue"/>), because otherwise they would keep rewriting each other.
    /// </summary>
    private void SelectSmallLogs()
    {
        long total = 0;
        _small.Clear();
        foreach (var log in journal.Partitions)
        {
            // Only the core releases records, and no snapshot frees them, so record logs may be moved at a much larger size.
            if (log.LiveBytes > (log.HoldsRecords ? MaxTotalBytes / 2 : MaxEachBytes))
                continue;
            _small.Add(log);
            total += log.LiveBytes;
        }
        if (total <= MaxTotalBytes)
            return;
        _small.Sort(static (a, b) => a.LiveBytes != b.LiveBytes ? b.LiveBytes.CompareTo(a.LiveBytes) : a.Number.CompareTo(b.Number));
        while (total > MaxTotalBytes)
        {
            total -= _small[0].LiveBytes;
            _small[0].AskForSnapshot();
            _small.RemoveAt(0);
        }
    }
}
