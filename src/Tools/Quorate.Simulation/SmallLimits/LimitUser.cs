using Quorate.Runtime.Memory;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.SmallLimits;

/// <summary>
/// A client that runs into the drawn limits in rounds, while the other clients and the faults continue. After healing it continues until
/// it has reached each limit, so a limit that has no effect breaks Progress. It checks the guarantees of docs/run/memory.md:
/// <code>
/// BudgetIsEnforced        Writes are refused before their data is twice the largest budget.
/// AcceptedWorkFinishes    Finishing a prepared transaction is not refused.
/// ReserveServesLocks      A lock is refused for lack of memory only if a member has used up its reserve. A release is never refused.
/// Progress                After the data is deleted, writes are accepted again.
/// </code>
/// </summary>
internal sealed class LimitUser
{
    private const int LargeValueBytes = 8_000,
        WritesAtOnce = 4;
    private static readonly byte[] s_lock = "limits"u8.ToArray();

    private readonly ServedWorld _world;
    private readonly DrawnLimits _limits;
    private readonly ScriptedCaller _caller;
    private readonly LimitedMap _map;
    private readonly LimitedOutcomes _outcomes;
    private readonly LimitKinds _required;
    private readonly int _partition;
    private Prng _prng;
    private string _activity = "";
    private bool _wasExhausted;

    public LimitUser(ServedWorld world, DrawnLimits limits, SimClock clock, ulong seed)
    {
        (_world, _limits, _partition, _prng) = (world, limits, world.Partition, new Prng(seed));
        _caller = new ScriptedCaller(world.Fabric, world.ClientAddresses, clock, "limits", seed)
        {
            SessionMillis = world.Plan.SessionMillis,
        };
        _map = new LimitedMap(_caller, _partition, limits);
        _outcomes = new LimitedOutcomes(_caller, limits);
        _required =
            LimitKinds.RowBudget
            | LimitKinds.PageBytes
            | LimitKinds.EntryBytes
            | LimitKinds.Memory
            | LimitKinds.OutcomeMillis
            | LimitKinds.AbortsPerSession
            | (_partition == 0 ? LimitKinds.None : LimitKinds.FinishBytes);
        _caller.Run(Rounds());
    }

    public bool IsDone => _caller.IsDone;

    public string Status => IsDone ? "" : $"; the user of limits is {_activity} and has not reached: {_required & ~_limits.Reached}; ";

    public void Close() => _caller.Close();

    /// <summary>Runs after each turn of a member.</summary>
    public void Observe(SimMember member) => _wasExhausted |= member.Member.Memory.Level == MemoryLevel.Exhausted;

    private IEnumerable<Step> Rounds()
    {
        while (_world.Loaded || (_limits.Reached & _required) != _required)
        {
            foreach (var step in Round())
                yield return step;
            yield return _caller.Pause(_world.Loaded ? _prng.Between(300_000, 2_000_000) : 50_000);
        }
    }

    private IEnumerable<Step> Round()
    {
        List<TransactionId> decided = [];
        (string Activity, IEnumerable<Step> Steps)[] phases =
        [
            ("writing too much at once", ExceedRequestLimits()),
            ("deciding a transaction", DecideSpread(decided)),
            ("filling the memory", Fill()),
            ("working while the memory is full", WorkWhileFull(decided)),
            ("listing", _map.Check()),
            ("deleting", _map.Clear()),
            ("waiting for a write to be accepted again", AwaitRecovery()),
            ("asking for outcomes", _outcomes.Exceed()),
        ];
        foreach (var (activity, steps) in phases)
        {
            _caller.Log(LogEvent.ClientWork, Severity.Info, _activity = activity);
            foreach (var step in steps)
                yield return step;
        }
    }

    /// <summary>Exceeds the row budget and the size of an entry, and then writes more rows than one request can delete.</summary>
    private IEnumerable<Step> ExceedRequestLimits()
    {
        List<CallResult> results = [];
        int maxChanges = _limits.Space.RowBudget / 10;
        foreach (var step in _map.Write(1, maxChanges + 1, 0, results))
            yield return step;
        ExpectRefusal(results[^1], "too many rows", LimitKinds.RowBudget);
        foreach (var step in _map.Write(1, 1, SimMember.MaxEntryBytes, results))
            yield return step;
        ExpectRefusal(results[^1], "a command may have", LimitKinds.EntryBytes);
        foreach (var step in _map.Write(WritesAtOnce, maxChanges / WritesAtOnce, 0, results))
            yield return step;
    }

