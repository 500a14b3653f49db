using System.Buffers.Binary;
using Quorate.Primitives.Maps;
using Quorate.Primitives.Transactions;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// The view of one primitive's rows that its functions use. In a command, it includes all pending changes. In a read, it shows the applied
/// state and is read-only. Returned spans are valid until the function returns.
/// </summary>
internal sealed class Rows
{
    private readonly RowTable _applied;
    private readonly PendingRows _pending;
    private readonly Fences? _fences;
    private readonly KeyFamilies? _families;
    private readonly ByteWriter _key = new(256);
    private readonly ByteWriter _own = new(256);
    private IdFloor? _idFloor;
    private BoundedMaps? _boundedMaps;
    private int _scope;
    private int _remainingBytes;
    private int _finishBytes;
    private long _remainingBudget;
    private long _runningMillis;
    private long _locksPassed;
    private long _locksPassedLast;
    private bool _reads;
    private bool _isBudgeted;
    private bool _finishes;

    internal Rows(RowTable applied, PendingRows pending, RowStoreLimits limits, RowLocks? locks = null, Fences? fences = null)
    {
        _applied = applied;
        _pending = pending;
        StoreLimits = limits;
        Locks = locks;
        _fences = fences;
    }

    public RowStoreLimits StoreLimits { get; }

    /// <summary>Gets the applied rows of all primitives.</summary>
    internal RowTable Applied => _applied;

    /// <summary>Gets the floor of the partition's id generators.</summary>
    internal IdFloor IdFloor => _idFloor ??= new IdFloor(_applied);

    internal BoundedMaps BoundedMaps => _boundedMaps ??= new(new Rows(_applied, _pending, StoreLimits));

    /// <summary>Gets the queue of contending transactions, or null for the store's internal rows.</summary>
    internal Reservations? Reservations { get; init; }

    /// <summary>Gets the histories of maps, or null for the store's internal rows.</summary>
    internal MapHistory.MapHistories? Histories { get; init; }

    /// <summary>Gets what the member knows about groups, or null for the store's internal rows.</summary>
    internal Groups.GroupChecks? GroupChecks { get; init; }

    /// <summary>Gets or sets what measures <see cref="SetValue"/> and <see cref="Delete"/> while a function must not add data.</summary>
    internal RowGrowth? Growth { get; set; }

    /// <summary>Gets or sets the source of the reason why more data is refused. Members can disagree, so only a leader uses it.</summary>
    internal Func<string?>? MemoryRefusal { get; set; }

    /// <summary>Gets the key families if these are the rows of a map or counter map in a client's request, and otherwise null.</summary>
    internal KeyFamilies? Families
    {
        get => Kind is PrimitiveKind.Map or PrimitiveKind.CounterMap ? _families : null;
        init => _families = value;
    }

    /// <summary>Gets whether a prepared transaction is being finished, which must not be refused.</summary>
    internal bool IsFinishing => _finishes;

    /// <summary>Gets the leader's monotonic clock in a command, or 0 without a leader. It must never be stored.</summary>
    internal long ClockMillis { get; private set; }

    internal ITestClock? TestClock => HasLeader ? _applied.TestClock : null;

    /// <summary>Gets whether locked rows are accessed like all others. Only the member's own work does that.</summary>
    internal bool IgnoresLocks { get; private set; }

    /// <summary>Gets the applied version at which this read first ran. It need not wait for transactions prepared later.</summary>
    internal long ReadSince { get; private set; }

    /// <summary>Gets the row locks, or null if these rows are never locked.</summary>
    internal RowLocks? Locks { get; }

    /// <summary>Gets whether this is a read of the applied state.</summary>
    internal bool Reads => _reads;

    /// <summary>Gets the session that sent the command, or 0 in a notification of a row's end.</summary>
    public long Session { get; private set; }

    /// <inheritdoc cref="PrepareContext.Sessions"/>
    internal IRevocableSessions? Sessions { get; private set; }

