using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// Holds the rows as the leader's prepared but unapplied transactions leave them. Each row carries the sequence number of its last
/// change, so it can be dropped once that change is applied. A value is never copied unless the change writes it. A request's changes take
/// effect with <see cref="Commit"/> and are undone by <see cref="Rollback"/>.
/// </summary>
internal sealed class PendingRows(RowTable applied)
{
    /// <summary>The most bytes that a change takes in a log entry in addition to its key and value.</summary>
    public const int ChangeBytes = 34;

    /// <summary>The most rows that wait to enter the key order, which bounds the work that one scan can inherit.</summary>
    public const int MaxUnordered = 4_096;

    private readonly RowTable _rows = new(findsEnds: false);
    private readonly StructPool<Side> _sides = new();
    private readonly Dictionary<long, long> _ended = []; // sessions whose end is prepared, and its sequence number
    private readonly Queue<(long Sequence, long Session)> _ends = new();
    private Touched[] _touched = new Touched[16];
    private (uint Piece, int Length)[] _aside = new (uint, int)[16];

    /// <summary>The index for <see cref="CollectOwned"/>. It is rarely needed, so it exists only from a call until no row is pending.</summary>
    private PendingOwners? _owners;

    private int _touchedCount;
    private int _asideCount;
    private int _oldest;
    private int _newest;
    private int _unordered;

    /// <summary>
    /// The bookkeeping for a row: its last change, its neighbors in that order, and its 1-based index among the current request's changes.
    /// </summary>
    private struct Side
    {
        public long Sequence;
        public int Older;
        public int Newer;
        public int Touched;
        public bool IsOrdered;
    }

    /// <summary>A row that the current request changes, with its previous state.</summary>
    private struct Touched
    {
        public int Row;
        public bool IsNew;
        public bool Existed;

        /// <summary>Whether the row no longer shares its value with <see cref="Before"/>.</summary>
        public bool HasNewValue;
        public RowChanges What;
        public StoredRow Before;
    }

    public int Count => _rows.Count;

    /// <summary>Gets the rows for lookups by key. A scan needs <see cref="InKeyOrder"/>.</summary>
    public RowTable Rows => _rows;

    /// <summary>Completes the key order and returns the rows. Most rows are applied before any scan, and so are never sorted.</summary>
    public RowTable InKeyOrder()
    {
        // This visits only rows that were changed since the last call.
        for (int row = _newest; _unordered > 0; row = _sides[row].Older)
        {
            if (_sides[row].IsOrdered)
                continue;
            _rows.Order(row);
            _sides[row].IsOrdered = true;
            _unordered--;
        }
        return _rows;
    }

    /// <summary>Gets an upper bound of the bytes that the present request's changes take in its log entry.</summary>
    public long RequestBytes { get; private set; }

    /// <summary>Gets or sets the work of all functions so far: one for a row that is visited, and ten or more for a change.</summary>
    public long Work { get; set; }

    /// <summary>Adds the numbers of the pending rows that a session owns, without those that the current request gives it.</summary>
    public void CollectOwned(long session, List<int> into)
    {
        if (Count == 0)
            return;
        int before = into.Count;
        (_owners ??= IndexOwners()).Collect(session, into);
        _rows.Meter.Spend(Kernel.Work.Lookup + (long)Kernel.Work.Visit * (into.Count - before));
    }

    private PendingOwners IndexOwners()
    {
        _rows.Meter.Spend((long)Kernel.Work.Lookup * Count);
        var owners = new PendingOwners();
        for (int row = _oldest; row != 0; row = _sides[row].Newer)
            owners.Set(row, _rows[row].Owner);
        return owners;
    }

    /// <summary>Checks whether a pending or applied row exists once all pending changes are applied.</summary>
    public bool Exists(in StoredRow row) =>
        (row.Flags & RowFlags.Deleted) == 0 && (row.Owner == 0 || _ended.Count == 0 || !_ended.ContainsKey(row.Owner));

    /// <summary>Writes a row, replacing its value, owner and expiry.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long owner, RowFlags marks, RowExpiry end, long version)
    {
        int row = Touch(key);
        Change(row, value, owner, marks, RowChanges.Value | RowChanges.Owner, version);
        _rows.SetExpiry(row, end);
    }

