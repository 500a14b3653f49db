using System.Buffers.Binary;
using Quorate.Primitives.Transactions;
using Quorate.Primitives.Tree;

namespace Quorate.Primitives;

/// <summary>
/// Applies prepared changes, which cannot fail. No primitive's code runs here, so members of different releases produce the same rows.
/// </summary>
internal sealed partial class RowStore
{
    /// <summary>Gets the number of transactions that all members skipped because they were prepared for a different version.</summary>
    internal long Skipped { get; private set; }

    /// <summary>Gets the number of changes that found their row in an unexpected state, which indicates a bug in prepare.</summary>
    internal long Mismatches { get; private set; }

    /// <inheritdoc cref="ISlicedMachine.ApplySome"/>
    internal int ApplySome(in ApplyContext context, ReadOnlySpan<byte> transaction, int position, long maxWork, ByteWriter result)
    {
        var r = new ByteReader(transaction);
        var header = TransactionHeader.Read(ref r);
        bool counts = header.Version == context.Zxid;
        Mutants.Swap(Mutant.SpaceVersionUnchecked, ref counts, true);
        if (position > 0)
            r = new ByteReader(transaction[position..]);
        else
            BeginApply(context, counts);
        for (long began = Meter.Total; counts && !r.AtEnd && r.Ok; )
        {
            if (Meter.Total - began > maxWork && header.MayBeDivided)
                return transaction.Length - r.Remaining;
            ApplyChange(context.Zxid, header.Scope, ref r);
        }
        if (r.Failed)
            throw new InvariantException("Space.Transaction", $"index {context.Index}: {transaction.Length} bytes are not a transaction");
        EndApply(context, header, counts);
        if (context.WantsResult)
            header.WriteResult(counts, result);
        return 0;
    }

    private void BeginApply(in ApplyContext context, bool counts)
    {
        if (counts && !WasUsed)
            Insert(RowKeys.WasUsed, default, context.Zxid, context.Zxid, 0, RowFlags.None);
        EndProvisionalBranch(context);
    }

    private void EndApply(in ApplyContext context, in TransactionHeader header, bool counts)
    {
        if (History is { Interests: > 0, Lineage.Current: 0 })
            BeginBranch(context.Zxid - 1, context.TimeMillis);
        if (!counts && !header.IsPostponed)
            Skip();
        else if (counts && context.Session != 0)
            RecordAnswer(
                context,
                header.Number,
                header.Confirmed,
                header.HasChanges || IsKeptUnchanged(header.Answer) ? header.Answer : default
            );
    }

    /// <inheritdoc cref="IIdIssuingMachine.SetFirstEpoch"/>
    internal void SetFirstEpoch(uint epoch) => _view.IdFloor.FirstEpoch = epoch;

    /// <inheritdoc cref="IIdIssuingMachine.RecordRecovery"/>
    internal void RecordRecovery(uint epoch)
    {
        long version = (long)epoch << 32;
        Span<byte> value = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(value, _view.IdFloor.EpochAfterRecovery(epoch));
        if (!WasUsed)
            Insert(RowKeys.WasUsed, default, version, version, 0, RowFlags.None);
        if (_rows.Find(RowKeys.RecoveredEpoch) is not 0 and var earlier)
            Remove(earlier, version);
        Insert(RowKeys.RecoveredEpoch, value, version, version, 0, RowFlags.None);
        while (_rows.At(_rows.Seek(RowKeys.Interests)) is not 0 and var row && RowKeys.IsInterest(_rows.Key(row)))
            Remove(row, version); // a follow may have seen changes that are lost (watches.md §5)
    }

    /// <inheritdoc cref="Lineage.With"/>
    internal void BeginBranch(long after, long? timeMillis)
    {
        if (_rows.Find(RowKeys.Lineage) is not 0 and var earlier)
            Remove(earlier, after);
        Insert(RowKeys.Lineage, History.Lineage.With(after, timeMillis), after, after, 0, RowFlags.None);
        History.Lineage.OnBranch?.Invoke();
    }

    private void EndProvisionalBranch(in ApplyContext context)
    {
        bool ends = History.Lineage.IsProvisional;
        Mutants.Swap(Mutant.BranchesShareTheirId, ref ends, false);
        if (ends)
            BeginBranch(context.Zxid - 1, context.TimeMillis);
    }

