using System.Globalization;

namespace Quorate.Simulation.Checkers;

/// <summary>An <see cref="Operation"/> of a <see cref="VersionedModel"/> in a form that needs no allocation.</summary>
/// <param name="Client">Who.</param>
/// <param name="Writes">A write; else a read.</param>
/// <param name="Value">What it wrote, or read.</param>
/// <param name="Expected">The version that a write was to fit; -1: any.</param>
/// <param name="Called">When it was asked for: order numbers of the world, from 1.</param>
/// <param name="Returned">When it was answered; <see cref="long.MaxValue"/>: never, and what follows means nothing.</param>
/// <param name="Done">False: a write that did not fit.</param>
/// <param name="Version">The version that the write made, or that was seen.</param>
internal readonly record struct VersionedOperation(int Client, bool Writes, long Value, long Expected, long Called, long Returned, bool Done, long Version)
{
    public bool Unknown => Returned == long.MaxValue;

    public static VersionedOperation Of(Operation o)
    {
        bool writes = o.Kind == VersionedModel.Write;
        return new(o.Client, writes, writes ? o.Input : o.Output, writes ? o.Input2 : -1, o.Called, o.Returned, !writes || o.Output == 1, o.Output2);
    }

    public Operation At(long key) => new()
    {
        Client = Client,
        Key = key,
        Kind = Writes ? VersionedModel.Write : VersionedModel.Read,
        Input = Writes ? Value : 0,
        Input2 = Expected,
        Called = Called,
        Returned = Returned,
        Output = Unknown ? 0 : !Writes ? Value : Done ? 1 : 0,
        Output2 = Unknown ? 0 : Version,
    };
}

/// <summary>
/// Checks <see cref="Linearizability"/> of one versioned register without a search. Every response includes its version, which fixes the
/// order of effects. The write and the readers of a version form a group, and no operation of a later group may return before one of an
/// earlier group is called. The checker therefore keeps one row per version. It requires that written values are unique, that refused
/// writes report the version, and that operations are added roughly in completion order. A counter is the special case whose count is its
/// version.
/// </summary>
/// <param name="valued">False for a counter.</param>
internal sealed class VersionedRegister(bool valued = true)
{
    private const int MaxAhead = 1 << 20; // a version that is so far above all others is no version
    private Row[] _rows = [new Row { Returned = long.MaxValue, FirstReturn = long.MaxValue, IsWritten = true }]; // the begin, which nobody wrote
    private int _count = 1;
    private long _first;  // the version of the first row: what stood below is settled
    private long _before; // the last call of everybody who made or saw a settled one
    private readonly List<VersionedOperation> _unanswered = []; // writes
    private long _writes;
    private string? _broken;

    private long Newest => _first + _count - 1;

    /// <summary>Takes an operation that ended, or that nobody waits for any more.</summary>
    public void Add(in VersionedOperation o)
    {
        if (o.Writes) _writes++;
        if (o.Unknown)
        {
            if (o.Writes) _unanswered.Add(o);
            return;
        }
        if (o.Version < 0 || !Fits(o)) Break($"{o} cannot be true by itself");
        else if (o.Version < _first) Break($"{o} saw an older version than somebody who had returned before it was called");
        else if (o.Version > Newest + MaxAhead) Break($"{o} saw a version that nobody can have made");
        else
        {
            if (o.Version > Newest) Reach(o.Version);
            AddTo(ref _rows[o.Version - _first], o);
        }
    }

    /// <summary>Why no order explains what was added; null when one does. To be asked once, at the end.</summary>
    public string? Check()
    {
        if (Newest > _writes) Break($"version {Newest} was seen, and {_writes} writes were asked for");
        Check(_count);
        return _broken;
    }

    /// <summary>
    /// Judges the versions to which nothing can be added any more, and forgets them. Every operation that was called before this moment was added; so these are all below the newest one that somebody had
    /// returned with by then, for whoever is still to come was called later, and must see no older one.
    /// </summary>
    public void Settle(long called)
    {
        int newest = _count - 1;
        while (newest > 0 && Math.Min(_rows[newest].FirstReturn, _rows[newest].Returned) >= called) newest--;
        if (newest == 0) return;
        Check(newest);
        _rows.AsSpan(newest, _count - newest).CopyTo(_rows);
        _first += newest;
        _count -= newest;
    }

    private void Check(int count)
    {
        var rows = _rows.AsSpan(0, count);
        int gap = 0;
        while (gap < count && rows[gap].IsWritten) gap++;
        if (gap < count && valued) FindSeen(rows);
        if (gap < count && _broken is null) FillGaps(rows);
        if (_broken is null) Follow(rows);
    }