    /// <summary>Sets a row's value and keeps the rest. A missing row is created without an owner.</summary>
    public void SetValue(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long version)
    {
        int row = Touch(key);
        ref var r = ref _rows[row];
        if (Exists(r))
            Change(row, value, r.Owner, r.Flags & RowFlags.NotifiesOnEnd, RowChanges.Value, version);
        else
            Change(row, value, 0, RowFlags.None, RowChanges.Value, version);
    }

    /// <summary>Sets the expiry of an existing row, and keeps its version.</summary>
    public void SetExpiry(ReadOnlySpan<byte> key, RowExpiry end) => _rows.SetExpiry(Touch(key), end);

    /// <param name="isTold">Whether the row expired, so that its primitive is notified if it requested that.</param>
    public void Delete(ReadOnlySpan<byte> key, bool isTold = false)
    {
        int row = Touch(key);
        _rows[row].Flags |= RowFlags.Deleted;
        _touched[_sides[row].Touched - 1].What = isTold ? RowChanges.Deleted | RowChanges.Notify : RowChanges.Deleted;
    }

    /// <summary>Keeps a row beyond the end of its session. Apply does the same independently, so nothing is logged.</summary>
    public void Disown(ReadOnlySpan<byte> key, long session)
    {
        int above = _rows.Find(key);
        int below = above == 0 ? applied.Find(key) : 0;
        if (above == 0 && below == 0)
            return;
        ref var last = ref above != 0 ? ref _rows[above] : ref applied[below];
        if (last.Owner == session && Exists(last))
            _rows.SetOwner(Touch(key), StoredRow.Orphaned);
    }

    /// <summary>Returns the value of a pending row that exists.</summary>
    public ReadOnlySpan<byte> ValueOf(int row) => ValueOf(_rows[row], _rows.Key(row));

    private ReadOnlySpan<byte> ValueOf(StoredRow row, ReadOnlySpan<byte> key) =>
        (row.Flags & RowFlags.HasAppliedValue) != 0 ? applied.Value(applied.Find(key)) : _rows.ValueOf(row);

    /// <summary>Records a prepared session end. The session's rows count as deleted from now on.</summary>
    public void End(long sequence, long session)
    {
#if MUTANTS
        if (Mutants.On(Mutant.SpaceEndUnforeseen))
            return;
#endif
        _ended[session] = sequence;
        _ends.Enqueue((sequence, session));
    }

    /// <summary>Gets the number of rows that the current request has changed so far.</summary>
    public int ChangedCount => _touchedCount;

    /// <summary>Determines whether the current request writes or renews a row that has a time to live.</summary>
    public bool WritesExpiringRow()
    {
        foreach (ref var touched in _touched.AsSpan(0, _touchedCount))
            if (_rows[touched.Row].ExpiresAt != 0 && (touched.What & RowChanges.Deleted) == 0)
                return true;
        return false;
    }

    /// <summary>Describes a changed row of the current request, unless it has only ended, or restarted the same time to live.</summary>
    public bool TryGetWrite(int index, out RowWrite write)
    {
        var touched = _touched[index];
        var key = _rows.Key(touched.Row);
        bool isRemoval = (touched.What & RowChanges.Deleted) != 0;
        bool hasValue = (touched.What & RowChanges.Value) != 0;
        var kind =
            isRemoval ? StoredChangeKind.Removal
            : hasValue ? StoredChangeKind.Write
            : StoredChangeKind.Ttl;
        write = new RowWrite { Key = key, Kind = kind };
        if (touched.Existed)
        {
            write = write with
            {
                Previous = ValueOf(touched.Before, key),
                PreviousVersion = touched.Before.Version,
                PreviousTtlMillis = touched.Before.Ttl,
            };
        }
        return isRemoval
            ? touched.Existed && (touched.What & RowChanges.Notify) == 0
            : hasValue || _rows[touched.Row].Ttl != touched.Before.Ttl;
    }

