using Quorate.Primitives.Tree;

namespace Quorate.Primitives;

/// <summary>
/// Writes snapshots while rows change, as the tree does (storage.md §4.1): one bit per row records that the snapshot no longer needs it.
/// Rows are written with full keys and restored in any order. The store's slices begin with <see cref="SliceMark"/>, where the tree's have
/// a row number; an empty store writes none.
/// </summary>
internal sealed partial class RowStore
{
    internal const int SliceMark = -1;
    private const int RowBytes = 41;
    private readonly SnapshotPreimages _ahead = new();
    private readonly SnapshotCursor _cursor = new();
    private int _frozenCount;
    private ulong _frozenDigest;
    private bool _snapshotting, _headerWritten;

    /// <summary>Gets the approximate size of a snapshot.</summary>
    internal long EncodedBytes => _rows.Count == 0 ? 0 : (long)_rows.Count * RowBytes + _rows.Bytes + 64;

    /// <summary>Gets the size of the preimages that are not in a slice yet.</summary>
    internal long AheadBytes => _ahead.Length;

    internal bool IsSnapshotting => _snapshotting;

    internal void BeginSnapshot()
    {
        AbandonSnapshot();
        if (_rows.Count == 0) return;
        _snapshotting = true;
        _headerWritten = false;
        (_frozenCount, _frozenDigest) = (_rows.Count, _digest);
        _cursor.Begin(_rows.Limit);
    }

    /// <summary>Appends about the specified number of bytes of the snapshot. Returns true when it is complete.</summary>
    internal bool WriteSnapshotSlice(int bytes, ByteWriter into)
    {
        int start = into.Length;
        into.Int32(SliceMark);
        into.Int32(0);
        if (!_headerWritten)
        {
            into.UInt64(_frozenDigest);
            into.Int32(_frozenCount);
            _headerWritten = true;
        }
        int rows = into.Length;
        bool isLevel = _ahead.MoveTo(into);
        // The header does not count towards the size, so that each slice makes progress.
        while (isLevel && into.Length - rows < bytes && _cursor.TakeNext() is not 0 and var row)
            if (_rows.IsInUse(row)) Encode(row, into);
        into.PatchInt32(start + 4, into.Length - start - 8);
        _snapshotting = !_cursor.IsAtEnd;
        return !_snapshotting;
    }

    internal void AbandonSnapshot()
    {
        _snapshotting = false;
        _ahead.Clear();
    }

    /// <summary>Called before a row is changed or deleted.</summary>
    private void BeforeChange(int row)
    {
        _bucketWatcher?.Changing(BucketOf(_rows[row].Hash));
#if MUTANTS
        if (Mutants.On(Mutant.SpaceRowEncodedLate)) return;
#endif
        if (_snapshotting && _cursor.Settle(row)) Encode(row, _ahead.NextRow());
    }

    private void CreatedDuringSnapshot(int row)
    {
#if MUTANTS
        if (Mutants.On(Mutant.SpaceBornRowEncoded)) return;
#endif
        if (_snapshotting) _cursor.Settle(row);
    }

    private void Encode(int row, ByteWriter into)
    {
        ref var r = ref _rows[row];
        into.Sized(_rows.Key(row));
        into.Sized(_rows.Value(row));
        into.Int64(r.Version);
        into.Int64(r.Created);
        into.Int64(r.Owner);
        into.Byte((byte)(r.Flags & RowFlags.NotifiesOnEnd | (r.ExpiresAt != 0 ? RowFlags.HasExpiry : RowFlags.None)));
        if (r.ExpiresAt == 0) return;
        into.Int64(r.ExpiresAt);
        into.Int64(r.Ttl);
    }

    // ---- Restoring

    private bool _restoreBegun, _restoreBad, _restoredBuckets;
    private ulong _restoreDigest;
    private int _restoreCount;

    internal void BeginRestore()
    {
        AbandonSnapshot();
        ResetPending();
        if (_bucketWatcher is not null) NotifyBucketWatcher();
        _rows.Clear();
        _digest = _restoreDigest = 0;
        _restoreCount = 0;
        _restoreBegun = _restoreBad = _restoredBuckets = false;
    }

    /// <summary>Restores a slice of <see cref="WriteSnapshotSlice"/>, without its mark and its length.</summary>
    internal bool RestoreSlice(ReadOnlySpan<byte> slice)
    {
        var r = new ByteReader(slice);
        if (!_restoreBegun)
        {
            _restoreBegun = true;
            _restoreDigest = r.UInt64();
            _restoreCount = r.Int32();
        }
        while (!_restoreBad && !r.AtEnd) _restoreBad = !RestoreRow(ref r);
        return !_restoreBad && r.Ok;
    }

    /// <summary>Returns false if the state is incomplete. Buckets are certified instead, and have no header to check.</summary>
    internal bool EndRestore()
    {
#if MUTANTS
        if (Mutants.On(Mutant.LocksUncountedAfterRestart)) _rows.ForgetLocks();
#endif
        return !_restoreBad && (_restoredBuckets || (_rows.Count == _restoreCount && _digest == _restoreDigest));
    }

    private bool RestoreRow(ref ByteReader r)
    {
        var key = r.Sized();
        var value = r.Sized();
        long version = r.Int64(), created = r.Int64(), owner = r.Int64();
        var marks = (RowFlags)r.Byte();
        var end = (marks & RowFlags.HasExpiry) != 0 ? new RowExpiry(r.Int64(), r.Int64()) : default;
        if (r.Failed || key.IsEmpty || key.Length > Limits.MaxEntryBytes) return false;
        if ((marks & ~(RowFlags.NotifiesOnEnd | RowFlags.HasExpiry)) != 0 || _rows.Find(key) != 0) return false;
        Insert(key, value, version, created, owner, marks & RowFlags.NotifiesOnEnd, end);
        return true;
    }
}
