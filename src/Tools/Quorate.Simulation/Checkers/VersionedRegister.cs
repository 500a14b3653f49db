using System.Globalization;

namespace Quorate.Simulation.Checkers;

/// <summary>An <see cref="Operation"/> of a <see cref="VersionedModel"/> in a form that needs no allocation.</summary>
/// <param name="Expected">The version that a write requires, or -1 for any.</param>
/// <param name="Returned">The order number of the response, or <see cref="long.MaxValue"/> if there was none.</param>
/// <param name="Done">False for a write that was refused.</param>
/// <param name="Version">The version that the operation created or observed.</param>
internal readonly record struct VersionedOperation(
    int Client,
    bool Writes,
    long Value,
    long Expected,
    long Called,
    long Returned,
    bool Done,
    long Version
)
{
    public bool Unknown => Returned == long.MaxValue;

    public static VersionedOperation Of(Operation o)
    {
        bool writes = o.Kind == VersionedModel.Write;
        return new(
            o.Client,
            writes,
            writes ? o.Input : o.Output,
            writes ? o.Input2 : -1,
            o.Called,
            o.Returned,
            !writes || o.Output == 1,
            o.Output2
        );
    }

    public Operation At(long key) =>
        new()
        {
            Client = Client,
            Key = key,
            Kind = Writes ? VersionedModel.Write : VersionedModel.Read,
            Input = Writes ? Value : 0,
            Input2 = Expected,
            Called = Called,
            Returned = Returned,
            Output =
                Unknown ? 0
                : !Writes ? Value
                : Done ? 1
                : 0,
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
    private const int MaxAhead = 1 << 20; // a version this far above all others must be garbage

    // The initial state, which needs no write.
    private Row[] _rows =
    [
        new Row
        {
            Returned = long.MaxValue,
            FirstReturn = long.MaxValue,
            IsWritten = true,
        },
    ];
    private int _count = 1;
    private long _first; // the version of the first row; lower versions are settled
    private long _before; // the latest call of any operation on a settled version
    private readonly List<VersionedOperation> _unanswered = []; // writes
    private readonly List<(long Version, long Deadline)> _gaps = []; // settled versions that need an unanswered unconditional write
    private long _writes;
    private string? _broken;

    private long Newest => _first + _count - 1;

    /// <summary>Adds an operation that has completed or was abandoned.</summary>
    public void Add(in VersionedOperation o)
    {
        if (o.Writes)
            _writes++;
        if (o.Unknown)
        {
            if (o.Writes)
                _unanswered.Add(o);
            return;
        }
        if (o.Version < 0 || !Fits(o))
            Break($"{o} has an impossible result");
        else if (o.Version < _first)
            Break($"{o} saw an older version than an operation that returned before it was called");
        else if (o.Version > Newest + MaxAhead)
            Break($"{o} saw a version that no write can have created");
        else
        {
            if (o.Version > Newest)
                Reach(o.Version);
            AddTo(ref _rows[o.Version - _first], o);
        }
    }

    /// <summary>Returns why the history is not linearizable, or null if it is. Call it once, at the end.</summary>
    public string? Check()
    {
        if (Newest > _writes)
            Break($"version {Newest} was seen, but only {_writes} writes were requested");
        Check(_count);
        return _broken;
    }

    /// <summary>
    /// Checks and discards the versions below the newest one that an operation returned before <paramref name="called"/>. All operations
    /// called before then must have been added. Later ones cannot legally see those versions.
    /// </summary>
    public void Settle(long called)
    {
        int newest = _count - 1;
        while (newest > 0 && Math.Min(_rows[newest].FirstReturn, _rows[newest].Returned) >= called)
            newest--;
        if (newest == 0)
            return;
        Check(newest);
        _rows.AsSpan(newest, _count - newest).CopyTo(_rows);
        _first += newest;
        _count -= newest;
    }

    private void Check(int count)
    {
        var rows = _rows.AsSpan(0, count);
        int gap = 0;
        while (gap < count && rows[gap].IsWritten)
            gap++;
        if (gap < count && valued)
            FindSeen(rows);
        if (gap < count && _broken is null)
            FillGaps(rows);
        if (_broken is null)
            Follow(rows);
    }

    // Checks the rules that apply to a single response.
    private bool Fits(in VersionedOperation o)
    {
        if (!o.Writes)
            return !valued || o.Version > 0 || o.Value == 0;
        if (o.Done)
            return o.Version > 0 && (o.Expected < 0 || o.Version == o.Expected + 1);
        return o.Expected >= 0 && o.Version != o.Expected;
    }

    private void AddTo(ref Row row, in VersionedOperation o)
    {
        bool makes = o.Writes && o.Done;
        if (valued && o.Version > 0 && (makes || !o.Writes))
        {
            if (row.HasValue && row.Value != o.Value)
                Break($"version {o.Version} has both the values {row.Value} and {o.Value}");
            (row.Value, row.HasValue) = (o.Value, true);
        }
        if (makes)
        {
            if (row.IsWritten)
                Break($"two writes made version {o.Version}; one is {o}");
            (row.Called, row.Returned, row.IsWritten) = (o.Called, o.Returned, true);
            return;
        }
        row.LastCall = Math.Max(row.LastCall, o.Called);
        row.FirstReturn = Math.Min(row.FirstReturn, o.Returned);
    }

    /// <summary>Attributes versions to unanswered writes, using the values that readers saw.</summary>
    private void FindSeen(Span<Row> rows)
    {
        var unknown = new SortedDictionary<long, VersionedOperation>();
        foreach (var o in _unanswered)
            unknown.Add(o.Value, o);
        for (int i = 0; i < rows.Length; i++)
        {
            ref var row = ref rows[i];
            if (row.IsWritten || !row.HasValue)
                continue;
            if (!unknown.Remove(row.Value, out var o) || (o.Expected >= 0 && o.Expected + 1 != _first + i))
            {
                Break($"no write can have stored {row.Value} as version {_first + i}, or another version has the same value");
                return;
            }
            (row.Called, row.IsWritten) = (o.Called, true);
            _unanswered.Remove(o);
        }
    }

    /// <summary>
    /// Attributes the remaining versions to unanswered writes. Such a write must have been called before any operation on its version or a
    /// later one returned. A conditional write fits only one version; among the others, the earliest is always the best choice.
    /// Those are assigned again on every call, because a later reader may show that one of them created another version.
    /// </summary>
    private void FillGaps(Span<Row> rows)
    {
        long[] deadlines = Deadlines();
        var conditional = new SortedDictionary<long, VersionedOperation>();
        var free = new Queue<VersionedOperation>();
        _unanswered.Sort(static (a, b) => a.Called.CompareTo(b.Called));
        foreach (var o in _unanswered)
            if (o.Expected < 0)
                free.Enqueue(o);
            else
                conditional.TryAdd(o.Expected + 1, o);
        foreach (var (version, deadline) in _gaps)
            if (!free.TryDequeue(out var write) || write.Called >= deadline)
                Break($"no write can have created version {version}");
        for (int i = 0; i < rows.Length; i++)
        {
            ref var row = ref rows[i];
            if (row.IsWritten)
                continue;
            if (conditional.TryGetValue(_first + i, out var o) && o.Called < deadlines[i])
                _unanswered.Remove(o);
            else if (free.TryDequeue(out o) && o.Called < deadlines[i])
                _gaps.Add((_first + i, deadlines[i]));
            else
            {
                Break($"no write can have created version {_first + i}");
                return;
            }
            (row.Called, row.IsWritten) = (o.Called, true);
        }
    }

    // Returns, for each row, the earliest return of any operation on that version or a later one.
    private long[] Deadlines()
    {
        var first = new long[_count];
        long min = long.MaxValue;
        for (int i = _count - 1; i >= 0; i--)
            first[i] = min = Math.Min(min, Math.Min(_rows[i].FirstReturn, _rows[i].Returned));
        return first;
    }

    private void Follow(ReadOnlySpan<Row> rows)
    {
        for (int i = 0; i < rows.Length && _broken is null; i++)
        {
            ref readonly var row = ref rows[i];
            if (row.Returned < _before)
                Break($"version {_first + i} was written by {row.Returned}, but an operation called at {_before} saw an older one");
            _before = Math.Max(_before, row.Called);
            if (row.FirstReturn < _before)
                Break($"version {_first + i} was seen by {row.FirstReturn}, but its write or an older read was called at {_before}");
            _before = Math.Max(_before, row.LastCall);
        }
    }

    private void Reach(long version)
    {
        int count = (int)(version - _first) + 1;
        if (count > _rows.Length)
            Array.Resize(ref _rows, Math.Max(count, _rows.Length * 2));
        _rows.AsSpan(_count, count - _count).Fill(new Row { Returned = long.MaxValue, FirstReturn = long.MaxValue });
        _count = count;
    }

    private void Break(FormattableString reason) => _broken ??= reason.ToString(CultureInfo.InvariantCulture);

    /// <summary>The value of one version, and the times of its write and its readers.</summary>
    private struct Row
    {
        public long Value;
        public long Called,
            Returned;
        public long LastCall,
            FirstReturn;
        public bool HasValue,
            IsWritten;
    }
}