    /// <summary>Gets the number of the command, which is unique in its session.</summary>
    public long Number { get; private set; }

    /// <summary>Gets the version that changed rows receive. It is greater than all earlier versions.</summary>
    public long Version { get; private set; }

    /// <summary>Gets the displayed time in Unix milliseconds (time.md §3). It goes back after a clock was wrong.</summary>
    public long TimeMillis { get; private set; }

    /// <inheritdoc cref="PrepareContext.LogTimeMillis"/>
    public long LogTimeMillis { get; private set; }

    /// <summary>Gets what the client's member has added to the command.</summary>
    internal ChangeOrigin Origin => Histories!.Recorder.Origin;

    /// <summary>Gets whether the changes so far, including those of internal rows, take less than half of the log entry.</summary>
    internal bool HasEntrySpace => _pending.RequestBytes < _remainingBytes;

    /// <summary>Makes every replica end the changes that it keeps for watches of this primitive (watches.md §3).</summary>
    internal void PurgeRecentChanges()
    {
        Span<byte> id = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(id, PrimitiveHistory.IdOf(Kind, Name));
        _pending.SetValue(RowKeys.LastPurge, id, Version);
    }

    public PrimitiveKind Kind => (PrimitiveKind)_key.Array[0];

    public ReadOnlySpan<byte> Name => _key.Written[1..(_scope - 1)];

    /// <summary>Gets whether only the leader runs this command. Otherwise, every member runs it and must compute the same result.</summary>
    public bool HasLeader { get; private set; }

    /// <summary>Gets the level of rules that this command or read must follow (primitives.md §12).</summary>
    public RulesLevel Level => !_reads && LevelIn(_pending.Rows) is not RulesLevel.Initial and var raised ? raised : LevelIn(_applied);

    internal static RulesLevel LevelIn(RowTable table) =>
        table.WasUsedRow is not 0 and var row && table.Value(row) is [var level] ? (RulesLevel)level : RulesLevel.Initial;

    /// <summary>Gets or sets the partition's <see cref="RowKeys.LastItemId"/> in a command. It is 0 if it was never set.</summary>
    internal long LastItemId
    {
        get => ItemIdIn(_pending.Rows) is not 0 and var pending ? pending : ItemIdIn(_applied);
        set
        {
            Span<byte> bytes = stackalloc byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
            _pending.SetValue(RowKeys.LastItemId, bytes, Version);
        }
    }

    private static long ItemIdIn(RowTable table) =>
        table.Find(RowKeys.LastItemId) is not 0 and var row ? BinaryPrimitives.ReadInt64LittleEndian(table.Value(row)) : 0;

    public bool TryGet(scoped ReadOnlySpan<byte> key, out Row row)
    {
        Spend(1);
        var full = FullKey(key);
        Locks?.ThrowIfHeld(this, full, changes: false);
        bool foresees = !_reads;
        Mutants.Swap(Mutant.DataConditionOfApplied, ref foresees, false);
        int found = foresees ? _pending.Rows.Find(full) : 0;
        var table = found != 0 ? _pending.Rows : _applied;
        if (found == 0)
            found = _applied.Find(full);
        bool isThere = found != 0 && Exists(table[found]);
        row = isThere ? ToRow(table, found) : default;
        return isThere;
    }

    /// <summary>Gets the first row at or after <paramref name="key"/>.</summary>
    public bool TryGetFrom(ReadOnlySpan<byte> key, out Row row) => TryFind(FullKey(key), out row);

    /// <summary>Gets the first row after <paramref name="key"/>.</summary>
    public bool TryGetAfter(ReadOnlySpan<byte> key, out Row row)
    {
        FullKey(key);
        _key.Byte(0); // the smallest key after this one
        return TryFind(_key.Written, out row);
    }

