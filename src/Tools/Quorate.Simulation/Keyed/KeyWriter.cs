using Quorate.Client.Core;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Served;
using Quorate.Wire;
using Operation = Quorate.Simulation.Checkers.Operation;

namespace Quorate.Simulation.Keyed;

/// <summary>Reads and writes single keys, and several keys in transactions (keys.md §7), for <see cref="KeyHistory"/>.</summary>
internal sealed class KeyWriter(ServedWorld world, KeyedGroups groups, KeyRouter router, int client)
{
    private readonly ScriptedCaller _caller = router.Caller;
    private readonly KeyHistory _history = groups.History!;

    /// <summary>Gets the number of this writer's requests that took effect.</summary>
    public int Acknowledged { get; private set; }

    public IEnumerable<Step> Act(Prng random)
    {
        int row = (int)random.Below(KeyedRows.Keys.Length);
        return random.Below(10) switch
        {
            < 2 => Set(row),
            < 4 => Change(_history.BeginWrites(client, [row], removes: true, EntryModel.Something), DataCondition.Exists),
            < 6 => CompareAndSet(row),
            < 8 => Transact(AnyRows(ref random).Where(r => router.PartitionOf(r) == router.PartitionOf(row)).Append(row).Distinct()),
            _ => Transact(AnyRows(ref random).Take(3).Distinct()),
        };
    }

    public IEnumerable<Step> Set(int row) => Change(_history.BeginWrites(client, [row]), DataCondition.Always);

    private static int[] AnyRows(ref Prng random)
    {
        int[] rows = new int[10];
        foreach (ref int row in rows.AsSpan())
            row = (int)random.Below(KeyedRows.Keys.Length);
        return rows;
    }

    /// <summary>One value in five is large, so that it exceeds the share of its partition in a listing.</summary>
    private static MapChange ChangeOf(Operation write)
    {
        byte[] key = KeyedRows.Keys[write.Key];
        if (write.Input == 0)
            return new MapChange(DataAction.Remove, key, []);
        var value = new ByteWriter();
        value.Int64(write.Input);
        if (write.Input % 5 == 0)
            value.Bytes(new byte[KeyedRows.MaxValueBytes - sizeof(long)]);
        return new MapChange(DataAction.Set, key, value.Written.ToArray());
    }

    /// <summary>Reads the version and the value that end an answer.</summary>
    private static (long Version, long Value) EntryOf(ReadOnlySpan<byte> rest)
    {
        var r = new ByteReader(rest);
        return (r.Int64(), KeyedRows.NumberOf(r.Sized()));
    }

    private static void ThrowIfUnexpected(CallResult result)
    {
        if (result.Code is not (null or AnswerCode.Done or AnswerCode.No or AnswerCode.NoRoom or AnswerCode.Locked))
            throw new BreachException("AnswersFit", $"a request that was sent to the partition of its key is answered {result}");
    }

    private IEnumerable<Step> CompareAndSet(int row)
    {
        long called = world.NextOrder();
        var read = _caller.Read(router.PartitionOf(row), KeyedRows.Name, DataOperation.Get, w => w.Sized(KeyedRows.Keys[row]));
        yield return read.IsOver;
        ThrowIfUnexpected(read);
        if (read.Code is not (AnswerCode.Done or AnswerCode.No))
            yield break;
        var (version, value) = read.IsDone ? EntryOf(read.Rest) : default;
        _history.Read(client, row, called, value);
        var condition = read.IsDone ? DataCondition.HasVersion : DataCondition.IsAbsent;
        foreach (var step in Change(_history.BeginWrites(client, [row], expected: value), condition, version))
            yield return step;
    }

    private IEnumerable<Step> Change(Operation[] write, DataCondition condition, long version = 0)
    {
        var change = ChangeOf(write[0]) with { Condition = condition, Version = version };
        var result = _caller.Change(router.PartitionOf((int)write[0].Key), KeyedRows.Name, change);
        yield return result.IsOver;
        if (result.Code == AnswerCode.No)
            _history.ConditionFailed(write[0], EntryOf(result.Rest.AsSpan(sizeof(int) + 1)).Value);
        else
            Record(write, result);
    }

    private IEnumerable<Step> Transact(IEnumerable<int> rows)
    {
        var writes = _history.BeginWrites(client, rows);
        var parts = writes.ToLookup(write => router.PartitionOf((int)write.Key), ChangeOf);
        if (parts.Count > 1)
        {
            foreach (var step in CommitInTwoPhases(writes, parts))
                yield return step;
            yield break;
        }
        var only = parts.Single();
        var result = _caller.Do(only.Key, TransactionOperation.Run, w => MapChange.WriteParts(w, KeyedRows.Name, [.. only]));
        yield return result.IsOver;
        Record(writes, result);
    }

    private IEnumerable<Step> CommitInTwoPhases(Operation[] writes, ILookup<int, MapChange> parts)
    {
        var commit = new ScriptedTransaction(_caller, world.Commits).Attempt(parts.Select(static part => part.Key), (w, partition) =>
            MapChange.WriteParts(w, KeyedRows.Name, [.. parts[partition]])
        );
        foreach (var step in commit.RunUntil(CommitPhase.Finishing))
            yield return step;
        if (commit.Result == CommitResult.Committed)
        {
            _history.Done(writes);
            Acknowledged++;
            groups.Stats.Transactions++;
        }
        else if (commit.Result != CommitResult.Unknown)
            _history.Refused(writes);
        foreach (var step in commit.Complete())
            yield return step;
    }

    private void Record(Operation[] writes, CallResult result)
    {
        ThrowIfUnexpected(result);
        if (result.IsDone)
        {
            _history.Done(writes);
            Acknowledged++;
        }
        else if (result.Code is not null)
            _history.Refused(writes);
    }
}
