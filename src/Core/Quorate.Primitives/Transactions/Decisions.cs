using System.Buffers.Binary;
using Quorate.Primitives.Groups;
using Quorate.Wire;

namespace Quorate.Primitives.Transactions;

/// <summary>
/// Stores the root's decisions on transactions that span partitions (transactions.md §2).
/// <code>
/// 1, id: Byte the outcome; then Int32 each partition that has not finished. An abort is owned by the session that could have
///        committed it, and is not needed after that session ends. Instead of partitions it may have Int64 the value of
///        row 3 when it was written.
/// 2 and 4: see <see cref="Deciders"/>.
/// 3: Int64 the version of the newest committed decision that was forgotten.
/// </code>
/// </summary>
internal sealed class Decisions(TransactionParts parts)
{
    /// <summary>The number of partitions, other than the root, that one transaction may span.</summary>
    public const int MaxPartitions = 4_096;

    public const int IdBytes = 1 + 16;

    /// <summary>The outcome that a decision row records.</summary>
    private enum StoredOutcome : byte
    {
        Aborted = 0,
        Committed = 1,

        /// <summary>The transaction committed, and its outcome may be queried even after its client has received it.</summary>
        CommittedAndQueried = 2,

        /// <summary>The transaction may have committed long ago. It can no longer be decided.</summary>
        Forgotten = 3,
    }

    private const byte Decision = 1;
    private const byte LastForgotten = 3;

    private readonly ByteWriter _value = new(64);
    private readonly List<int> _partitions = [];

    public static AnswerCode Begin(Rows rows, ByteWriter answer)
    {
        rows.SwitchTo(PrimitiveKind.Transaction, TransactionLog.Key);
        answer.Int64(Deciders.Register(rows));
        return AnswerCode.Done;
    }

    public AnswerCode Decide(ref ByteReader r, Rows rows, ByteWriter answer)
    {
        var id = TransactionId.Read(ref r);
        bool isAsked = r.Bool();
        _value.Clear();
        _value.Byte((byte)(isAsked ? StoredOutcome.CommittedAndQueried : StoredOutcome.Committed));
        var partitions = r.Bytes(r.Count(sizeof(int)) * sizeof(int));
        bool checks = rows.HasLeader || rows.Level >= Since.CheckedDecisions;
        Mutants.Swap(Mutant.DecisionNamesAnyPartition, ref checks, false);
        bool isGone = checks && !partitions.IsEmpty && IsAnyGone(partitions, rows);
        _value.Bytes(partitions);
        Mutants.Run(Mutant.DecisionNamesFirstOnly, () => _value.Length = Math.Min(_value.Length, 1 + sizeof(int)));
        Span<byte> key = stackalloc byte[IdBytes];
        WriteKey(key, id);
        rows.SwitchTo(PrimitiveKind.Transaction, TransactionLog.Key);
        long decider = Deciders.Of(rows);
        bool isAnswered = rows.TryGet(key, out _);
        bool isOthers = id.Session != decider;
        Mutants.Swap(Mutant.DecidedAfterNever, ref isAnswered, false);
        Mutants.Swap(Mutant.DecidedByAnybody, ref isOthers, false);
        bool isOver = isAnswered || isOthers || isGone;
        if (!isOver && !Deciders.TryGet(rows, decider, out _, out _))
            throw new FunctionException("who decides transactions says so first");
        if (isOver)
        {
            r.Bytes(r.Remaining);
            return answer.FailPart(-1, AnswerCode.No);
        }
        var code = parts.Run(ref r, rows, answer);
        if (code != AnswerCode.Done || r.Failed)
            return code;
        rows.SwitchTo(PrimitiveKind.Transaction, TransactionLog.Key);
        if (_value.Length > 1 || isAsked)
            Keep(rows, key, _value.Written);
        return code;
    }

    /// <summary>
    /// Validates the partitions of a decision against the catalog. A decision is kept until each of them has finished it, so it would be
    /// kept forever for a partition that never existed.
    /// </summary>
    private bool IsAnyGone(ReadOnlySpan<byte> partitions, Rows rows)
    {
        if (partitions.Length > MaxPartitions * sizeof(int))
            throw new FunctionException($"a transaction spans at most {MaxPartitions} partitions, not {partitions.Length / sizeof(int)}");
        _partitions.Clear();
        for (var r = new ByteReader(partitions); !r.AtEnd; )
            _partitions.Add(r.Int32());
        _partitions.Sort();
        rows.SwitchTo(PrimitiveKind.Groups, GroupRow.CatalogKey);
        GroupRow? group = null;
        for (int i = 0; i < _partitions.Count; i++)
        {
            int partition = _partitions[i];
            if (i > 0 && partition == _partitions[i - 1])
                throw new FunctionException($"cannot decide the transaction: it names partition {partition} twice");
            if (group is null || CatalogRows.IndexOf(group, partition) < 0)
                group = CatalogRows.Find(rows, partition);
            if (group is not null)
                continue;
            if (CatalogRows.Head(rows).IsGone(partition))
                return true;
            throw new FunctionException($"cannot decide the transaction: no group has partition {partition}");
        }
        return false;
    }