    /// <summary>Writes a row, replacing its value, owner and time to live.</summary>
    /// <param name="owner">The owning session: the caller's, or one whose row this function has read. 0 for none.</param>
    /// <param name="tellsEnd">Whether to notify the primitive when the row ends (<see cref="IPrimitive.Ended"/>).</param>
    /// <param name="lifeMillis">The time to live, or 0 for none.</param>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long owner = 0, bool tellsEnd = false, long lifeMillis = 0)
    {
        SpendChange(key, value);
        _pending.Put(Changed(key), value, owner, tellsEnd ? RowFlags.NotifiesOnEnd : RowFlags.None, ExpiryOf(lifeMillis), Version);
    }

    /// <summary>Writes a row without an owner, of whose time to live only a part remains.</summary>
    public void PutAged(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long ttlMillis, long remainingMillis)
    {
        SpendChange(key, value);
        var expiry = ttlMillis == 0 ? default : new RowExpiry(_runningMillis + Math.Clamp(remainingMillis, 1, ttlMillis), ttlMillis);
        _pending.Put(Changed(key), value, 0, RowFlags.None, expiry, Version);
    }

    /// <summary>Gets what remains of a row's time to live by the logged running time, which lags. It is 0 if the row has none.</summary>
    public long RemainingMillisOf(in Row row)
    {
        if (row.TtlMillis == 0)
            return 0;
        long logged = _applied.RunningTimeRow is not 0 and var time ? new ByteReader(_applied.Value(time)).Int64() : 0;
        return Math.Clamp(row.ExpiresAt - logged, 1, row.TtlMillis);
    }

    /// <summary>Gets whether a read has used less than half of its budget.</summary>
    public bool HasReadBudget => _remainingBudget > StoreLimits.RowBudget / 2;

    /// <summary>Restarts a row's time to live, or removes it with 0. Does nothing if the row does not exist.</summary>
    public void SetTtl(ReadOnlySpan<byte> key, long lifeMillis)
    {
        SpendChange(key, default);
        if (TryGet(key, out var row) && (lifeMillis != 0 || row.TtlMillis != 0))
            _pending.SetExpiry(Changed(key), ExpiryOf(lifeMillis));
    }

    /// <summary>Replaces the time to live of an expiring row. It still counts from when the earlier one began.</summary>
    public void ChangeTtl(scoped ReadOnlySpan<byte> key, long ttlMillis)
    {
        SpendChange(key, default);
        if (TryGet(key, out var row))
            _pending.SetExpiry(Changed(key), new RowExpiry(row.ExpiresAt - row.TtlMillis + ttlMillis, ttlMillis));
    }

    private RowExpiry ExpiryOf(long lifeMillis) => lifeMillis == 0 ? default : new RowExpiry(_runningMillis + lifeMillis, lifeMillis);

    /// <summary>Sets a row's value and keeps its owner. A new row has no owner.</summary>
    public void SetValue(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        SpendChange(key, value);
        Growth?.BeforeSet(this, key, value.Length);
        _pending.SetValue(Changed(key), value, Version);
    }

    public void Delete(ReadOnlySpan<byte> key)
    {
        SpendChange(key, default);
        Growth?.BeforeDelete(this, key);
        _pending.Delete(Changed(key));
    }

    /// <summary>Deletes a row as the end of its session would, so that its primitive is notified through the due list.</summary>
    public void End(ReadOnlySpan<byte> key)
    {
        SpendChange(key, default);
        _pending.Delete(Changed(key), isTold: true);
    }

    /// <summary>Checks whether the request has a fence, and a later holder has used its own here (primitives.md §4).</summary>
    public bool IsFenced(in FenceMark mark) => mark.Kind != default && _fences!.Refuses(mark, this);

    /// <summary>Determines whether a fence that passed earlier still passes without another confirmation.</summary>
    public bool StillPasses(in FenceMark mark) => _fences!.StillPasses(mark, this);

    /// <summary>Marks the token, so that lower tokens of the same lock are refused from now on.</summary>
    /// <returns><see langword="false"/> if a later holder has used its fence in this partition.</returns>
    public bool TryMark(in FenceMark mark) => _fences!.Mark(mark, this) == AnswerCode.Done;

