namespace Quorate.Storage;

/// <summary>
/// The reserve (storage.md §3.3): a preallocated file as large as the largest state plus some slack, so that a full disk can never prevent
/// a snapshot. A replaced snapshot's file becomes the next reserve. While the reserve cannot grow, the journal reports low space.
/// </summary>
internal sealed partial class SnapshotStore
{
    private const long ReserveRetryMicros = 1_000_000;
    private IDiskFile? _reserve;
    private long _reserveBytes;
    private GrowReserveWork? _growing;
    private FormerSnapshot? _becoming;
    private long _reserveRetryAt = Instant.Never;
    private readonly SortedList<int, long> _stateBytes = [];
    private long _largestState;

    /// <summary>Gets the size of the reserve, which is 0 while a snapshot is being written into it.</summary>
    public long ReserveBytes => _reserve is null ? 0 : _reserveBytes;

    /// <summary>Gets the bytes that the states of all partitions would encode to.</summary>
    internal long StateBytes { get; private set; }

    /// <summary>Records the encoded size of a partition's state, which hosts pass to <see cref="PartitionLog.SnapshotDue"/>.</summary>
    internal void SetStateBytes(int partition, long bytes)
    {
        if (_stateBytes.TryGetValue(partition, out long before) && before == bytes)
            return;
        _stateBytes[partition] = bytes;
        StateBytes += bytes - before;
        _largestState = 0;
        foreach (long b in _stateBytes.Values)
            _largestState = Math.Max(_largestState, b);
    }

    /// <summary>Determines whether a new snapshot would release disk space, because a sixteenth of the data was deleted (§3.2).</summary>
    internal bool WouldShrink(int partition, long stateBytes) =>
        NewestFile(partition) is { } file && (file.StateBytes ?? file.Bytes) / 16 * 15 - Limits.BlockBytes > stateBytes;

    private long ReserveSlack => Math.Min(64L * 1024 * 1024, _options.SegmentBytes);

    private long ReserveNeeded
    {
        get
        {
            long bytes = _largestState + ReserveSlack;
            Mutants.Run(Mutant.ReserveAsLastSnapshot, () => bytes = _files.Count == 0 ? ReserveSlack : _files.Max(static f => f.Bytes));
            return bytes;
        }
    }

    private bool TakeReserve(bool own)
    {
        if (!own || _reserve is null || _growing is not null)
            return false;
        _reserve.Dispose();
        _reserve = null;
        _reserveBytes = 0;
        return true;
    }

    private void PollReserve(Instant now)
    {
        if (_options.Level == StorageLevel.Memory || _growing is not null)
            return;
        bool inUse = false;
        foreach (var s in _sinks)
            inUse |= s.FromReserve;
        if (_reserve is not null && _reserveBytes >= ReserveNeeded && _becoming is null)
        {
            _journal.Ring.ReserveShort = false;
            _reserveRetryAt = Instant.Never;
            return;
        }
        if ((_reserve is null && _becoming is null && inUse) || (_reserveRetryAt != Instant.Never && now.Micros < _reserveRetryAt))
            return;
        // Grow in steps with some headroom, so that a growing state does not trigger an allocation with every write.
        // Once that has failed, the headroom alone must not keep writes refused.
        long step = _journal.Ring.ReserveShort ? Limits.BlockBytes : Math.Max(ReserveSlack / 4, Limits.BlockBytes),
            bytes = Math.Max(_reserveBytes, (ReserveNeeded + step) / step * step);
        _growing = new GrowReserveWork(_folder, _becoming, _reserve, bytes, minBytes: _largestState + SnapshotFormat.BlockBytes);
        _reserveRetryAt = Instant.Never;
        _growAt = now.Micros;
        _disk.Submit(DiskQueue.Background, _growing);
    }

    private long _growAt;

    private void Grown(GrowReserveWork work)
    {
        _growing = null;
        _becoming = null;
        _reserve = work.File;
        if (work.Failure is null)
        {
            _reserveBytes = work.Bytes;
            _journal.Ring.ReserveShort = false;
            return;
        }
        _reserveBytes = work.Reached; // the previous size may be that of another file
        Rules.Reached(Rule.ReserveNotGrown);
        if (!_journal.Ring.ReserveShort)
            _eventLog.Log(
                LogEvent.NoRoom,
                Severity.Warning,
                $"the disk space reserved for snapshots cannot be increased to {work.Bytes} bytes: {work.Failure.Message}"
            );
        bool isShort = _reserve is null || _reserveBytes < ReserveNeeded;
        Mutants.Swap(Mutant.ReserveUngrown, ref isShort, false);
        _journal.Ring.ReserveShort = isShort;
        _reserveRetryAt = _growAt + ReserveRetryMicros;
    }

    /// <summary>A replaced snapshot's file becomes the reserve when there is none.</summary>
    private bool TryMakeReserve(SnapshotFile file)
    {
        if (!TryMakeReserve(new FormerSnapshot(file.Path, file.File, null)))
            return false;
        _reserveBytes = file.Bytes;
        return true;
    }

    /// <summary>
    /// Turns the file of a failed snapshot back into the reserve if it came from there, so that a full disk keeps that space. Otherwise
    /// deletes it.
    /// </summary>
    private void GiveUp(SnapshotSink sink)
    {
        if (!sink.FromReserve || !TryMakeReserve(new FormerSnapshot(sink.PartPath, null, sink)))
            _disk.Submit(DiskQueue.Background, new DropSnapshotWork(sink, null, sink.PartPath));
    }

    private bool TryMakeReserve(FormerSnapshot former)
    {
        if (_options.Level == StorageLevel.Memory || _reserve is not null || _becoming is not null || _growing is not null)
            return false;
        _becoming = former;
        return true;
    }
}
