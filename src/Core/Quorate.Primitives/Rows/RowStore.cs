using Quorate.Primitives.Transactions;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// Stores the state of all typed primitives as rows ordered by kind, name and key (README.md). This file has the state and the queries that
/// a frontend runs at the member's applied position.
/// </summary>
internal sealed partial class RowStore
{
    private readonly RowTable _rows = new(findsEnds: true, tracksSizes: true);
    private readonly PendingRows _pending;
    private readonly RowLocks _locks;
    private readonly Rows _view;
    private readonly RowQueries _queries;
    private readonly Dictionary<PrimitiveKind, IPrimitive> _primitives;
    private readonly ByteWriter _key = new(256);
    private readonly ByteWriter _due = new(256);

    /// <summary>The member may read through this view in the middle of a function, which uses the other one.</summary>
    private readonly Rows _memberView;

    private ulong _digest;

    public RowStore(Dictionary<PrimitiveKind, IPrimitive>? primitives = null, RowStoreLimits? limits = null)
    {
        limits ??= RowStoreLimits.Default;
        _primitives = primitives ?? PrimitiveKinds.All();
        _pending = new PendingRows(_rows);
        _locks = new RowLocks(new Rows(_rows, _pending, limits), _rows, _pending);
        Fences = new Fences(new Rows(_rows, _pending, limits), _locks);
        History = new ChangeHistory(limits);
        Interests = new WatchInterests(new Rows(_rows, _pending, limits));
        _clock = new RunningClock(_rows);
        Upkeep = new UpkeepPlanner(this, limits);
        MapHistories = new MapHistory.MapHistories(_rows, _pending, limits);
        _memberView = new Rows(_rows, _pending, limits, _locks, Fences);
        _view = new Rows(_rows, _pending, limits, _locks, Fences)
        {
            Reservations = new Reservations(new Rows(_rows, _pending, limits), _locks),
            GroupChecks = GroupChecks,
            Histories = MapHistories,
            Families = new Maps.KeyFamilies(new Rows(_rows, _pending, limits)),
        };
        _queries = new RowQueries(_primitives, _view, _locks);
    }

    public TurnMeter Meter
    {
        get => _rows.Meter;
        set => _rows.Meter = _pending.Rows.Meter = History.Recent.Meter = value;
    }

    public Fences Fences { get; }

    public ChangeHistory History { get; }

    public WatchInterests Interests { get; }

    public UpkeepPlanner Upkeep { get; }

    public MapHistory.MapHistories MapHistories { get; }

    public Groups.GroupChecks GroupChecks { get; } = new();

    /// <inheritdoc cref="Rows.MemoryRefusal"/>
    public Func<string?>? MemoryRefusal
    {
        get => _view.MemoryRefusal;
        set => _view.MemoryRefusal = value;
    }

    /// <summary>
    /// Gets or sets the observer of row changes, including those of session ends. They arrive in log order, and in key order within a
    /// version.
    /// </summary>
    public IRowWatcher? Watcher { get; set; }

    /// <summary>
    /// Gets whether any typed command was ever applied, after which a release without the row store cannot read this partition's log. One
    /// row is never deleted, so a restarted member knows this without contacting the others.
    /// </summary>
    public bool WasUsed => _rows.Count > 0;

    /// <summary>Gets the level of rules as applied at this member (primitives.md §12).</summary>
    public RulesLevel Level => Rows.LevelIn(_rows);

    /// <inheritdoc cref="RowQueries.Answer"/>
    public void Query(ReadOnlySpan<byte> query, ByteWriter answer, long since = long.MaxValue) => _queries.Answer(query, answer, since);

    /// <summary>Gets the rows that a session owns, as applied here.</summary>
    public OwnedRows OwnedBy(long session) => new(_rows, session);

    /// <summary>Gets one row as applied here, even if a transaction has locked it. A watch begins with it.</summary>
    public bool TryGetRow(PrimitiveKind kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key, out Row row)
    {
        row = default;
        return RowKeys.IsName(name) && RowsOf(kind, name).TryGet(key, out row);
    }