    private void Skip()
    {
        Skipped++;
        _dueTaken.Clear(); // it may have been one of these
        _timeTaken = 0;
        _clock.OnSkipped();
    }

    /// <summary>Deletes a bounded number of a session's rows and kept responses, in key order. Returns true if none is left.</summary>
    internal bool ApplySessionEnd(in ApplyContext context, long session, int max)
    {
        EndProvisionalBranch(context);
        for (; FirstOf(session) is not 0 and var row; max--)
        {
            if (max <= 0)
                return false;
            bool stays = LockVersionOf(_rows.Key(row)) != 0;
            Mutants.Swap(Mutant.LockedRowEnds, ref stays, false);
            if (stays)
            {
                Orphan(row);
                continue;
            }
            PutOnDueList(row, context.Zxid);
            Remove(row, context.Zxid);
        }
        return true;
    }

    /// <summary>Orphans a locked row, which is deleted when the locking transaction ends (transactions.md §3).</summary>
    private void Orphan(int row)
    {
        BeforeChange(row);
        _digest -= FingerprintOf(row);
        _rows.SetOwner(row, StoredRow.Orphaned);
        _digest += FingerprintOf(row);
    }

    /// <summary>Queues a notification of a row's session end or expiry, if its primitive requested one.</summary>
    private void PutOnDueList(int row, long version)
    {
        bool tells = (_rows[row].Flags & RowFlags.NotifiesOnEnd) != 0;
        Mutants.Swap(Mutant.SpaceEndUntold, ref tells, false);
        if (!tells)
            return;
        _due.Clear();
        RowKeys.WriteDue(_due, version, _rows.Key(row));
        Insert(_due.Written, _rows.Value(row), version, _rows[row].Created, 0, RowFlags.None);
    }

    private void ApplyChange(long version, ReadOnlySpan<byte> scope, ref ByteReader r)
    {
        var what = (RowChanges)r.Byte();
        var key = r.Sized();
        if ((what & RowChanges.WholeKey) == 0)
        {
            _key.Clear();
            _key.Bytes(scope);
            _key.Bytes(key);
            key = _key.Written;
        }
        var value = (what & RowChanges.Value) != 0 ? r.Sized() : default;
        bool owns = (what & (RowChanges.Owner | RowChanges.New)) != 0;
        long owner = owns ? r.Int64() : 0;
        var marks = owns && r.Bool() ? RowFlags.NotifiesOnEnd : RowFlags.None;
        var end = (what & RowChanges.Expiry) != 0 ? new RowExpiry(r.Int64(), r.Int64()) : default;
        if (r.Failed || key.IsEmpty)
            return;
        int row = _rows.Find(key);
        if (row == 0 && (what & RowChanges.New) == 0)
            Mismatches++;
        if (row != 0 && (what & RowChanges.Notify) != 0)
            PutOnDueList(row, version);
        if (row != 0 && (what & (RowChanges.New | RowChanges.Deleted)) != 0)
            Remove(row, version);
        if ((what & RowChanges.Deleted) != 0)
            return;
        if (row == 0 || (what & RowChanges.New) != 0)
            row = Insert(key, value, version, version, owner, marks, end);
        else
            Change(row, what, value, version, owner, marks, end);
        History.OnWritten(key, value, end.TtlMillis);
        if ((what & RowChanges.Versioned) != 0)
            NotifyWatcher(key, version, isThere: true, _rows.Value(row));
    }

    private int Insert(
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value,
        long version,
        long created,
        long owner,
        RowFlags marks,
        RowExpiry end = default
    )
    {
        _bucketWatcher?.Changing(BucketOf(Hash64.Of(key, 0)));
        int row = _rows.Add(key, value, owner);
        CreatedDuringSnapshot(row);
        ref var r = ref _rows[row];
        r.Version = version;
        r.Created = created;
        r.Flags |= marks;
        if (end != default)
            _rows.SetExpiry(row, end);
        _digest += FingerprintOf(row);
        if (RowKeys.IsInterest(key))
            History.AddInterest(WatchInterests.IdIn(key), created, version);
        else if (RowKeys.IsLineage(key))
            History.Lineage.Load(value);
        return row;
    }