    /// <summary>
    /// Schedules a call of <see cref="IPrimitive.Ended"/> for this key, with an empty value, to continue work that exceeds one transaction.
    /// </summary>
    public void Continue(ReadOnlySpan<byte> key)
    {
        SpendChange(key, default);
        _own.Clear();
        RowKeys.WriteDue(_own, Version, FullKey(key));
        _pending.Put(_own.Written, default, 0, RowFlags.None, default, Version);
    }

    /// <summary>
    /// Gets whether less than half of the call's budget and of the log entry is used. Bulk operations stop when this is false, and continue
    /// in the next command.
    /// </summary>
    public bool HasBudget =>
        _finishes
            ? FinishHasCapacityFor(0)
            : _remainingBudget > StoreLimits.RowBudget / 2 && _remainingBytes > 0 && _locksPassed <= StoreLimits.RowBudget / 2;

    /// <summary>Switches the view to another primitive. The call keeps its budget.</summary>
    public void SwitchTo(PrimitiveKind kind, ReadOnlySpan<byte> name)
    {
        _key.Clear();
        RowKeys.WriteScope(_key, kind, name);
        _scope = _key.Length;
    }

    /// <summary>Rolls back all changes of this call.</summary>
    public void Rollback() => _pending.Rollback();

    // ---- Transactions that span partitions (Transactions/)

    /// <summary>Takes back this call's changes, but keeps the level that it has raised. The locks that follow depend on it.</summary>
    internal void RollbackKeepingLevel()
    {
        var level = Level;
        Rollback();
        if (level > Level)
            _pending.SetValue(RowKeys.WasUsed, [(byte)level], Version);
    }

    /// <summary>Begins to finish a prepared transaction. It has no budget, and its rows are locked by itself alone.</summary>
    internal void BeginFinish()
    {
        _finishes = IgnoresLocks = true;
        _isBudgeted = false;
        Mutants.Swap(Mutant.FinishBudgeted, ref _isBudgeted, true);
    }

    /// <summary>Gets whether the log entry that finishes a transaction can take another change with a value of this size.</summary>
    internal bool FinishHasCapacityFor(int valueBytes) => _pending.RequestBytes + valueBytes <= _finishBytes;

    /// <summary>Makes a read wait for the prepared transactions that add items to this queue.</summary>
    internal void ThrowIfAdding() => Locks!.ThrowIfAdding(this);

    /// <param name="alone">Whether the lock is exclusive.</param>
    internal void Lock(ReadOnlySpan<byte> key, bool alone, in TransactionId id) => Locks!.Take(this, FullKey(key), alone, id);

    internal void ThrowIfHeld(ReadOnlySpan<byte> key, bool changes) => Locks!.ThrowIfHeld(this, FullKey(key), changes);

    /// <summary>Makes a read wait for the transactions that were prepared before it, and change any row of this primitive.</summary>
    internal void ThrowIfAnyHeld()
    {
        for (var key = Locks!.Next(this, Scope, backwards: false); !key.IsEmpty; )
        {
            Spend(1);
            Locks.ThrowIfHeld(this, key, changes: false);
            byte[] next = [.. key, 0];
            key = Locks.Next(this, next, backwards: false);
        }
    }

    internal void Unlock(ReadOnlySpan<byte> key, in TransactionId id) => Locks!.Release(this, FullKey(key), id);

    internal bool IsMarkWaiting(in FenceMark mark) => mark.Kind != default && _fences!.IsMarkWaiting(mark, this);

    internal void LockFence(in FenceMark mark, in TransactionId id) => _fences!.Lock(mark, this, id);

    internal void UnlockFence(in FenceMark mark, in TransactionId id) => _fences!.Unlock(mark, this, id);

    /// <summary>Deletes a row whose session ended while it was locked, once its last lock is released.</summary>
    internal void DeleteIfOrphaned(ReadOnlySpan<byte> key)
    {
        if (Locks!.IsHeld(this, FullKey(key)) || !TryGet(key, out var row) || row.Owner != StoredRow.Orphaned)
            return;
        _pending.Delete(FullKey(key), isTold: true);
    }

