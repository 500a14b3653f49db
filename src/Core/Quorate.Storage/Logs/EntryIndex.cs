namespace Quorate.Storage;

/// <summary>
/// Maps each index of a log to its term, size and position in the journal. Every position that it holds counts as a live entry of its
/// batch, which keeps that batch needed (storage.md §1.5).
/// </summary>
internal sealed class EntryIndex(BatchTable table)
{
    private readonly Positions _positions = new();
    private bool _isUnordered; // positions may not rise with the index, because something was put or moved

    public LogMap Map { get; } = new();

    /// <summary>Gets the position of an entry of the log.</summary>
    public Position this[long index] => _positions[index];

    public void Load(RecoveredPartition recovered)
    {
        Map.Reset(recovered.Facts.BeginIndex, recovered.Facts.BeginTerm);
        _positions.Reset(recovered.Facts.BeginIndex + 1);
        ulong newest = 0;
        foreach (var extent in recovered.Log.Log)
        {
            for (long i = extent.First; i <= extent.Last; i++)
            {
                var (position, length) = Position.In(extent, i);
                table.Retain(position);
                Map.Append(extent.Term, length);
                _positions.Append(position);
            }
            if (extent.IsDamaged)
                continue;
            _isUnordered |= extent.Batch < newest;
            newest = Math.Max(newest, extent.Batch);
        }
    }

    /// <summary>Finds the position and term of an entry, or returns false if the log does not have it.</summary>
    public bool TryLocate(long index, out Position position, out ulong term)
    {
        position = default;
        term = 0;
        if (index <= Map.BeginIndex || !Map.TryTermOf(index, out term))
            return false;
        position = _positions[index];
        return true;
    }

    /// <summary>Appends an entry, or replaces an existing one.</summary>
    public void Set(long index, ulong term, int payloadBytes, Position position)
    {
        table.Retain(position);
        if (index == Map.Last + 1)
        {
            if (Map.IsEmpty && _positions.Count == 0)
                _positions.Reset(index);
            Map.Append(term, payloadBytes);
            _positions.Append(position);
            return;
        }
        table.Release(_positions[index]);
        _positions[index] = position;
        _isUnordered = true;
        Map.Put(index, term, payloadBytes);
    }

    /// <summary>Keeps only the term and index of an entry whose bytes are damaged.</summary>
    public void SetDamaged(long index)
    {
        table.Release(_positions[index]);
        _positions[index] = Position.Damaged;
    }

    /// <summary>Replaces the log, from the first staged index on, with the staged runs. The caller then clears those runs.</summary>
    public void Adopt(ReadOnlySpan<StagedRun> runs)
    {
        TruncateAfter(runs[0].First - 1);
        _isUnordered = true;
        foreach (var run in runs)
            for (int k = 0; k < run.Positions.Count; k++)
            {
                long index = run.First + k;
                if (index <= Map.BeginIndex)
                    continue; // a snapshot already covers it
                Invariant.That(index == Map.Last + 1, "AStagedRunJoinsTheLog");
                if (_positions.Count == 0)
                    _positions.Reset(index);
                table.Retain(run.Positions[k]);
                Map.Append(run.Term, run.Lengths[k]);
                _positions.Append(run.Positions[k]);
            }
    }

    public void TruncateAfter(long last)
    {
        if (last >= Map.Last)
            return;
        last = Math.Max(last, Map.BeginIndex);
        Release(last + 1, Map.Last);
        _positions.DropLast(Map.Last - last);
        Map.TruncateAfter(last);
    }

    /// <summary>Starts the log after a snapshot, with or without the entries that follow the snapshot.</summary>
    public void RestartAt(in SnapshotIdentity snapshot, bool keepTail)
    {
        if (keepTail)
            BeginAt(snapshot.Index, snapshot.Term);
        else
            EmptyAt(snapshot.Index, snapshot.Term);
    }

    /// <summary>Drops the entries up to and including an index.</summary>
    public void BeginAt(long index, ulong term)
    {
        if (index > Map.Last)
        {
            EmptyAt(index, term);
            return;
        }
        long dropped = index - Map.BeginIndex;
        if (dropped <= 0)
            return;
        Release(Map.First, index);
        _positions.DropFirst(dropped);
        Map.BeginAt(index, term);
    }

    /// <summary>Drops all entries, and continues the log after an index.</summary>
    public void EmptyAt(long index, ulong term)
    {
        Release(Map.First, Map.Last);
        Map.Reset(index, term);
        _positions.Reset(index + 1);
        _isUnordered = false;
    }

    /// <summary>Returns the oldest batch that holds an entry, or the maximum value if none does. It scans an unordered log.</summary>
    public ulong OldestBatch()
    {
        ulong oldest = ulong.MaxValue;
        for (long i = Map.First; i <= Map.Last; i++, table.ScannedEntries++)
        {
            if (_positions[i] is not { IsDamaged: false } p)
                continue;
            oldest = Math.Min(oldest, table.NumberOf(p.Batch));
            if (!_isUnordered)
                break;
        }
        return oldest;
    }

    /// <summary>Returns the lowest index from which all entries are in batches that end at or after an offset of the journal.</summary>
    public long FirstWrittenSince(long journalOffset)
    {
        long low = Map.First;
        long high = Map.Last + 1;
        while (low < high)
        {
            long middle = low + (high - low) / 2;
            if (BatchEndOf(middle) >= journalOffset)
                high = middle;
            else
                low = middle + 1;
        }
        return low;
    }

    private long BatchEndOf(long index)
    {
        var position = _positions[index];
        if (position.IsDamaged)
            return 0;
        ref var place = ref table.LocationOf(position);
        return place.Segment is null ? long.MaxValue : place.Upto;
    }

    private void Release(long first, long last)
    {
        for (long i = first; i <= last; i++)
            table.Release(_positions[i]);
    }
}
