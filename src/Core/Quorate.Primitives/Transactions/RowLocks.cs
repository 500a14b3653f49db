using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives.Transactions;

/// <summary>
/// Holds the row locks of transactions that span partitions (transactions.md §3). The locks are internal rows, so they survive snapshots,
/// leader changes and restarts. Until a transaction is decided, no request reads a row that it will change or changes a row that it has
/// read.
/// <code>
/// 1, whole key of a row: Bool whether the lock is exclusive; then the id of each holder
/// 1, <see cref="RowKeys.Locks"/>, scope of a work queue: as above, shared by the transactions that add an item to the queue
/// 2, id: Int64 the session that prepared it; its parts as they came
/// 3, id: Bool whether it happens; Int32 the steps done. Exists only while finishing takes several log entries
/// 4, id: Int64 the version of its last renewal, if there was one
/// 5, id: empty. Expires when the time that a renewal has requested is over
/// 6, id: the <see cref="ChangeOrigin"/> of its Prepare, if that had one
/// </code>
/// </summary>
internal sealed class RowLocks(Rows own, RowTable applied, PendingRows pending)
{
    private const byte Held = 1;
    private const byte Prepared = 2;
    private const byte Progress = 3;
    private const byte Renewal = 4;
    private const byte Extension = 5;
    private const byte Origin = 6;
    private const int IdBytes = 16;
    private readonly ByteWriter _key = new(256);
    private readonly ByteWriter _value = new(64);
    private readonly ByteWriter _bytes = new(256);
    private readonly List<int> _owned = [];

    /// <summary>Gets the full key of the row that caused the last <see cref="LockedException"/>.</summary>
    public ByteWriter ConflictKey { get; } = new(256);

    /// <summary>Gets or sets when a write first met a shared lock since readers last paused, by this leader's clock.</summary>
    public long? WriteBlockedAt { get; set; }

    /// <summary>Checks whether any lock exists. Usually none does, and requests skip all lock lookups.</summary>
    public bool Any(Rows asker) => applied.Locks > 0 || (!asker.Reads && pending.Rows.Locks > 0);

    /// <summary>Postpones a request if a lock on the row with this full key conflicts with reading it, or with changing it.</summary>
    public void ThrowIfHeld(Rows asker, ReadOnlySpan<byte> key, bool changes)
    {
        if (!Any(asker) || asker.IgnoresLocks || !TryGet(asker, key, out bool alone, out _) || !(changes || alone))
            return;

        // The row's value was current when this transaction was prepared, which was during the read. So a read waits only once.
        if (asker.Reads && VersionOf(asker, key) > asker.ReadSince)
            return;
#if MUTANTS
        if (Mutants.On(asker.Reads ? Mutant.LockedRowRead : Mutant.LockedRowChanged))
            return;
#endif
        if (!alone && !asker.Reads)
            WriteBlockedAt ??= asker.ClockMillis;
        throw Conflict(key);
    }

    public LockedException Conflict(ReadOnlySpan<byte> key)
    {
        ConflictKey.Clear();
        ConflictKey.Bytes(key);
        return new LockedException();
    }

    /// <summary>Returns the full key of the scan's next locked row, or an empty span. A read ignores shared locks.</summary>
    public ReadOnlySpan<byte> Next(Rows asker, ReadOnlySpan<byte> from, bool backwards)
    {
        if (!Any(asker) || asker.IgnoresLocks)
            return default;
        own.BeginInternal(asker, RowKeys.Locks);
        KeyOf(from);
        var scan = backwards ? own.ScanBack(_key.Written) : own.Scan(_key.Written);
        _bytes.Clear();
        _bytes.Byte(Held);
        _bytes.Bytes(asker.Scope[..^1]); // the last byte is 1 while a scan from the last row begins
        _bytes.Byte(0);
        long before = own.Work;
        Row row;
        bool found;
        do found = scan.TryNext(_bytes.Written, out row);
        while (found && asker.Reads && row.Value[0] == 0);
        if (!asker.TryPassLocks(own.Work - before - 1))
            throw Conflict(from);
        return found ? row.Key[1..] : default;
    }

    /// <summary>Acquires a lock. The caller has already checked that it does not conflict.</summary>
    public void Take(Rows asker, ReadOnlySpan<byte> key, bool alone, in TransactionId id)
    {
        _value.Clear();
        bool isHeld = TryGet(asker, key, out bool wasAlone, out var holders);
        bool isOwn = Has(holders, id);
        if (isOwn && (wasAlone || !alone))
            return; // all parts may have the same fence, and its row lists every holder
        _value.Bool(alone || wasAlone);
        if (!isOwn)
            WriteId(_value, id);
        if (isHeld)
            _value.Bytes(holders);
        own.Put(KeyOf(key), _value.Written);
        if (_value.Length != 1 + IdBytes && (alone || wasAlone))
            throw new InvariantException("OneChangesARow", id.ToString());
    }

