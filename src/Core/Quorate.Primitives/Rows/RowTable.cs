using System.Runtime.CompilerServices;
using Quorate.Primitives.Inventory;
using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Stores rows and their bytes, with a hash index, a key order, and optional orders by owner, expiry and bucket.</summary>
internal sealed class RowTable : IMeasuredState
{
    // Bytes of a row's slot, of its share of the index and the orders, and of both.
    private const int SlotMemory = 64;
    private const int IndexMemory = 24;
    private const int RowMemory = SlotMemory + IndexMemory;

    /// <summary>Shrinking begins when the free slots exceed a quarter of the rows by this number.</summary>
    private const int MinFreeSlots = 1_024;

    // The slots that one step of shrinking releases, and the most rows whose indexes it rebuilds.
    private const int SlotsPerStep = 2_048;
    private const int MaxReindexed = 8_192;

    /// <summary>The bytes that a table takes for its first row.</summary>
    private const int FirstBytes = 128 * 1024;

    private readonly StructPool<StoredRow> _rows = new();
    private readonly ByteSlabs _bytes = new();
    private readonly HashIndex<StoredRow> _index;
    private readonly SortedRows<AllRows> _order;
    private readonly SortedRows<RowsByOwner>? _owned;
    private readonly SortedRows<RowsByExpiry>? _expiring;
    private readonly AnswerIndex? _answers;
    private readonly long[]? _parts; // by MemoryPart
    private SortedRows<RowsByBucket>? _buckets;
    private int _free;
    private int _indexed; // the highest limit before shrinking: the index and the orders keep that size until they are rebuilt
    private bool _isShrinking;
    private long _coordination;

    /// <param name="findsEnds">Whether rows are also ordered by owner and by expiry, and the table has <see cref="Answers"/>.</param>
    /// <param name="tracksSizes">Whether the table has <see cref="Sizes"/>. It then must not use <see cref="SetPiece"/>.</param>
    public RowTable(bool findsEnds, bool tracksSizes = false)
    {
        if (tracksSizes)
            Sizes = new PrimitiveSizes(this);
        _index = new HashIndex<StoredRow>(_rows);
        _order = new SortedRows<AllRows>(_rows, _bytes);
        if (!findsEnds)
            return;
        _answers = new AnswerIndex();
        _parts = new long[(int)MemoryPart.Unreleased + 1];
        _owned = new SortedRows<RowsByOwner>(_rows, _bytes);
        _expiring = new SortedRows<RowsByExpiry>(_rows, _bytes);
    }

    public TurnMeter Meter { get; set; } = new();

    public PrimitiveSizes? Sizes { get; }

    /// <summary>Gets the rows of kept responses. They are not in the key order, so <see cref="Seek"/> passes over them.</summary>
    public AnswerIndex Answers => _answers!;

    public int Count { get; private set; }

    /// <summary>Gets a number that grows when a row is added or removed, and with each <see cref="SetValue"/>.</summary>
    public long Changes { get; private set; }

    /// <summary>Gets the number of binary searches in the key order so far.</summary>
    public long Searches => _order.Searches;

    /// <summary>Gets the row of <see cref="RowKeys.WasUsed"/>, or 0. Every command reads it.</summary>
    public int WasUsedRow { get; private set; }

    /// <summary>Gets the row of <see cref="RowKeys.RunningTime"/>, or 0. Every command reads it.</summary>
    public int RunningTimeRow { get; private set; }

    public ITestClock? TestClock { get; set; }

    /// <summary>Gets the number of rows on the due list.</summary>
    public int DueRows { get; private set; }

    /// <summary>Gets the number of rows that record the locks of prepared transactions (Transactions/RowLocks.cs).</summary>
    public int Locks { get; private set; }

    /// <summary>Gets the number of rows that belong to the histories of maps.</summary>
    public int HistoryRows { get; private set; }

#if MUTANTS
    public void ForgetLocks() => Locks = 0;
#endif

    /// <summary>Bytes of all keys and values.</summary>
    public long Bytes { get; private set; }

