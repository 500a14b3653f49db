namespace Quorate.Primitives;

/// <summary>
/// Enumerates one primitive's rows in either direction, with pending rows overlaid on applied ones. The scan never passes a key that a
/// prepared transaction has locked, whether or not the row exists; it ends there with <see cref="Row.IsLocked"/>.
/// </summary>
internal ref struct RowScan
{
    private readonly Rows _rows;
    private readonly RowTable _applied;
    private readonly RowTable? _pending;
    private readonly bool _backwards;
    private readonly ReadOnlySpan<byte> _locked;
    private SortedRows<AllRows>.Cursor _a;
    private SortedRows<AllRows>.Cursor _p;

    /// <param name="pending">The pending rows, or null to see only applied rows.</param>
    /// <param name="key">The full key at which a forward scan begins. A backward scan begins just before it.</param>
    internal RowScan(Rows rows, RowTable applied, PendingRows? pending, ReadOnlySpan<byte> key, bool backwards)
    {
        _rows = rows;
        _applied = applied;
        _pending = pending?.InKeyOrder();
        _backwards = backwards;
        _a = applied.Seek(key);
        if (_pending is not null)
            _p = _pending.Seek(key);
        _locked = rows.Locks is { } locks ? locks.Next(rows, key, backwards) : default;
        if (!backwards)
            return;
        _a = applied.Previous(_a);
        if (_pending is not null)
            _p = _pending.Previous(_p);
    }

    public bool TryNext(out Row row) => TryNext(default, out row);

    /// <summary>
    /// Gets the next row, and ends at the first key without this prefix. Unlike a test by the caller, this also ends at rows whose deletion
    /// is pending, of which there can be any number.
    /// </summary>
    public bool TryNext(scoped ReadOnlySpan<byte> prefix, out Row row)
    {
        row = default;
        while (true)
        {
            _rows.Spend(1);
            int applied = _applied.At(_a);
            int pending = _pending?.At(_p) ?? 0;
            if (applied == 0 && pending == 0)
                return EndsAtLock(out row);
            int order =
                applied == 0 ? 1
                : pending == 0 ? -1
                : _applied.Key(applied).SequenceCompareTo(_pending!.Key(pending));
            if (_backwards && applied != 0 && pending != 0)
                order = -order;
            var (table, found) = order < 0 ? (_applied, applied) : (_pending!, pending);
            var key = table.Key(found);
            if (!key.StartsWith(_rows.Scope) || IsPastLock(key))
                return EndsAtLock(out row);
            if (!prefix.IsEmpty && !key[_rows.Scope.Length..].StartsWith(prefix))
                return false;
            if (order <= 0)
                _a = Step(_applied, _a);
            if (order >= 0)
                _p = Step(_pending!, _p);
            if (!_rows.Exists(table[found]))
                continue;
            row = _rows.ToRow(table, found);
            return true;
        }
    }

    private readonly bool IsPastLock(ReadOnlySpan<byte> key) =>
        !_locked.IsEmpty && (_backwards ? key.SequenceCompareTo(_locked) <= 0 : key.SequenceCompareTo(_locked) >= 0);

    private readonly bool EndsAtLock(out Row row)
    {
        row = _locked.IsEmpty ? default : new Row { Key = _locked[_rows.Scope.Length..], IsLocked = true };
        return row.IsLocked;
    }

    private readonly SortedRows<AllRows>.Cursor Step(RowTable table, SortedRows<AllRows>.Cursor cursor) =>
        _backwards ? table.Previous(cursor) : table.Next(cursor);
}