    /// <summary>Appends the current request's changes. Keys that begin with <paramref name="scope"/> are written without it.</summary>
    public void Write(ReadOnlySpan<byte> scope, ByteWriter transaction)
    {
        for (int t = 0; t < _touchedCount; t++)
            Write(_touched[t], scope, transaction);
    }

    /// <summary>Keeps the current request's changes pending until <paramref name="sequence"/> is applied.</summary>
    public void Commit(long sequence)
    {
        for (int t = 0; t < _touchedCount; t++)
        {
            ref var touched = ref _touched[t];
            if (touched.HasNewValue)
                _rows.Free(touched.Before.Value, touched.Before.ValueLength);
            ref var side = ref _sides[touched.Row];
            side.Sequence = sequence;
            side.Touched = 0;
            Unqueue(touched.Row);
            Queue(touched.Row);
            _owners?.Set(touched.Row, _rows[touched.Row].Owner);
        }
        _touchedCount = 0;
        RequestBytes = 0;
        FreeAside();
    }

    public void Rollback()
    {
        while (_touchedCount > 0)
        {
            ref var touched = ref _touched[--_touchedCount];
            _sides[touched.Row].Touched = 0;
            if (touched.IsNew)
            {
                Drop(touched.Row);
                continue;
            }
            ref var row = ref _rows[touched.Row];
            if (touched.HasNewValue)
                _rows.Free(row.Value, row.ValueLength);
            _rows.SetPiece(touched.Row, touched.Before.Value, touched.Before.ValueLength);
            row = touched.Before;
        }
        RequestBytes = 0;
        FreeAside();
    }

    /// <summary>Drops the rows whose last change is applied, which are those up to this sequence number.</summary>
    public void Release(long sequence)
    {
        while (_oldest != 0 && _sides[_oldest].Sequence <= sequence)
            Drop(_oldest);
        while (_ends.Count > 0 && _ends.Peek().Sequence <= sequence)
            _ended.Remove(_ends.Dequeue().Session);
    }

    public void Clear()
    {
        Rollback();
        while (_oldest != 0)
            Drop(_oldest);
        _ended.Clear();
        _ends.Clear();
    }

    /// <summary>Returns the pending row with this key, after saving its state for a rollback.</summary>
    private int Touch(ReadOnlySpan<byte> key)
    {
        int row = _rows.Find(key);
        bool isNew = row == 0;
        if (isNew)
            row = Copy(key);
        ref var side = ref _sides[row];
        if (side.Touched == 0)
        {
            if (_touchedCount == _touched.Length)
                Array.Resize(ref _touched, _touchedCount * 2);
            _touched[_touchedCount++] = new Touched
            {
                Row = row,
                IsNew = isNew,
                Existed = Exists(_rows[row]),
                Before = _rows[row],
            };
            side.Touched = _touchedCount;
            RequestBytes += key.Length + ChangeBytes;
        }
        return row;
    }

    /// <summary>Copies an applied row to the pending rows, without its value.</summary>
    private int Copy(ReadOnlySpan<byte> key)
    {
        if (_unordered == MaxUnordered)
            InKeyOrder();
        int below = applied.Find(key);
        int row = _rows.Add(key, default, 0, isOrdered: false);
        _unordered++;
        _sides.Cover(row);
        _sides[row] = default;
        ref var r = ref _rows[row];
        if (below == 0)
            r.Flags |= RowFlags.Deleted;
        else
        {
            ref var a = ref applied[below];
            r.Owner = a.Owner;
            r.Version = a.Version;
            r.Created = a.Created;
            r.Flags = a.Flags | RowFlags.HasAppliedValue;
            r.ExpiresAt = a.ExpiresAt;
            r.Ttl = a.Ttl;
        }
        Queue(row);
        _sides[row].Sequence = long.MaxValue;
        return row;
    }

    private void Change(int row, ReadOnlySpan<byte> value, long owner, RowFlags marks, RowChanges what, long version)
    {
        ref var touched = ref _touched[_sides[row].Touched - 1];
        ref var r = ref _rows[row];
        if (!Exists(r))
        {
            r.Created = version;
            r.ExpiresAt = r.Ttl = 0;
            touched.What = RowChanges.New;
        }
        if (touched.HasNewValue)
            SetAside(r.Value, r.ValueLength);
        touched.HasNewValue = true;
        _rows.SetValueAside(row, value);
        r.Owner = owner;
        r.Flags = RowFlags.InUse | marks;
        r.Version = version;
        touched.What |= what;
        RequestBytes += value.Length;
    }