    /// <summary>One more than the highest number of a row or a free slot.</summary>
    public int Limit => _rows.Limit;

    public MemoryUse Memory =>
        new(
            (long)Count * RowMemory + _bytes.Live,
            (long)Limit * SlotMemory + (long)Math.Max(Limit, _indexed) * IndexMemory + _bytes.Held + (_answers?.MemoryBytes ?? 0),
            _coordination
        );

    /// <summary>Gets the number of rows with a time to live, in a table that orders them.</summary>
    public int ExpiringRows { get; private set; }

    public long MemoryOf(MemoryPart part) => _parts![(int)part];

    /// <summary>Adds a row's memory to its part, or subtracts it with a sign of -1.</summary>
    private void Account(in StoredRow r, ReadOnlySpan<byte> key, int sign) =>
        _parts?[(int)RowKeys.PartOf(key)] += sign * (RowMemory + ByteSlabs.LiveBytesOf(r.KeyLength) + ByteSlabs.LiveBytesOf(r.ValueLength));

    private int FreeSlots => Limit - 1 - Count;

    /// <summary>Runs one step of compaction. Do not call it on a table that uses <see cref="SetValueAside"/>.</summary>
    public bool Compact()
    {
        if (!_bytes.BeginStep())
            return Sizes?.Compact() == true;
        while (_bytes.NextRow(Limit) is not 0 and var row)
        {
            ref var r = ref _rows[row];
            r.Key = _bytes.Relocate(r.Key, r.KeyLength);
            r.Value = _bytes.Relocate(r.Value, r.ValueLength);
        }
        return true;
    }

    /// <summary>
    /// Runs one step of releasing the slots of deleted rows, which gives other numbers to the last rows. Call it only after
    /// <see cref="Compact"/> has returned false: a round of compaction visits rows by number, and would miss one that has moved.
    /// </summary>
    /// <returns><see langword="false"/> if there was nothing to do.</returns>
    public bool Shrink()
    {
        if (!_isShrinking && FreeSlots <= Count / 4 + MinFreeSlots)
            return false;
        _indexed = Math.Max(_indexed, Limit);
        for (int left = Math.Min(SlotsPerStep, FreeSlots); left > 0; left--)
            RemoveLastSlot();
        _isShrinking = FreeSlots > 0;
        if (!_isShrinking && Count <= MaxReindexed && _indexed > 2 * Limit + SlotsPerStep)
            Reindex();
        return true;
    }

    /// <summary>Releases the memory of an empty table that has grown by more than the specified bytes.</summary>
    public void Trim(int max)
    {
        if (Count == 0 && _bytes.Reserved + (long)Limit * RowMemory - FirstBytes > max)
            Clear();
    }

    private void RemoveLastSlot()
    {
        int last = Limit - 1;
        ref var r = ref _rows[last];
        if (IsInUse(last))
        {
            int to = _free;
            _free = _rows[to].Next;
            Unindex(last, Key(last));
            _rows[to] = r;
            Index(to, Key(to));
        }
        else if (last == _free)
            _free = r.Next;
        else
        {
            _rows[r.Previous].Next = r.Next;
            if (r.Next != 0)
                _rows[r.Next].Previous = r.Previous;
        }
        _rows.RemoveLast();
    }

    /// <summary>Rebuilds the index and the orders, which never shrink by themselves. No slot may be free.</summary>
    private void Reindex()
    {
        ClearIndexes();
        for (int row = 1; row < Limit; row++)
            Index(row, Key(row));
    }

    private void Index(int row, ReadOnlySpan<byte> key, bool isOrdered = true)
    {
        if (IsAnswer(key))
            _answers!.Add(RowKeys.SessionOf(key), new KeptAnswer(RowKeys.NumberOf(key), row));
        else
        {
            _index.Add(row);
            if (isOrdered)
                _order.Add(row);
            if (RowKeys.IsWasUsed(key))
                WasUsedRow = row;
            if (RowKeys.IsRunningTime(key))
                RunningTimeRow = row;
        }
        ref var r = ref _rows[row];
        if (r.Owner != 0)
            _owned?.Add(row);
        if (r.ExpiresAt != 0)
            _expiring?.Add(row);
        _buckets?.Add(row);
    }