    /// <summary>Records that a transaction adds an item to the asker's queue. This blocks no command, only counts.</summary>
    public void TakeAdding(Rows asker, in TransactionId id) => Take(asker, AddingKeyOf(asker), alone: false, id);

    public void ReleaseAdding(Rows asker, in TransactionId id) => Release(asker, AddingKeyOf(asker), id);

    /// <summary>Makes a read wait for the transactions that add to the asker's queue and were prepared before the read first ran.</summary>
    public void ThrowIfAdding(Rows asker)
    {
        if (!Any(asker) || !TryGet(asker, AddingKeyOf(asker), out _, out var holders))
            return;
        for (; !holders.IsEmpty; holders = holders[IdBytes..])
            if (own.TryGet(KeyOf(ReadId(holders)), out var prepared) && prepared.Version <= asker.ReadSince)
                throw Conflict(AddingKeyOf(asker));
    }

    private ReadOnlySpan<byte> AddingKeyOf(Rows asker)
    {
        _bytes.Clear();
        _bytes.Bytes(RowKeys.Locks);
        _bytes.Bytes(asker.Scope);
        return _bytes.Written;
    }

    public void Release(Rows asker, ReadOnlySpan<byte> key, in TransactionId id)
    {
        if (!TryGet(asker, key, out _, out var holders) || !Has(holders, id))
            return;
        _value.Clear();
        _value.Bool(false);
        for (; !holders.IsEmpty; holders = holders[IdBytes..])
            if (!Is(holders, id))
                _value.Bytes(holders[..IdBytes]);
        if (_value.Length > 1)
            own.Put(KeyOf(key), _value.Written);
        else
            own.Delete(KeyOf(key));
    }

    public void Prepare(Rows asker, in TransactionId id, ReadOnlySpan<byte> parts)
    {
        own.BeginInternal(asker, RowKeys.Locks);
        _bytes.Clear();
        _bytes.Int64(asker.Session);
        _bytes.Bytes(parts);
        own.Put(KeyOf(id), _bytes.Written);
        _bytes.Trim(RowKeys.MaxKeyBytes); // each partition would keep its largest transaction
        if (asker.Histories!.Recorder.Origin.Bytes is { IsEmpty: false } origin)
            own.Put(KeyOf(id, Origin), origin);
    }

    public ChangeOrigin OriginOf(Rows asker, in TransactionId id)
    {
        own.BeginInternal(asker, RowKeys.Locks);
        own.TryGet(KeyOf(id, Origin), out var row);
        return new(row.Value);
    }

    public bool TryGet(Rows asker, in TransactionId id, out long session, out ReadOnlySpan<byte> parts)
    {
        own.BeginInternal(asker, RowKeys.Locks);
        bool isThere = own.TryGet(KeyOf(id), out var row);
        session = isThere ? BinaryPrimitives.ReadInt64LittleEndian(row.Value) : 0;
        parts = isThere ? row.Value[sizeof(long)..] : default;
        return isThere;
    }

    public void Forget(Rows asker, in TransactionId id)
    {
        own.BeginInternal(asker, RowKeys.Locks);
        own.Delete(KeyOf(id));
        foreach (byte what in (ReadOnlySpan<byte>)[Progress, Renewal, Extension, Origin])
            if (own.TryGet(KeyOf(id, what), out _))
                own.Delete(KeyOf(id, what));
    }

    public void Renew(Rows asker, in TransactionId id, int millis)
    {
        own.BeginInternal(asker, RowKeys.Locks);
        _value.Clear();
        _value.Int64(asker.Version);
        own.Put(KeyOf(id, Renewal), _value.Written);
        if (millis > 0)
            own.Put(KeyOf(id, Extension), [], lifeMillis: millis);
    }

    /// <summary>Gets how far earlier log entries have finished a transaction, or null if none has begun to.</summary>
    public FinishProgress? ProgressOf(Rows asker, in TransactionId id)
    {
        own.BeginInternal(asker, RowKeys.Locks);
        if (!own.TryGet(KeyOf(id, Progress), out var row))
            return null;
        var r = new ByteReader(row.Value);
        return new FinishProgress(r.Bool(), r.Int32());
    }

    public void SetProgress(Rows asker, in TransactionId id, FinishProgress progress)
    {
        own.BeginInternal(asker, RowKeys.Locks);
        _value.Clear();
        _value.Bool(progress.IsCommitted);
        _value.Int32(progress.Steps);
        own.Put(KeyOf(id, Progress), _value.Written);
    }

    /// <summary>Returns the version of a row's lock, or 0 if the row is not locked.</summary>
    public long VersionOf(Rows asker, ReadOnlySpan<byte> key)
    {
        own.BeginInternal(asker, RowKeys.Locks);
        return own.TryGet(KeyOf(key), out var row) ? row.Version : 0;
    }