    private void Change(
        int row,
        RowChanges what,
        ReadOnlySpan<byte> value,
        long version,
        long owner,
        RowFlags marks,
        RowExpiry end = default
    )
    {
        BeforeChange(row);
        RowLocks.Notify(LockWatcher, _rows, row, isRemoval: false);
        _digest -= FingerprintOf(row);
        if ((what & RowChanges.Value) != 0)
            _rows.SetValue(row, value);
        if ((what & RowChanges.Owner) != 0)
        {
            _rows.SetOwner(row, owner);
            _rows[row].Flags = RowFlags.InUse | marks;
        }
        if ((what & RowChanges.Expiry) != 0)
            _rows.SetExpiry(row, end);
        if ((what & RowChanges.Versioned) != 0)
            _rows[row].Version = version;
        _digest += FingerprintOf(row);
    }

    private void Remove(int row, long version)
    {
        BeforeChange(row);
        _digest -= FingerprintOf(row);
        var key = _rows.Key(row);
        if (RowKeys.IsInterest(key))
            History.RemoveInterest(WatchInterests.IdIn(key));
        RowLocks.Notify(LockWatcher, _rows, row, isRemoval: true);
        NotifyWatcher(key, version, isThere: false, default);
        _rows.Remove(row);
    }

    private void NotifyWatcher(ReadOnlySpan<byte> full, long version, bool isThere, ReadOnlySpan<byte> value)
    {
        if (!RowKeys.TrySplit(full, out var kind, out var name, out var key))
            return;
        var change = new RowChange
        {
            Kind = kind,
            Name = name,
            Key = key,
            Version = version,
            Exists = isThere,
            Value = value,
        };
        if (History.Record(ref change, _rows) is { HasInterest: true } history)
            SetLastChange(Interests.FindApplied(history.Id), version);
        Watcher?.Changed(change);
    }

    /// <summary>Sets the version of an interest's row to that of its primitive's last change (watches.md §2).</summary>
    private void SetLastChange(int interest, long version)
    {
        Mutants.Swap(Mutant.InterestForgetsLastChange, ref version, _rows[interest].Version);
        BeforeChange(interest);
        _digest -= FingerprintOf(interest);
        _rows[interest].Version = version;
        _digest += FingerprintOf(interest);
    }

    // ---- A session's rows: the number of its last command, and its unconfirmed responses (primitives.md §5)

    // These rows are found by key when their session ends. Giving them an owner would slow down every command.

    private int FirstOf(long session)
    {
        if (_rows.FirstOwned(session) is not 0 and var owned)
            return owned;
        Span<byte> key = stackalloc byte[RowKeys.SessionBytes];
        RowKeys.WriteSession(key, session);
        return _rows.Find(key) is not 0 and var last ? last
            : _rows.Answers.Of(session) is [var kept, ..] ? kept.Row
            : 0;
    }

    /// <summary>Checks whether the answer of a command that changed nothing is kept. A client repeats a command that has none.</summary>
    private bool IsKeptUnchanged(ReadOnlySpan<byte> answer) => answer.Length <= LargeAnswers.KeptBytes || Level < Since.LargeAnswers;

    private void RecordAnswer(in ApplyContext context, long number, long confirmed, ReadOnlySpan<byte> answer)
    {
        for (int left = _rows.CountConfirmed(context.Session, confirmed); left > 0; left--)
            Remove(_rows.Answers.Of(context.Session)[0].Row, context.Zxid);
        if (number <= 0)
            return;
        Span<byte> key = stackalloc byte[RowKeys.AnswerBytes];
        RowKeys.WriteAnswer(key, context.Session, number);
        int session = _rows.Find(key[..RowKeys.SessionBytes]);
        Span<byte> last = stackalloc byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(last, number);
        if (session == 0)
            Insert(key[..RowKeys.SessionBytes], last, context.Zxid, context.Zxid, 0, RowFlags.None);
        else
            Change(session, RowChanges.Value, last, context.Zxid, 0, RowFlags.None);
        bool isKept = !answer.IsEmpty; // otherwise it only confirmed, or can be repeated
        Mutants.Swap(Mutant.SpaceAnswerNotKept, ref isKept, false);
        if (isKept)
            Insert(key, answer, context.Zxid, context.Zxid, 0, RowFlags.None);
    }
}