    private void Unindex(int row, ReadOnlySpan<byte> key, bool isOrdered = true)
    {
        if (IsAnswer(key))
            _answers!.Remove(RowKeys.SessionOf(key), new KeptAnswer(RowKeys.NumberOf(key), row));
        else
        {
            _index.Remove(row);
            if (isOrdered)
                _order.Remove(row);
            if (row == WasUsedRow)
                WasUsedRow = 0;
            if (row == RunningTimeRow)
                RunningTimeRow = 0;
        }
        ref var r = ref _rows[row];
        if (r.Owner != 0)
            _owned?.Remove(row);
        if (r.ExpiresAt != 0)
            _expiring?.Remove(row);
        _buckets?.Remove(row);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsAnswer(ReadOnlySpan<byte> key) => RowKeys.IsAnswer(key) && _answers is not null;

    private void ClearIndexes()
    {
        _index.Clear();
        _order.Clear();
        _owned?.Clear();
        _expiring?.Clear();
        _buckets?.Clear();
        _answers?.Clear();
        _indexed = WasUsedRow = RunningTimeRow = 0;
    }

    /// <summary>Returns the bytes of a row that may use the memory reserve, such as one of a session or a lock, and 0 for data.</summary>
    private long CoordinationOf(in StoredRow r, ReadOnlySpan<byte> key)
    {
        bool coordinates =
            _owned is not null
            && (
                r.Owner != 0
                || key is [<= (byte)PrimitiveKind.Election or (byte)PrimitiveKind.Barrier or (byte)PrimitiveKind.Transaction, ..]
                || key[1..].IndexOf((byte)0) is > 0 and var length
                    && CapacityNames.NeedOf((PrimitiveKind)key[0], key.Slice(1, length)) == CapacityNeed.Reserve
            );
        return coordinates ? RowMemory + r.KeyLength + r.ValueLength : 0;
    }

    public ref StoredRow this[int row] => ref _rows[row];

    public bool IsInUse(int row) => _rows.IsCovered(row) && (_rows[row].Flags & RowFlags.InUse) != 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> Key(int row)
    {
        ref var r = ref _rows[row];
        return _bytes.Span(r.Key, r.KeyLength);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> Value(int row)
    {
        ref var r = ref _rows[row];
        return _bytes.Span(r.Value, r.ValueLength);
    }

    public int Find(ReadOnlySpan<byte> key)
    {
        Meter.Spend(Work.Lookup + key.Length);
        if (Count == 0)
            return 0;
        if (IsAnswer(key))
            return Answers.Find(RowKeys.SessionOf(key), RowKeys.NumberOf(key));
        ulong hash = Hash64.Of(key, 0);
        int probe = 0;
        while (_index.Find(hash, ref probe) is not 0 and var row)
        {
            Prefetch.Bytes(Value(row));
            if (Key(row).SequenceEqual(key))
                return row;
        }
        return 0;
    }

    /// <summary>Counts a session's responses up to a number, and loads them into the cache together, ahead of their removal.</summary>
    public int CountConfirmed(long session, long confirmed)
    {
        int count = 0;
        foreach (var (number, row) in Answers.Of(session))
        {
            if (number > confirmed)
                break;
            Prefetch.Bytes(Key(row));
            Prefetch.Bytes(Value(row));
            count++;
        }
        return count;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private T Charge<T>(int units, T cursor)
    {
        Meter.Spend(units);
        return cursor;
    }

    /// <summary>Returns the position of the first row at or after this key. Adding or removing a row invalidates positions.</summary>
    public SortedRows<AllRows>.Cursor Seek(ReadOnlySpan<byte> key) => Charge(Work.Change, _order.Seek(0, key));

    public int At(SortedRows<AllRows>.Cursor cursor) => _order.At(cursor);

    public SortedRows<AllRows>.Cursor Next(SortedRows<AllRows>.Cursor cursor) => Charge(Work.Visit, _order.Next(cursor));

    public SortedRows<AllRows>.Cursor Previous(SortedRows<AllRows>.Cursor cursor) => Charge(Work.Visit, _order.Previous(cursor));

    /// <summary>Returns the session's first row in key order, or 0 if it owns none.</summary>
    public int FirstOwned(long session)
    {
        int row = AtOwned(SeekOwned(session));
        return row != 0 && _rows[row].Owner == session ? row : 0;
    }

    /// <summary>Returns the position of a session's first row. Rows of other owners follow its last one.</summary>
    public SortedRows<RowsByOwner>.Cursor SeekOwned(long session, ReadOnlySpan<byte> from = default) =>
        Charge(Work.Change, _owned!.Seek(session, from));

    public int AtOwned(SortedRows<RowsByOwner>.Cursor cursor) => _owned!.At(cursor);

    public SortedRows<RowsByOwner>.Cursor NextOwned(SortedRows<RowsByOwner>.Cursor cursor) => Charge(Work.Visit, _owned!.Next(cursor));

    /// <summary>Returns the position of the first row at or after this expiry and key.</summary>
    public SortedRows<RowsByExpiry>.Cursor SeekExpiring(long ends, ReadOnlySpan<byte> key) => _expiring!.Seek(ends, key);

    /// <summary>Gets the position of the row that expires next.</summary>
    public SortedRows<RowsByExpiry>.Cursor FirstExpiring => _expiring!.Seek(0, default);

    public int AtExpiring(SortedRows<RowsByExpiry>.Cursor cursor) => _expiring!.At(cursor);

    public SortedRows<RowsByExpiry>.Cursor NextExpiring(SortedRows<RowsByExpiry>.Cursor cursor) =>
        Charge(Work.Visit, _expiring!.Next(cursor));

    /// <summary>Creates the order by bucket, and maintains it from now on.</summary>
    public void OrderBuckets()
    {
        _buckets = new SortedRows<RowsByBucket>(_rows, _bytes);
        for (int row = 1; row < Limit; row++)
            if (IsInUse(row))
                _buckets.Add(row);
    }

    public SortedRows<RowsByBucket>.Cursor SeekBucket(int bucket) => _buckets!.Seek(bucket, default);

    public int AtBucket(SortedRows<RowsByBucket>.Cursor cursor) => _buckets!.At(cursor);

    public SortedRows<RowsByBucket>.Cursor NextInBuckets(SortedRows<RowsByBucket>.Cursor cursor) =>
        Charge(Work.Visit, _buckets!.Next(cursor));

    /// <summary>Adds a row. The caller sets its versions, flags and expiry.</summary>
    /// <param name="isOrdered">Whether the row enters the key order now. It must in a table that has sizes or shrinks.</param>
    public int Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long owner, bool isOrdered = true)
    {
        Meter.Spend(Work.Change + key.Length + value.Length);
        int row = _free;
        if (row != 0)
            _free = _rows[row].Next;
        else
            row = _rows.Extend();
        _rows[row] = new StoredRow
        {
            Hash = Hash64.Of(key, 0),
            Key = _bytes.Store(key),
            KeyLength = key.Length,
            Value = _bytes.Store(value),
            ValueLength = value.Length,
            Owner = owner,
            Flags = RowFlags.InUse,
        };
        Index(row, key, isOrdered);
        if (Sizes is not null && !IsAnswer(key))
        {
            Sizes.OnAdded(row);
            Sizes.Examine(_order.AddedAtLeafEnd);
            Sizes.Examine(_order.FirstAfterSplit);
        }
        Count++;
        Changes++;
        if (RowKeys.IsLock(key))
            Locks++;
        if (RowKeys.IsDue(key))
            DueRows++;
        if (RowKeys.IsMapHistory(key))
            HistoryRows++;
        Bytes += key.Length + value.Length;
        _coordination += CoordinationOf(_rows[row], key);
        Account(_rows[row], key, 1);
        return row;
    }

    /// <summary>Inserts a row into the key order, after it was added without that.</summary>
    public void Order(int row) => _order.Add(row);

    public void Remove(int row, bool isOrdered = true)
    {
        ref var r = ref _rows[row];
        var key = Key(row);
        Meter.Spend(Work.Change + key.Length);
        if (RowKeys.IsLock(key))
            Locks--;
        if (RowKeys.IsDue(key))
            DueRows--;
        if (RowKeys.IsMapHistory(key))
            HistoryRows--;
        if (!IsAnswer(key))
            Sizes?.OnRemoving(row);
        Unindex(row, key, isOrdered);
        Bytes -= r.KeyLength + r.ValueLength;
        _coordination -= CoordinationOf(r, key);
        Account(r, key, -1);
        ExpiringRows -= r.ExpiresAt != 0 ? 1 : 0;
        Changes++;
        Count--;
        _bytes.Free(r.Key, r.KeyLength);
        _bytes.Free(r.Value, r.ValueLength);
        r = new StoredRow { Next = _free };
        if (_free != 0)
            _rows[_free].Previous = row;
        _free = row;
    }

    public void SetValue(int row, ReadOnlySpan<byte> value)
    {
        ref var r = ref _rows[row];
        Meter.Spend(Work.Lookup + value.Length);
        Sizes?.OnReplacing(row, value);
        Changes++;
        Bytes += value.Length - r.ValueLength;
        if (value.Length != r.ValueLength && CoordinationOf(r, Key(row)) > 0)
            _coordination += value.Length - r.ValueLength;
        if (value.Length != r.ValueLength)
            _parts?[(int)RowKeys.PartOf(Key(row))] += ByteSlabs.LiveBytesOf(value.Length) - ByteSlabs.LiveBytesOf(r.ValueLength);
        r.Value = _bytes.Replace(r.Value, r.ValueLength, value);
        r.ValueLength = value.Length;
    }

    /// <summary>Replaces a row's value without freeing the old one. The caller must pass that to <see cref="Free"/>.</summary>
    public void SetValueAside(int row, ReadOnlySpan<byte> value) => SetPiece(row, Charge(value.Length, _bytes.Store(value)), value.Length);

    /// <summary>Gets the value of a copy of a row, as long as that value is not freed.</summary>
    public ReadOnlySpan<byte> ValueOf(StoredRow copy) => _bytes.Span(copy.Value, copy.ValueLength);

    /// <summary>Gives the row a value that is already stored. The caller becomes responsible for the old one.</summary>
    public void SetPiece(int row, uint piece, int length)
    {
        ref var r = ref _rows[row];
        Bytes += length - r.ValueLength;
        r.Value = piece;
        r.ValueLength = length;
    }

    public void Free(uint piece, int length) => _bytes.Free(piece, length);

    public void SetOwner(int row, long owner)
    {
        ref var r = ref _rows[row];
        if (r.Owner == owner)
            return;
        if (r.Owner != 0)
            _owned?.Remove(row);
        _coordination -= CoordinationOf(r, Key(row));
        r.Owner = owner;
        _coordination += CoordinationOf(r, Key(row));
        if (owner != 0)
            _owned?.Add(row);
    }

    public void SetExpiry(int row, RowExpiry end)
    {
        ref var r = ref _rows[row];
        if (r.ExpiresAt != 0)
            _expiring?.Remove(row);
        ExpiringRows += (end.AtMillis != 0 ? 1 : 0) - (r.ExpiresAt != 0 ? 1 : 0);
        r.ExpiresAt = end.AtMillis;
        r.Ttl = end.TtlMillis;
        if (r.ExpiresAt != 0)
            _expiring?.Add(row);
    }

    public void Clear()
    {
        _rows.Clear();
        _bytes.Clear();
        Sizes?.Clear();
        ClearIndexes();
        _isShrinking = false;
        _free = Count = Locks = DueRows = HistoryRows = ExpiringRows = 0;
        _parts.AsSpan().Clear();
        Changes++;
        Bytes = _coordination = 0;
    }
}
