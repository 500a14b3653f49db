using System.Runtime.InteropServices;

namespace Quorate.Storage;

/// <summary>Consecutive staged entries of one term.</summary>
internal sealed class StagedRun(long first, ulong term)
{
    public long First { get; } = first;
    public ulong Term { get; } = term;
    public List<Position> Positions { get; } = [];
    public List<int> Lengths { get; } = [];

    /// <summary>Gets the configurations among them, which take effect when the run is adopted.</summary>
    public List<ConfigurationAt> Configurations { get; } = [];

    /// <summary>Gets the index after the last entry.</summary>
    public long End => First + Positions.Count;
}

/// <summary>
/// The entries that are stored, but join the log only when they are adopted (storage.md §1.4). The runs are contiguous and never empty, and
/// every position counts as a live entry of its batch.
/// </summary>
internal sealed class StagedEntries(BatchTable table)
{
    private readonly List<StagedRun> _runs = [];

    public ReadOnlySpan<StagedRun> Runs => CollectionsMarshal.AsSpan(_runs);

    /// <summary>Stages an entry, and discards the staged entries from its index on.</summary>
    public void Add(long index, ulong term, int payloadBytes, Position position)
    {
        table.Retain(position);
        DropFrom(index);
        var run = _runs.Count > 0 ? _runs[^1] : null;
        if (run is null || run.Term != term || run.End != index)
        {
            Invariant.That(run is null || run.End == index, "StagedRunsAreContiguous");
            run = new StagedRun(index, term);
            _runs.Add(run);
        }
        run.Positions.Add(position);
        run.Lengths.Add(payloadBytes);
    }

    /// <summary>Records that the last staged entry is a configuration.</summary>
    public void AddConfiguration(ConfigurationAt configuration) => _runs[^1].Configurations.Add(configuration);

    /// <summary>Changes the position of a staged entry that was rewritten at the head of the journal.</summary>
    public void Move(long index, Position position)
    {
        var run = RunWith(index)!;
        int k = (int)(index - run.First);
        table.Retain(position);
        table.Release(run.Positions[k]);
        run.Positions[k] = position;
    }

    /// <summary>Discards the staged entries from an index on.</summary>
    public void DropFrom(long index)
    {
        while (_runs.Count > 0 && _runs[^1] is var run && run.End > index)
        {
            table.Release(run.Positions[^1]);
            run.Positions.RemoveAt(run.Positions.Count - 1);
            run.Lengths.RemoveAt(run.Lengths.Count - 1);
            run.Configurations.RemoveAll(c => c.Index >= run.End);
            if (run.Positions.Count == 0)
                _runs.RemoveAt(_runs.Count - 1);
        }
    }

    /// <summary>Discards all staged entries.</summary>
    public void Clear()
    {
        foreach (var run in _runs)
        foreach (var position in run.Positions)
            table.Release(position);
        _runs.Clear();
    }

    /// <summary>Finds the position and term of a staged entry, or returns false if there is none.</summary>
    public bool TryLocate(long index, out Position position, out ulong term)
    {
        position = default;
        term = 0;
        if (RunWith(index) is not { } run)
            return false;
        position = run.Positions[(int)(index - run.First)];
        term = run.Term;
        return true;
    }

    public StagedRun? RunWith(long index)
    {
        foreach (var run in _runs)
            if (index >= run.First && index < run.End)
                return run;
        return null;
    }

    /// <summary>Returns the oldest batch that holds a staged entry, or the maximum value if none does.</summary>
    public ulong OldestBatch()
    {
        ulong oldest = ulong.MaxValue;
        foreach (var run in _runs)
        foreach (var position in run.Positions)
            oldest = Math.Min(oldest, table.NumberOf(position.Batch));
        return oldest;
    }
}