    private void Write(in Touched touched, ReadOnlySpan<byte> scope, ByteWriter into)
    {
        ref var row = ref _rows[touched.Row];
        var what = touched.What;
        bool isGone = (what & RowChanges.Deleted) != 0;
        bool isNew = (what & RowChanges.New) != 0;
        var end = isNew ? default : (touched.Before.ExpiresAt, touched.Before.Ttl);
        if (!isGone && (row.ExpiresAt, row.Ttl) != end)
            what |= RowChanges.Expiry;
        if (what == RowChanges.None || (isGone && !touched.Existed))
            return;
        var key = _rows.Key(touched.Row);
        bool within = key.StartsWith(scope);
        into.Byte((byte)(within ? what : what | RowChanges.WholeKey));
        into.Sized(within ? key[scope.Length..] : key);
        if ((what & RowChanges.Value) != 0)
            into.Sized(_rows.Value(touched.Row));
        if ((what & (RowChanges.Owner | RowChanges.New)) != 0)
        {
            into.Int64(row.Owner);
            into.Bool((row.Flags & RowFlags.NotifiesOnEnd) != 0);
        }
        if ((what & RowChanges.Expiry) == 0)
            return;
        into.Int64(row.ExpiresAt);
        into.Int64(row.Ttl);
    }

    /// <summary>Defers freeing a value, because a function may still hold a span of it.</summary>
    private void SetAside(uint piece, int length)
    {
        if (length == 0)
            return;
        if (_asideCount == _aside.Length)
            Array.Resize(ref _aside, _asideCount * 2);
        _aside[_asideCount++] = (piece, length);
    }

    private void FreeAside()
    {
        while (_asideCount > 0)
        {
            var (piece, length) = _aside[--_asideCount];
            _rows.Free(piece, length);
        }
    }

    private void Drop(int row)
    {
        Unqueue(row);
        if (!_sides[row].IsOrdered)
            _unordered--;
        _rows.Remove(row, _sides[row].IsOrdered);
        _owners?.Set(row, 0);
        if (Count == 0)
            _owners = null;
    }

    private void Queue(int row)
    {
        ref var side = ref _sides[row];
        side.Older = _newest;
        side.Newer = 0;
        if (_newest != 0)
            _sides[_newest].Newer = row;
        else
            _oldest = row;
        _newest = row;
    }

    private void Unqueue(int row)
    {
        var older = _sides[row].Older;
        var newer = _sides[row].Newer;
        if (older != 0)
            _sides[older].Newer = newer;
        else
            _oldest = newer;
        if (newer != 0)
            _sides[newer].Older = older;
        else
            _newest = older;
    }
}

/// <summary>A row that a request sets or deletes, with its state before the request. The version is 0 if it did not exist.</summary>
internal readonly ref struct RowWrite
{
    /// <summary>Gets the full key.</summary>
    public ReadOnlySpan<byte> Key { get; init; }
    public StoredChangeKind Kind { get; init; }
    public ReadOnlySpan<byte> Previous { get; init; }
    public long PreviousVersion { get; init; }
    public long PreviousTtlMillis { get; init; }
}

/// <summary>The aspects of a row that a change in a transaction sets. All others are left unchanged.</summary>
[Flags]
internal enum RowChanges : byte
{
    None = 0,

    /// <summary>The row is created, and replaces any earlier row with its key.</summary>
    New = 1,
    Value = 2,
    Owner = 4,
    Deleted = 8,

    /// <summary>The full key is written, because it is outside the transaction's scope.</summary>
    WholeKey = 16,

    Expiry = 32,

    /// <summary>The row expired. Its primitive is notified, as at the end of the owner's session.</summary>
    Notify = 64,

    /// <summary>The aspects that give the row a new version. Renewing a time to live does not.</summary>
    Versioned = New | Value | Owner,
}