    /// <summary>Returns a number that changes with the holders of a row lock, or 0 if there is no lock.</summary>
    /// <param name="key">The full key of a locked row, or of a reservation.</param>
    public long LockOf(ReadOnlySpan<byte> key) =>
        !key.StartsWith(RowKeys.Reservations) ? LockVersionOf(key)
        : _rows.Find(key) is not 0 and var reservation ? _rows[reservation].Created
        : 0;

    public ILockWatcher? LockWatcher { get; set; }

    private long LockVersionOf(ReadOnlySpan<byte> key) =>
        _rows.Locks == 0 ? 0 : _locks.VersionOf(RowsOf(PrimitiveKind.Transaction, TransactionLog.Key), key);

    /// <summary>Collects the undecided transactions that were prepared here, and last renewed, at or before the specified version.</summary>
    public void CollectPrepared(long newest, List<TransactionId> into)
    {
        if (_rows.Locks > 0)
            _locks.Collect(RowsOf(PrimitiveKind.Transaction, TransactionLog.Key), newest, into);
    }

    /// <summary>Gets a value indicating whether any transaction waits for its decision here.</summary>
    public bool HasPrepared => _rows.Locks > 0;

    public bool IsPrepared(in TransactionId id)
    {
        if (_rows.Locks == 0)
            return false;
        _view.BeginRead(PrimitiveKind.Transaction, TransactionLog.Key);
        return _locks.TryGet(_view, id, out _, out _);
    }

    /// <summary>Returns the number of the session's last applied command, or 0 for none.</summary>
    public long LastNumberOf(long session) => KeptAnswers.LastNumberOf(_rows, session);

    /// <summary>
    /// Appends the session's answers to commands above <paramref name="confirmed"/>, as <see cref="MemberFrame.Welcome"/> has them: a
    /// count, then number and answer of each.
    /// </summary>
    public void WriteUnconfirmed(long session, long confirmed, ByteWriter into) => KeptAnswers.Write(_rows, session, confirmed, into);

    /// <summary>Finds the first answer that is kept for a session's command with this number or a higher one.</summary>
    public bool TryFindAnswer(long session, long from, out long number, out int bytes) =>
        KeptAnswers.TryFind(_rows, session, from, out number, out bytes);

    /// <summary>Gets the rows of one primitive as applied here, for the member's own work: without a budget, and ignoring locks.</summary>
    internal Rows RowsOf(PrimitiveKind kind, ReadOnlySpan<byte> name)
    {
        _memberView.BeginMemberRead(kind, name);
        return _memberView;
    }

    internal int Count => _rows.Count;

    /// <inheritdoc cref="RowTable.Changes"/>
    internal long Changes => _rows.Changes;

    /// <summary>Gets the number of binary searches in the key orders of the applied and the pending rows.</summary>
    internal long Searches => _rows.Searches + _pending.Rows.Searches;

    internal int PendingCount => _pending.Count;

    /// <summary>Gets the sum of the fingerprints of all rows, which is 0 for an empty store.</summary>
    internal ulong Digest => _digest;

    private ulong FingerprintOf(int row) => RowFingerprint.Of(_rows[row], _rows.Value(row), Meter);
}

/// <summary>Receives notifications of applied row changes.</summary>
internal interface IRowWatcher
{
    void Changed(in RowChange change);
}

/// <summary>A row after its change.</summary>
internal readonly ref struct RowChange
{
    public PrimitiveKind Kind { get; init; }
    public ReadOnlySpan<byte> Name { get; init; }
    public ReadOnlySpan<byte> Key { get; init; }

    public long Version { get; init; }

    /// <summary>Gets whether the row exists. A deleted row has no value.</summary>
    public bool Exists { get; init; }
    public ReadOnlySpan<byte> Value { get; init; }

    /// <summary>Gets the position in <see cref="RecentChanges"/>, or null if the primitive has no history.</summary>
    public long? Position { get; init; }
}