    // What an answer alone must keep to.
    private bool Fits(in VersionedOperation o)
    {
        if (!o.Writes) return !valued || o.Version > 0 || o.Value == 0;
        if (o.Done) return o.Version > 0 && (o.Expected < 0 || o.Version == o.Expected + 1);
        return o.Expected >= 0 && o.Version != o.Expected;
    }

    private void AddTo(ref Row row, in VersionedOperation o)
    {
        bool makes = o.Writes && o.Done;
        if (valued && o.Version > 0 && (makes || !o.Writes))
        {
            if (row.HasValue && row.Value != o.Value) Break($"version {o.Version} is {row.Value} and {o.Value}");
            (row.Value, row.HasValue) = (o.Value, true);
        }
        if (makes)
        {
            if (row.IsWritten) Break($"two writes made version {o.Version}; one is {o}");
            (row.Called, row.Returned, row.IsWritten) = (o.Called, o.Returned, true);
            return;
        }
        row.LastCall = Math.Max(row.LastCall, o.Called);
        row.FirstReturn = Math.Min(row.FirstReturn, o.Returned);
    }

    /// <summary>Who of those without an answer made a version, by the value that a reader saw there.</summary>
    private void FindSeen(Span<Row> rows)
    {
        var unknown = new SortedDictionary<long, VersionedOperation>();
        foreach (var o in _unanswered) unknown.Add(o.Value, o);
        for (int i = 0; i < rows.Length; i++)
        {
            ref var row = ref rows[i];
            if (row.IsWritten || !row.HasValue) continue;
            if (!unknown.Remove(row.Value, out var o) || (o.Expected >= 0 && o.Expected + 1 != _first + i))
            {
                Break($"nobody wrote {row.Value} as version {_first + i}, or it stands at another one as well");
                return;
            }
            (row.Called, row.IsWritten) = (o.Called, true);
            _unanswered.Remove(o);
        }
    }

    /// <summary>
    /// Versions that nobody was told of and nobody read were made by writes without an answer: each by one that was called before anybody of its own or of a later version returned.
    /// A conditional one fits its own version only; of the others the first called fits wherever any later one does.
    /// </summary>
    private void FillGaps(Span<Row> rows)
    {
        long[] deadlines = Deadlines();
        var conditional = new SortedDictionary<long, VersionedOperation>();
        var free = new Queue<VersionedOperation>();
        _unanswered.Sort(static (a, b) => a.Called.CompareTo(b.Called));
        foreach (var o in _unanswered)
            if (o.Expected < 0) free.Enqueue(o);
            else conditional.TryAdd(o.Expected + 1, o);
        for (int i = 0; i < rows.Length; i++)
        {
            ref var row = ref rows[i];
            if (row.IsWritten) continue;
            if ((!conditional.TryGetValue(_first + i, out var o) || o.Called >= deadlines[i]) && (!free.TryDequeue(out o) || o.Called >= deadlines[i]))
            {
                Break($"nobody can have made version {_first + i}");
                return;
            }
            (row.Called, row.IsWritten) = (o.Called, true);
            _unanswered.Remove(o);
        }
    }

    // By row: when the first of those who saw its version or a later one had returned.
    private long[] Deadlines()
    {
        var first = new long[_count];
        long min = long.MaxValue;
        for (int i = _count - 1; i >= 0; i--) first[i] = min = Math.Min(min, Math.Min(_rows[i].FirstReturn, _rows[i].Returned));
        return first;
    }

    private void Follow(ReadOnlySpan<Row> rows)
    {
        for (int i = 0; i < rows.Length && _broken is null; i++)
        {
            ref readonly var row = ref rows[i];
            if (row.Returned < _before) Break($"the write of version {_first + i} had returned at {row.Returned}, before somebody who saw an older one was called, at {_before}");
            _before = Math.Max(_before, row.Called);
            if (row.FirstReturn < _before) Break($"somebody who saw version {_first + i} had returned at {row.FirstReturn}, before its write, or somebody who saw an older one, was called, at {_before}");
            _before = Math.Max(_before, row.LastCall);
        }
    }

    private void Reach(long version)
    {
        int count = (int)(version - _first) + 1;
        if (count > _rows.Length) Array.Resize(ref _rows, Math.Max(count, _rows.Length * 2));
        _rows.AsSpan(_count, count - _count).Fill(new Row { Returned = long.MaxValue, FirstReturn = long.MaxValue });
        _count = count;
    }

    private void Break(FormattableString reason) => _broken ??= reason.ToString(CultureInfo.InvariantCulture);

    /// <summary>The value of one version, and the times of its write and its readers.</summary>
    private struct Row
    {
        public long Value;
        public long Called, Returned;
        public long LastCall, FirstReturn;
        public bool HasValue, IsWritten;
    }
}