    public static AnswerCode Settle(ref ByteReader r, Rows rows)
    {
        rows.SwitchTo(PrimitiveKind.Transaction, TransactionLog.Key);
        Span<byte> key = stackalloc byte[IdBytes];
        long decider = Deciders.Of(rows);
        for (int left = r.Count(IdBytes - 1); left > 0; left--)
        {
            var id = TransactionId.Read(ref r);
            WriteKey(key, id);
            if (id.Session != decider || !rows.TryGet(key, out var row))
                continue;
            bool isAsked = row.Value[0] == (byte)StoredOutcome.CommittedAndQueried;
            Mutants.Swap(Mutant.AskedOutcomeDropped, ref isAsked, false);
            if (isAsked)
                Keep(rows, key, row.Value[..1]);
            else
                rows.Delete(key);
        }
        return AnswerCode.Done;
    }

    /// <summary>Stores a decision. Once all partitions have finished it, only the outcome remains, for a limited time.</summary>
    private static void Keep(Rows rows, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        bool isFinished = value.Length == 1;
        long owner = 0;
        Mutants.Swap(Mutant.DecisionForgottenUnfinished, ref isFinished, true);
        Mutants.Swap(Mutant.DecisionEndsWithSession, ref owner, rows.Session);
        rows.Put(key, value, owner, tellsEnd: isFinished, lifeMillis: isFinished ? rows.StoreLimits.OutcomeMillis : 0);
    }

    /// <summary>Records that a decision has expired.</summary>
    public static void Forget(in Row row, Rows rows)
    {
        if (row.Key[0] != Decision)
            return;
        if (!rows.TryGet([LastForgotten], out var last) || BinaryPrimitives.ReadInt64LittleEndian(last.Value) < row.Created)
            rows.Put([LastForgotten], BitConverter.GetBytes(row.Created));
    }

    /// <summary>
    /// Returns a transaction's outcome, which must never change, so an undecided transaction is aborted. A missing decision means that none
    /// was made, unless decisions as recent as this one were already forgotten.
    /// </summary>
    public static AnswerCode QueryOutcome(ref ByteReader r, Rows rows, ByteWriter answer)
    {
        var id = TransactionId.Read(ref r);
        long since = r.AtEnd ? long.MaxValue : r.Int64();
        rows.SwitchTo(PrimitiveKind.Transaction, TransactionLog.Key);
        Span<byte> key = stackalloc byte[IdBytes];
        WriteKey(key, id);
        if (rows.TryGet(key, out var row))
        {
            if (IsCommitted(row.Value))
                return AnswerCode.Done;
            bool wasForgotten = row.Value.Length > sizeof(long) && BinaryPrimitives.ReadInt64LittleEndian(row.Value[1..]) > since;
            answer.Bool(wasForgotten || row.Value[0] == (byte)StoredOutcome.Forgotten);
            return AnswerCode.No;
        }
        long? lastForgotten = rows.TryGet([LastForgotten], out var last) ? BinaryPrimitives.ReadInt64LittleEndian(last.Value) : null;
        bool isForgotten = lastForgotten > since;
        Mutants.Swap(Mutant.ForgottenIsNever, ref isForgotten, false);
        answer.Bool(isForgotten);
#if MUTANTS
        if (Mutants.On(Mutant.NeverSaidUnwritten))
            return AnswerCode.No;
#endif
        Abort(id, AbortRecord(isForgotten, lastForgotten, rows.Level), rows);
        return AnswerCode.No;
    }

    /// <summary>
    /// Creates the record of an abort. The first question may carry a later version than the transaction's id has, or none. So the record
    /// keeps what was forgotten by then, and each later query is evaluated against its own version.
    /// </summary>
    private static byte[] AbortRecord(bool isForgotten, long? lastForgotten, RulesLevel level)
    {
        if (isForgotten)
            return [(byte)StoredOutcome.Forgotten];
        if (lastForgotten is not { } version || level < Since.CheckedDecisions)
            return [(byte)StoredOutcome.Aborted];
        return [(byte)StoredOutcome.Aborted, .. BitConverter.GetBytes(version)];
    }