    /// <summary>Postpones the request if the row is locked.</summary>
    internal void ThrowIfLocked(in Row row)
    {
        if (row.IsLocked)
            throw Locks!.Conflict(FullKey(row.Key));
    }

    internal ReadOnlySpan<byte> Scope => _key.Written[.._scope];

    /// <param name="runningMillis">The running time from which a new time to live counts.</param>
    internal void BeginCommand(in PrepareContext context, PrimitiveKind kind, ReadOnlySpan<byte> name, long number, long runningMillis)
    {
        _runningMillis = runningMillis;
        ClockMillis = context.ClockMillis;
        Sessions = context.Sessions;
        Begin(kind, name);
        _reads = false;
        Session = context.Session;
        Number = number;
        Version = context.Zxid;
        TimeMillis = context.TimeMillis;
        LogTimeMillis = context.LogTimeMillis;
        _remainingBytes = context.MaxBytes / 2;
        HasLeader = context.ClockMillis != 0;
        _finishBytes = Math.Min(context.MaxBytes, StoreLimits.FinishBytes) / 4 * 3; // the rest is for the step that crosses the limit
    }

    /// <summary>
    /// Selects the store's internal rows below this key, for the same command or read as <paramref name="asker"/>. They have no budget.
    /// </summary>
    internal void BeginInternal(Rows asker, ReadOnlySpan<byte> scope)
    {
        _key.Clear();
        _key.Bytes(scope);
        _scope = scope.Length;
        _remainingBytes = 0;
        _runningMillis = asker._runningMillis;
        ReadSince = asker.ReadSince;
        _reads = asker._reads;
        Session = asker.Session;
        Number = asker.Number;
        Version = asker.Version;
        TimeMillis = asker.TimeMillis;
    }

    internal void BeginRead(PrimitiveKind kind, ReadOnlySpan<byte> name, long since = long.MaxValue)
    {
        Begin(kind, name);
        _reads = true;
        Session = 0;
        Number = 0;
        Version = 0;
        TimeMillis = LogTimeMillis = 0;
        ReadSince = since;
    }

    /// <summary>Begins a read by the member itself, which neither a budget nor a lock can stop.</summary>
    internal void BeginMemberRead(PrimitiveKind kind, ReadOnlySpan<byte> name)
    {
        BeginRead(kind, name);
        LiftBudget();
        IgnoresLocks = true;
    }

    /// <summary>Lets this call exceed its budget. It is for the member's own work, which must not fail and bounds itself.</summary>
    internal void LiftBudget() => _isBudgeted = false;

    private void Begin(PrimitiveKind kind, ReadOnlySpan<byte> name)
    {
        SwitchTo(kind, name);
        _remainingBudget = StoreLimits.RowBudget;
        _isBudgeted = true;
        _finishes = false;
        IgnoresLocks = false;
        _locksPassed = _locksPassedLast = 0;
    }

    private bool TryFind(ReadOnlySpan<byte> from, out Row row)
    {
        var scan = new RowScan(this, _applied, _reads ? null : _pending, from, backwards: false);
        return scan.TryNext(out row);
    }

    /// <summary>Gets the last row before <paramref name="key"/>, or the last of all if the key is empty.</summary>
    public bool TryGetBefore(ReadOnlySpan<byte> key, out Row row) => ScanBack(key).TryNext(out row);

    /// <summary>Scans the rows from this key on. No row may change during the scan.</summary>
    public RowScan Scan(ReadOnlySpan<byte> from) => new(this, _applied, _reads ? null : _pending, FullKey(from), backwards: false);