    private void ExpectRefusal(CallResult result, string reason, LimitKinds limit)
    {
        if (result.Reason.Contains(reason, StringComparison.Ordinal))
            _limits.Reach(limit);
        else if (result.Code is not (null or AnswerCode.NoRoom))
            throw new BreachException("AnswersFit", $"a request beyond the limit {limit} is answered {result}");
    }

    /// <summary>Prepares and decides a transaction, which is finished only when the memory is full. The root prepares none.</summary>
    private IEnumerable<Step> DecideSpread(List<TransactionId> decided)
    {
        if (_partition == 0)
            yield break;
        var begun = _outcomes.Begin();
        yield return begun.IsOver;
        if (!begun.IsDone)
            yield break;
        var (id, rows) = (_outcomes.NewId(begun), _map.NewRows(8, 50));
        var prepared = _caller.Do(_partition, TransactionOperation.Prepare, w =>
        {
            id.Write(w);
            w.Bool(false);
            MapChange.WriteParts(w, LimitedMap.Name, rows);
        });
        yield return prepared.IsOver;
        if (!prepared.IsDone)
            yield break;
        var decision = _outcomes.Decide(id, keepsOutcome: false, _partition);
        yield return decision.IsOver;
        _map.Record(rows, decision);
        if (decision.IsDone)
            decided.Add(id);
    }

    private IEnumerable<Step> Fill()
    {
        List<CallResult> results = [];
        while (!results.Exists(static result => result.Code == AnswerCode.NoRoom))
        {
            foreach (var step in _map.Write(WritesAtOnce, 1, LargeValueBytes, results))
                yield return step;
            long stored = (long)results.Count(static result => result.IsDone) * LargeValueBytes;
            if (stored > 2 * _limits.LargestBudget)
                throw new BreachException("BudgetIsEnforced", $"{stored} bytes were accepted with budgets up to {_limits.LargestBudget}");
        }
        if (results.Exists(IsRefusedForMemory))
            _limits.Reach(LimitKinds.Memory);
    }

    private IEnumerable<Step> WorkWhileFull(List<TransactionId> decided)
    {
        foreach (var id in decided)
        {
            long session = _caller.CoreOf(_partition).SessionId;
            var finished = _caller.Do(_partition, TransactionOperation.Finish, w =>
            {
                id.Write(w);
                w.Bool(true);
            });
            yield return finished.IsOver;
            if (finished.Code is AnswerCode.NoRoom or AnswerCode.Invalid)
                throw new BreachException("AcceptedWorkFinishes", $"finishing transaction {id} is answered {finished}");
            if (finished.Code == AnswerCode.No && session == _caller.CoreOf(_partition).SessionId)
                _limits.Reach(LimitKinds.FinishBytes);
        }
        var grant = _caller.TryLock(_partition, s_lock);
        yield return grant.IsOver;
        if (IsRefusedForMemory(grant) && !_wasExhausted)
            throw new BreachException("ReserveServesLocks", $"a lock is answered {grant}");
        if (_world.Loaded)
            yield return _caller.Pause(_prng.Below(500_000)); // lets faults and other clients meet full members
        if (!grant.IsDone)
            yield break;
        var release = _caller.Unlock(_partition, s_lock, grant);
        yield return release.IsOver;
        if (release.Code == AnswerCode.NoRoom)
            throw new BreachException("ReserveServesLocks", $"a release is answered {release}");
    }

    private IEnumerable<Step> AwaitRecovery()
    {
        List<CallResult> results = [];
        while (true)
        {
            foreach (var step in _map.Write(1, 1, LargeValueBytes, results))
                yield return step;
            if (results[^1].IsDone)
                yield break;
            yield return _caller.Pause(50_000);
        }
    }

    private static bool IsRefusedForMemory(CallResult result) => result.Reason.Contains("memory budget", StringComparison.Ordinal);
}
