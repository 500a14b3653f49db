using System.Buffers.Binary;
using Quorate.Primitives.MapHistory;
using Quorate.Wire;

namespace Quorate.Primitives.Maps;

/// <summary>
/// Implements maps, variables, counters and all other primitives that store one row per key (<see cref="DataOperation"/>). Only the client
/// interprets keys and values, so one implementation serves every kind. This file has the writes.
/// </summary>
internal sealed partial class KeyedData : IPrimitive
{
    /// <summary>The maximum number of rows that one RemoveRange deletes, which bounds the watch events of one version.</summary>
    private const int MaxRemoved = 5_000;

    /// <summary>A thousand years.</summary>
    private const long MaxTtlMillis = 1_000L * 365 * 24 * 60 * 60 * 1000;

    public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        var mark = FenceMark.Read(ref arguments);
        if ((DataOperation)operation == DataOperation.Mark && mark.Kind != default)
            return rows.TryMark(mark) ? AnswerCode.Done : PrimitiveAnswers.Fenced(ref arguments);
        if (rows.IsFenced(mark))
            return PrimitiveAnswers.Fenced(ref arguments);
        return (DataOperation)operation switch
        {
            DataOperation.Change => Change(ref arguments, rows, answer),
            DataOperation.SetBounded when rows.Level >= Since.BoundedMaps && rows.Kind == PrimitiveKind.Map => SetBounded(
                ref arguments,
                rows,
                answer
            ),
            DataOperation.TakeTokens when rows.Level >= Since.TokenBuckets && rows.Kind == PrimitiveKind.Map => TakeTokens(
                ref arguments,
                rows,
                answer
            ),
            (DataOperation)HistoryOperation.EnableHistory when MayHaveHistory(rows) => HistoryCommands.Enable(ref arguments, rows, answer),
            (DataOperation)HistoryOperation.PurgeHistory when MayHaveHistory(rows) => HistoryCommands.Purge(ref arguments, rows, answer),
            DataOperation.Mark => answer.Refuse("there is no grant to mark"),
            _ => answer.Refuse("data has no such command"),
        };
    }

    private static bool MayHaveHistory(Rows rows) => rows.Level >= Since.MapHistory && rows.Kind == PrimitiveKind.Map;

    /// <summary>
    /// Applies all changes or none. Conditions are evaluated against the state before the first change, so a client can state the versions
    /// that it read regardless of what it then writes.
    /// </summary>
    private static AnswerCode Change(ref ByteReader r, Rows rows, ByteWriter answer)
    {
        int count = r.Int32();
        if (count < 1)
            return answer.Refuse("there is nothing to change");
        var changes = r;
        for (int i = 0; i < count && r.Ok; i++)
        {
            var change = DataChange.Read(ref r);
            if (Validate(change, rows) is { } refusal)
                return answer.Refuse(refusal);
            if (change.Condition == DataCondition.Always)
                continue;
            bool isThere = rows.TryGet(change.Key, out var row);
            bool holds = IsConditionMet(change, isThere, row);
            Mutants.Swap(Mutant.DataCheckPassed, ref holds, holds || change.Action == DataAction.Check);
            if (holds)
                continue;
            answer.Int32(i);
            answer.Bool(isThere);
            answer.Int64(row.Version);
            answer.Sized(row.Value);
            while (++i < count && r.Ok)
                DataChange.Read(ref r);
            return AnswerCode.No;
        }
        for (int i = 0; i < count && changes.Ok; i++)
        {
            var change = DataChange.Read(ref changes);
            if (ApplyChange(change, rows, out long number) is { } refusal)
                return answer.Refuse(refusal);
            answer.Int64(number);
        }
        return AnswerCode.Done;
    }

    private static AnswerCode SetBounded(ref ByteReader r, Rows rows, ByteWriter answer)
    {
        int count = r.Int32();
        var change = DataChange.Read(ref r);
        long limit = r.Int64();
        long size = BoundedMaps.SizeOf(rows, change.Key, change.Value);
        if (count != 1 || change is not { Action: DataAction.Set, Condition: DataCondition.Always } || limit < 0)
            return answer.Refuse("A write with a size limit sets one entry without a condition, and its limit is not negative.");
        if (size > limit)
            return answer.Refuse($"The entry counts as {size} bytes, but the size limit allows {limit} in its partition.");
        if ((Validate(change, rows) ?? AdmitKey(change, rows)) is { } refusal)
            return answer.Refuse(refusal);
        if (!rows.BoundedMaps.TryMakeSpace(rows, change.Key, change.Value, limit))
            return AnswerCode.No;
        Put(change, change.Value, rows);
        return AnswerCode.Done;
    }

    private static AnswerCode TakeTokens(ref ByteReader r, Rows rows, ByteWriter answer)
    {
        int count = r.Int32();
        var change = DataChange.Read(ref r);
        var bucket = TokenBucket.Read(ref r);
        long nowTicks = r.Int64();
        var request = TokenRequest.Read(ref r);
        if (count != 1 || change is not { Action: DataAction.Set, Condition: DataCondition.Always } || !bucket.IsValid || !request.IsValid)
            return answer.Refuse("Taking tokens sets one entry without a condition, and needs a positive limit, rate and period.");
        if ((Validate(change, rows) ?? AdmitKey(change, rows)) is { } refusal)
            return answer.Refuse(refusal);
        rows.TryGet(change.Key, out var row);
        var (taken, after) = bucket.Take(BucketState.Read(row.Value), nowTicks, request);
        byte[] value = after.ToBytes();
        if (taken != 0)
            Put(change, value, rows);
        answer.Int64(taken);
        answer.Sized(value);
        return AnswerCode.Done;
    }

    private static bool IsConditionMet(in DataChange change, bool isThere, in Row row) =>
        change.Condition switch
        {
            DataCondition.IsAbsent => !isThere,
            DataCondition.Exists => isThere,
            DataCondition.HasTtl => row.TtlMillis == change.TtlMillis,
            _ => isThere && row.Version == change.Version,
        };

    private static string? Validate(in DataChange change, Rows rows)
    {
        if (change.Action is < DataAction.Set or > DataAction.Check)
            return "the leader's release does not know this change";
        if (change.Condition > DataCondition.HasTtl || (change.Condition == DataCondition.HasTtl && rows.Level < Since.TtlConditions))
            return "the leader's release does not know this condition";
        if (change.Action == DataAction.RemoveRange && change.Condition != DataCondition.Always)
            return "a range has no condition";
        if (change.Action == DataAction.Add && change.Value.Length != sizeof(long))
            return "only a number of 8 bytes can be added";
        return change.TtlMillis is >= DataChange.KeepTtl and <= MaxTtlMillis
            ? null
            : $"a time to live has 1 to {MaxTtlMillis} milliseconds; 0 is for ever";
    }

    /// <summary>Applies one change. Returns the reason for a rejection, or null on success.</summary>
    private static string? ApplyChange(in DataChange change, Rows rows, out long number)
    {
        number = 0;
        switch (change.Action)
        {
            case DataAction.Set:
                if (AdmitKey(change, rows) is { } other)
                    return other;
                long ttl = Put(change, change.Value, rows);
                number = ttl != change.TtlMillis && ttl != 0 && rows.Level >= Since.KeptTtlReports ? 1 : 0;
                break;
            case DataAction.Remove:
                rows.Delete(change.Key);
                break;
            case DataAction.Expire:
                rows.SetTtl(change.Key, TtlOf(change, rows));
                break;
            case DataAction.Add:
                return (rows.Kind == PrimitiveKind.CounterMap ? AdmitKey(change, rows) : null) ?? Add(change, rows, out number);
            case DataAction.RemoveRange:
                number = RemoveRange(change, rows);
                if (number == 0)
                    rows.Families?.ForgetIfEmpty(rows);
                if (number == 0 && change.Key.IsEmpty && change.Value.IsEmpty)
                    rows.BoundedMaps.ForgetIfEmpty(rows);
                break;
        }
        return null;
    }

    /// <summary>Checks the key family of a change that may create a row. Returns the reason for a rejection, or null.</summary>
    private static string? AdmitKey(in DataChange change, Rows rows) =>
        change.Condition == DataCondition.HasVersion ? null : rows.Families?.Admit(rows, change.Family);

    /// <summary>
    /// Replaces the value, owner and expiry. Keeping the old owner would delete this write when another client's session ends.
    /// </summary>
    /// <returns>The row's time to live.</returns>
    private static long Put(in DataChange change, ReadOnlySpan<byte> value, Rows rows)
    {
        long owner = change.IsOwned ? rows.Session : 0;
#if MUTANTS
        if (Mutants.On(Mutant.DataOwnerKept) && rows.TryGet(change.Key, out var before))
            owner = before.Owner;
#endif
        long ttl = TtlOf(change, rows);
        rows.Put(change.Key, value, owner, lifeMillis: ttl);
        return ttl;
    }

    private static long TtlOf(in DataChange change, Rows rows) =>
        change.TtlMillis != DataChange.KeepTtl ? change.TtlMillis
        : rows.TryGet(change.Key, out var row) ? row.TtlMillis
        : 0;

    private static string? Add(in DataChange change, Rows rows, out long number)
    {
        number = 0;
        if (rows.TryGet(change.Key, out var row))
        {
            if (row.Value.Length != sizeof(long))
                return "its value is no number: nothing can be added to it";
            number = BinaryPrimitives.ReadInt64LittleEndian(row.Value);
        }
        number = Math.Max(number, rows.IdFloor.For(rows));
        long more = BinaryPrimitives.ReadInt64LittleEndian(change.Value);
        long sum = unchecked(number + more);
        if (((number ^ sum) & (more ^ sum)) < 0)
            return $"{number} and {more} come to more than a number of 8 bytes holds";
        number = sum;
        Span<byte> value = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, number);
        Put(change, value, rows);
        return null;
    }

    /// <summary>Removes as many rows of a range as one command may, and returns their number.</summary>
    public static long RemoveRange(in DataChange change, Rows rows)
    {
        int removed = 0;
        bool found = rows.TryGetFrom(change.Key, out var row);
        while (found && IsBefore(row.Key, change.Value) && removed < MaxRemoved && rows.HasBudget)
        {
            if (row.IsLocked && removed > 0)
                break; // the next command removes the rest
            rows.Histories?.Recorder.ChargeRemoval(rows, row);
            rows.Delete(row.Key);
            removed++;
            found = rows.TryGetAfter(row.Key, out row);
        }
        return removed;
    }

    /// <summary>Returns whether a key precedes an exclusive upper bound. An empty bound is unlimited.</summary>
    private static bool IsBefore(ReadOnlySpan<byte> key, ReadOnlySpan<byte> until) => until.IsEmpty || key.SequenceCompareTo(until) < 0;
}