    /// <summary>Ensures that an undecided transaction is never decided: by a record, or by retiring a decider that has too many.</summary>
    private static void Abort(in TransactionId id, byte[] record, Rows rows)
    {
        if (!Deciders.TryGet(rows, id.Session, out long session, out var aborts))
            return;
        Span<byte> key = stackalloc byte[IdBytes];
        if (aborts.Length < rows.StoreLimits.AbortsPerSession * sizeof(long))
        {
            WriteKey(key, id);
            rows.Put(key, record, session);
            if (rows.Level < Since.BoundedTransactions)
                return;
            var more = new ByteWriter(aborts.Length + sizeof(long));
            more.Bytes(aborts);
            more.Int64(id.Number);
            Deciders.SetAborts(rows, id.Session, more.Written);
            return;
        }
        rows.LiftBudget();
        for (var r = new ByteReader(aborts); !r.AtEnd; )
        {
            WriteKey(key, id with { Number = r.Int64() });
            rows.Delete(key);
        }
        Deciders.Retire(rows, id.Session, session);
    }

    public static AnswerCode Finish(ref ByteReader r, Rows rows)
    {
        var id = TransactionId.Read(ref r);
        int partition = r.Int32();
        rows.SwitchTo(PrimitiveKind.Transaction, TransactionLog.Key);
        Span<byte> key = stackalloc byte[IdBytes];
        WriteKey(key, id);
        if (!rows.TryGet(key, out var row) || !IsCommitted(row.Value))
            return AnswerCode.Done;
        var existing = row.Value.Length > 1 + sizeof(int) ? ExistingUnlessListed(partition, rows) : null;
        var left = new ByteWriter(row.Value.Length);
        left.Byte(row.Value[0]);
        for (var rest = row.Value[1..]; rest.Length >= sizeof(int); rest = rest[sizeof(int)..])
        {
            int other = BinaryPrimitives.ReadInt32LittleEndian(rest);
            if (other != partition && existing?.Remove(other) != false)
                left.Int32(other);
        }
        bool isKept = left.Length != row.Value.Length;
#if MUTANTS
        if (Mutants.On(Mutant.DecisionForgotten) && left.Length == 1)
            rows.Delete(key);
        isKept &= !Mutants.On(Mutant.DecisionForgotten) || left.Length > 1;
#endif
        if (isKept)
            Keep(rows, key, left.Written);
        return AnswerCode.Done;
    }

    /// <summary>
    /// Gets all partitions of the catalog, or null if this one is among them. Older releases stored decisions that name up to a million
    /// partitions which never existed, so the report for one of them removes them all.
    /// </summary>
    private static HashSet<int>? ExistingUnlessListed(int partition, Rows rows)
    {
        if (!rows.HasLeader && rows.Level < Since.CheckedDecisions)
            return null;
        rows.SwitchTo(PrimitiveKind.Groups, GroupRow.CatalogKey);
        HashSet<int>? existing = CatalogRows.Find(rows, partition) is not null
            ? null
            : [.. CatalogRows.All(rows).SelectMany(static group => group.Partitions).Select(static p => p.Number)];
        rows.SwitchTo(PrimitiveKind.Transaction, TransactionLog.Key);
        return existing;
    }

    /// <summary>Gets the partitions that have not finished a decision, as Int32 values.</summary>
    public static ReadOnlySpan<byte> UnfinishedIn(ReadOnlySpan<byte> value) => IsCommitted(value) ? value[1..] : default;

    /// <summary>Determines whether a row, given by its full key, commits a transaction that other partitions must finish.</summary>
    public static bool IsUnfinishedCommit(ReadOnlySpan<byte> fullKey, ReadOnlySpan<byte> value) =>
        RowKeys.TrySplit(fullKey, out var kind, out _, out var key)
        && kind == PrimitiveKind.Transaction
        && key is [Decision, ..]
        && !UnfinishedIn(value).IsEmpty;

    private static bool IsCommitted(ReadOnlySpan<byte> value) =>
        value is [(byte)StoredOutcome.Committed or (byte)StoredOutcome.CommittedAndQueried, ..];

    public static void WriteKey(Span<byte> key, in TransactionId id) => RowKeys.Tagged(key, Decision, id.Session, id.Number);

    /// <summary>Reads the id from a row's key. Returns false if the row is not a decision.</summary>
    public static bool TryReadKey(ReadOnlySpan<byte> key, out TransactionId id)
    {
        bool isDecision = key[0] == Decision;
        id = isDecision ? new(BinaryPrimitives.ReadInt64BigEndian(key[1..]), BinaryPrimitives.ReadInt64BigEndian(key[9..])) : default;
        return isDecision;
    }
}