    /// <summary>Notifies the watcher if an applied row that changes is a lock, or if one that is removed is a reservation.</summary>
    public static void Notify(ILockWatcher? watcher, RowTable rows, int row, bool isRemoval)
    {
        if (watcher is null)
            return;
        var key = rows.Key(row);
        if (RowKeys.IsLock(key) && key[RowKeys.Locks.Length..] is [Held, .. var locked])
            watcher.OnLockChanged(locked);
        else if (isRemoval && key.StartsWith(RowKeys.Reservations))
            watcher.OnLockChanged(key);
    }

    public bool IsHeld(Rows asker, ReadOnlySpan<byte> key) => Any(asker) && TryGet(asker, key, out _, out _);

    /// <summary>Keeps the locked rows of an ending session until their transactions are finished.</summary>
    public void KeepRowsOf(Rows asker, long session)
    {
        if (!Any(asker) || TryKeepOwned(asker, session))
            return;
        own.BeginInternal(asker, RowKeys.Locks);
        bool found = own.TryGetFrom([Held], out var row);
        while (found && row.Key[0] == Held)
        {
            pending.Disown(row.Key[1..], session);
            found = own.TryGetAfter(row.Key, out row);
        }
    }

    /// <summary>
    /// Looks up the lock of each row that the session owns. Returns false, with part of the work done, if the session owns more rows than
    /// there are locks: walking the locks is cheaper then.
    /// </summary>
    private bool TryKeepOwned(Rows asker, long session)
    {
        int left = applied.Locks + pending.Rows.Locks;
        for (var cursor = applied.SeekOwned(session); applied.AtOwned(cursor) is not 0 and var row; cursor = applied.NextOwned(cursor))
        {
            if (applied[row].Owner != session)
                break;
            if (left-- == 0)
                return false;
            if (IsHeld(asker, applied.Key(row)))
                pending.Disown(applied.Key(row), session);
        }
        _owned.Clear();
        pending.CollectOwned(session, _owned);
        foreach (int row in _owned)
            if (IsHeld(asker, pending.Rows.Key(row)))
                pending.Disown(pending.Rows.Key(row), session);
        return true;
    }

    /// <summary>Collects the transactions that were prepared at or before the specified version.</summary>
    public void Collect(Rows asker, long newest, List<TransactionId> into)
    {
        if (!Any(asker))
            return;
        own.BeginInternal(asker, RowKeys.Locks);
        var scan = own.Scan([Prepared]);
        while (into.Count < MaxCollected && scan.TryNext(out var row) && row.Key[0] == Prepared)
            if (row.Version <= newest)
                into.Add(ReadId(row.Key[1..]));
        Mutants.Swap(Mutant.RenewalIgnored, ref newest, long.MaxValue);
        for (int i = into.Count - 1; i >= 0; i--)
            if (
                own.TryGet(KeyOf(into[i], Renewal), out var renewal)
                && (renewal.Version > newest || own.TryGet(KeyOf(into[i], Extension), out _))
            )
                into.RemoveAt(i);
    }

    /// <summary>Lists all prepared transactions, including renewed ones. The list is unbounded, so a running member must not use it.</summary>
    public static List<TransactionId> AllPrepared(RowTable rows)
    {
        byte[] prefix = [.. RowKeys.Locks, Prepared];
        var all = new List<TransactionId>();
        for (var at = rows.Seek(prefix); rows.At(at) is not 0 and var row && rows.Key(row).StartsWith(prefix); at = rows.Next(at))
            all.Add(ReadId(rows.Key(row)[prefix.Length..]));
        return all;
    }

    private const int MaxCollected = 1_000;

    private bool TryGet(Rows asker, ReadOnlySpan<byte> key, out bool alone, out ReadOnlySpan<byte> holders)
    {
        own.BeginInternal(asker, RowKeys.Locks);
        bool isHeld = own.TryGet(KeyOf(key), out var row);
        alone = isHeld && row.Value[0] != 0;
        holders = isHeld ? row.Value[1..] : default;
        return isHeld;
    }

    private bool Has(ReadOnlySpan<byte> holders, in TransactionId id)
    {
        for (; !holders.IsEmpty; holders = holders[IdBytes..], applied.Meter.Spend(Work.Visit))
            if (Is(holders, id))
                return true;
        return false;
    }

    private static bool Is(ReadOnlySpan<byte> holder, in TransactionId id) => ReadId(holder) == id;

    private static TransactionId ReadId(ReadOnlySpan<byte> bytes) =>
        new(BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadInt64BigEndian(bytes[8..]));

    private static void WriteId(ByteWriter into, in TransactionId id)
    {
        into.Int64Big(id.Session);
        into.Int64Big(id.Number);
    }

    private ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> key)
    {
        _key.Clear();
        _key.Byte(Held);
        _key.Bytes(key);
        return _key.Written;
    }

    private ReadOnlySpan<byte> KeyOf(scoped in TransactionId id, byte what = Prepared)
    {
        _key.Clear();
        _key.Byte(what);
        WriteId(_key, id);
        return _key.Written;
    }
}

/// <summary>Reports that a prepared transaction has locked a row. The request had no effect and can be retried.</summary>
internal sealed class LockedException : Exception;
