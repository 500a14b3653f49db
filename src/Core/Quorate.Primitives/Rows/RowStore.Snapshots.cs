using Quorate.Primitives.Tree;

namespace Quorate.Primitives;

/// <summary>
/// Writes snapshots while rows change, as the tree does (storage.md §4.1): one bit per row records that the snapshot no longer needs it.
/// Rows are written with full keys and restored in any order. The store's slices begin with <see cref="SliceMark"/>, where the tree's have
/// a row number; an empty store writes none.
/// </summary>
internal sealed partial class RowStore : IEncodedRows
{
    internal const int SliceMark = -1;
    private const int RowBytes = 41;
    private readonly List<FrozenRows> _frozen = [];

    /// <summary>Gets the approximate size of a snapshot.</summary>
    internal long EncodedBytes => _rows.Count == 0 ? 0 : (long)_rows.Count * RowBytes + _rows.Bytes + 64;

    /// <summary>Gets the number of cross-partition commits that were applied while any view was frozen (backup.md §2).</summary>
    internal long DecisionsWhileFrozen { get; private set; }

    /// <summary>Returns a view of the rows as they are now.</summary>
    internal FrozenRows Freeze() => new(this, _rows.Limit, _frozen);

    bool IEncodedRows.IsInUse(int row) => _rows.IsInUse(row);

    /// <summary>Called before a row is changed or deleted.</summary>
    private void BeforeChange(int row)
    {
        _bucketWatcher?.Changing(BucketOf(_rows[row].Hash));
#if MUTANTS
        if (Mutants.On(Mutant.SpaceRowEncodedLate))
            return;
#endif
        for (int i = 0; i < _frozen.Count; i++)
            Meter.Spend(_frozen[i].BeforeChange(row));
    }

    private void CreatedDuringSnapshot(int row)
    {
        bool isFrozen = _frozen.Count > 0;
        Mutants.Swap(Mutant.SpaceBornRowEncoded, ref isFrozen, false);
        if (!isFrozen)
            return;
        foreach (var view in _frozen)
            view.OnCreated(row);
        if (Transactions.Decisions.IsUnfinishedCommit(_rows.Key(row), _rows.Value(row)))
            DecisionsWhileFrozen++;
    }

    public void Encode(int row, ByteWriter into)
    {
        ref var r = ref _rows[row];
        into.Sized(_rows.Key(row));
        into.Sized(_rows.Value(row));
        into.Int64(r.Version);
        into.Int64(r.Created);
        into.Int64(r.Owner);
        into.Byte((byte)(r.Flags & RowFlags.NotifiesOnEnd | (r.ExpiresAt != 0 ? RowFlags.HasExpiry : RowFlags.None)));
        if (r.ExpiresAt == 0)
            return;
        into.Int64(r.ExpiresAt);
        into.Int64(r.Ttl);
    }

    // ---- Restoring

    private bool _restoreBegun;
    private bool _restoreBad;
    private bool _restoredBuckets;
    private ulong _restoreDigest;
    private int _restoreCount;

    internal void BeginRestore()
    {
        while (_frozen.Count > 0)
            _frozen[^1].Abandon();
        ResetPending();
        if (_bucketWatcher is not null)
            NotifyBucketWatcher();
        _rows.Clear();
        History.Clear();
        _clock.Follow(0, isServing: false); // the restored state may have another row with the same version
        _digest = _restoreDigest = 0;
        _restoreCount = 0;
        _restoreBegun = _restoreBad = _restoredBuckets = false;
    }

    /// <summary>Restores a slice of <see cref="FrozenState.WriteSlice"/>, without its mark and its length.</summary>
    internal bool RestoreSlice(ReadOnlySpan<byte> slice)
    {
        var r = new ByteReader(slice);
        if (!_restoreBegun)
        {
            _restoreBegun = true;
            _restoreDigest = r.UInt64();
            _restoreCount = r.Int32();
        }
        while (!_restoreBad && !r.AtEnd)
            _restoreBad = !RestoreRow(ref r);
        return !_restoreBad && r.Ok;
    }

    /// <summary>Returns false if the state is incomplete. Buckets are certified instead, and have no header to check.</summary>
    internal bool EndRestore()
    {
#if MUTANTS
        if (Mutants.On(Mutant.LocksUncountedAfterRestart))
            _rows.ForgetLocks();
#endif
        return !_restoreBad && (_restoredBuckets || (_rows.Count == _restoreCount && _digest == _restoreDigest));
    }

    private bool RestoreRow(ref ByteReader r)
    {
        var key = r.Sized();
        var value = r.Sized();
        long version = r.Int64();
        long created = r.Int64();
        long owner = r.Int64();
        var marks = (RowFlags)r.Byte();
        var end = (marks & RowFlags.HasExpiry) != 0 ? new RowExpiry(r.Int64(), r.Int64()) : default;
        if (r.Failed || key.IsEmpty || key.Length > Limits.MaxEntryBytes)
            return false;
        if ((marks & ~(RowFlags.NotifiesOnEnd | RowFlags.HasExpiry)) != 0 || _rows.Find(key) != 0)
            return false;
        Insert(key, value, version, created, owner, marks & RowFlags.NotifiesOnEnd, end);
        return true;
    }
}
