namespace Quorate.Runtime.Groups;

/// <summary>
/// The open partitions of a member, ordered by number. A turn visits only the active ones (partitions.md §2). A partition that only waits
/// for a deadline is parked until that deadline, or until its <see cref="WorkSignal"/> is raised.
/// </summary>
internal sealed class OpenPartitions
{
    private readonly List<Partition> _all = [];
    private int[] _numbers = [];
    private long[] _visitAt = [];
    private long[] _wakeAt = [];

    public IReadOnlyList<Partition> All => _all;

    /// <summary>Gets the partitions that are not parked. None may be added or removed during the enumeration.</summary>
    public ActiveEnumerator Active => new(this);

    /// <summary>Gets the sum, over all turns, of the partitions that were active.</summary>
    public long Visits { get; private set; }

    /// <summary>Gets or sets a value indicating whether the total memory use of the partitions may have changed.</summary>
    public bool HasUnmeasured { get; set; }

    public Partition? Find(int number) => _numbers.AsSpan().BinarySearch(number) is >= 0 and var index ? _all[index] : null;

    public void Add(Partition partition)
    {
        _all.Insert(~_numbers.AsSpan().BinarySearch(partition.Number), partition);
        Reindex();
    }

    public void Remove(Partition partition)
    {
        _all.Remove(partition);
        Reindex();
    }

    /// <summary>Activates the partitions whose deadline has been reached.</summary>
    public void ActivateDue(Instant now)
    {
        foreach (ref long visitAt in _visitAt.AsSpan())
            if (visitAt <= now.Micros)
                visitAt = WorkSignal.Raised;
    }

    /// <summary>Ends a turn by parking every active partition that only waits for a deadline.</summary>
    public void ParkIdle()
    {
        for (int i = NextActive(0); i >= 0; i = NextActive(i + 1))
        {
            Visits++;
            HasUnmeasured |= _all[i].Measured is null;
            if (_all[i].OnlyWaits)
                (_visitAt[i], _wakeAt[i]) = _all[i].Deadlines;
        }
    }

    public long NextWake(long pauseMicros)
    {
        long wake = Instant.Never;
        for (int i = 0; i < _visitAt.Length; i++)
            wake = Math.Min(wake, _visitAt[i] == WorkSignal.Raised ? _all[i].NextWake(pauseMicros) : _wakeAt[i]);
        return wake;
    }

    /// <summary>Checks that no source of work has failed to raise the signal.</summary>
    public void CheckInvariants()
    {
        for (int i = 0; i < _all.Count; i++)
            Invariant.That(
                _visitAt[i] == WorkSignal.Raised || (_all[i].OnlyWaits && _all[i].Deadlines == (_visitAt[i], _wakeAt[i])),
                "ParkedPartitionHasNoWork",
                $"partition {_numbers[i]}"
            );
    }

    private int NextActive(int from) => Array.IndexOf(_visitAt, WorkSignal.Raised, from);

    private void Reindex()
    {
        _numbers = [.. _all.Select(static p => p.Number)];
        _visitAt = new long[_all.Count];
        _wakeAt = new long[_all.Count];
        HasUnmeasured = true;
        Array.Fill(_visitAt, WorkSignal.Raised);
        for (int i = 0; i < _all.Count; i++)
            _all[i].Sessions.Signal.Attach(_visitAt, i);
    }

    public struct ActiveEnumerator(OpenPartitions partitions)
    {
        private int _index = -1;

        public readonly Partition Current => partitions._all[_index];

        public readonly ActiveEnumerator GetEnumerator() => this;

        public bool MoveNext() => (_index = partitions.NextActive(_index + 1)) >= 0;
    }
}