    /// <summary>Scans backward from the last row before <paramref name="until"/>, or from the last of all if that is empty.</summary>
    public RowScan ScanBack(ReadOnlySpan<byte> until)
    {
        FullKey(until);
        if (until.IsEmpty)
            _key.Array[_scope - 1]++; // the zero after the name, so all of its rows come before this key
        var scan = new RowScan(this, _applied, _reads ? null : _pending, _key.Written, backwards: true);
        if (until.IsEmpty)
            _key.Array[_scope - 1]--;
        return scan;
    }

    internal bool Exists(in StoredRow row) => _reads || _pending.Exists(row);

    internal Row ToRow(RowTable table, int found)
    {
        ref var row = ref table[found];
        return new Row
        {
            Key = table.Key(found)[_scope..],
            Value = table == _applied ? table.Value(found) : _pending.ValueOf(found),
            Version = row.Version,
            Created = row.Created,
            Owner = row.Owner,
            TtlMillis = row.Ttl,
            ExpiresAt = row.ExpiresAt,
        };
    }

    /// <summary>Returns the full key of a row that is about to change. Throws if the row is locked.</summary>
    private ReadOnlySpan<byte> Changed(ReadOnlySpan<byte> key)
    {
        var full = FullKey(key);
        Locks?.ThrowIfHeld(this, full, changes: true);
        return full;
    }

    internal ReadOnlySpan<byte> FullKey(ReadOnlySpan<byte> key)
    {
        _key.Length = _scope;
        _key.Bytes(key);
        return _key.Written;
    }

    // ---- What one call may cost

    /// <summary>The number of row reads that a change counts as in <see cref="RowStoreLimits.RowBudget"/>.</summary>
    private const int ChangeCost = 10;

    /// <summary>The bytes of a written value that count as one unit of <see cref="Work"/>.</summary>
    private const int BytesPerWork = 64;

    /// <summary>Gets the work of all functions of this row store so far, including the work that no budget limits.</summary>
    internal long Work => _pending.Work;

    /// <summary>
    /// Counts the released locks that a scan has passed because their release is not applied yet. Every scan passes them again, so a
    /// command with many scans is limited. The latest scan does not count, which lets each command make progress.
    /// </summary>
    /// <returns><see langword="false"/> if the command must wait until the releases are applied.</returns>
    internal bool TryPassLocks(long count)
    {
        Mutants.Swap(Mutant.ReleasedLocksUncounted, ref count, 0L);
        _locksPassed += _locksPassedLast;
        _locksPassedLast = count;
        return _reads || !_isBudgeted || _locksPassed <= 2L * StoreLimits.RowBudget + count;
    }

    internal void Spend(int cost)
    {
        _pending.Work += cost;
        _remainingBudget -= cost;
        if (_remainingBudget < 0 && _isBudgeted)
            throw new FunctionException("it would have to look at too many rows at once");
    }

    /// <summary>Counts bytes that will be added to the log entry after the function has returned.</summary>
    internal void SpendBytes(int bytes) => _remainingBytes -= bytes;

    /// <summary>A lock's key includes the name of the primitive. An older leader could never release one that exceeds a key.</summary>
    private bool IsLegalLock(ReadOnlySpan<byte> key) =>
        RowKeys.IsLock(Scope) && key.Length <= RowKeys.MaxLockKeyBytes && Level >= Since.BoundedTransactions;

    private void SpendChange(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (_reads)
            throw new FunctionException("a read changes nothing");
        if (key.Length > RowKeys.MaxKeyBytes && !IsLegalLock(key))
            throw new FunctionException($"a key may have {RowKeys.MaxKeyBytes} bytes, and this one has {key.Length}");
        if (value.Length > Limits.MaxEntryBytes)
            throw new FunctionException("a value is larger than a log entry");
        Spend(ChangeCost);
        _pending.Work += value.Length / BytesPerWork;
        _remainingBytes -= key.Length + value.Length + PendingRows.ChangeBytes;
    }
}

/// <summary>
/// Rejects a command: its changes are rolled back and the caller receives the message. The message is replicated and counts in the state
/// digest, so existing messages must not be reworded (README.md).
/// </summary>
internal sealed class FunctionException(string message) : Exception(message);
