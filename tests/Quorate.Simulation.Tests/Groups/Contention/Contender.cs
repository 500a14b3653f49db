using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>
/// Simulates a client that repeatedly reads all accounts, moves money between two of them and commits. After a conflict it reserves the
/// rows as the .NET client does (transactions.md §6), whose asynchronous code cannot be simulated.
/// </summary>
internal sealed class Contender(ScriptedCaller caller, Ledger ledger, long thinkMicros, ulong seed)
{
    private const int AttemptsPerTicket = 3;
    private readonly Account[] _seen = new Account[ledger.Accounts];
    private Prng _prng = new(seed);
    private long _ticket,
        _decider,
        _deciderSession,
        _lastNumber;

    public ScriptedCaller Caller => caller;

    public int Commits { get; private set; }

    /// <summary>The number of times that this client was queued behind another transaction.</summary>
    public int Waits { get; private set; }

    /// <summary>The probability that the client abandons a transaction after reserving. Its sessions stay open.</summary>
    public double Forgets { get; set; }

    /// <summary>Whether the client stops after the current transaction.</summary>
    public bool IsStopping { get; set; }

    public IEnumerable<Step> Transact()
    {
        while (!IsStopping)
        {
            int before = Commits;
            for (int conflicts = 0; ; conflicts++)
            {
                foreach (var step in Attempt())
                    yield return step;
                if (Commits > before)
                    break;
                yield return caller.Pause(1_000 * _prng.Between(1, 2 << Math.Min(conflicts, 6)));
                if (conflicts % AttemptsPerTicket == 0)
                    Release();
                foreach (var step in Reserve())
                    yield return step;
                if (!_prng.Chance(Forgets))
                    continue;
                _ticket = 0;
                break;
            }
            Release();
        }
    }

    /// <summary>Reserves all rows and never releases them.</summary>
    public IEnumerable<Step> Reserve()
    {
        if (_ticket == 0)
        {
            var first = Send(ledger.Partitions[0], TransactionOperation.Reserve);
            yield return first.IsOver;
            if (first.Code is not (AnswerCode.Done or AnswerCode.No))
                yield break;
            _ticket = new ByteReader(first.Rest).Int64();
            if (!first.IsDone)
                Waits++;
        }
        for (var waiting = ledger.Partitions.ToList(); waiting.Count > 0; )
        {
            var results = waiting.ConvertAll(partition => Send(partition, TransactionOperation.Reserve));
            yield return ScriptedCaller.All(results);
            if (results.Find(static r => r.Code == AnswerCode.Invalid) is { } refused)
                throw new BreachException("AnswersFit", $"a reservation was rejected with {refused}");
            waiting = [.. waiting.Where((_, i) => results[i].Code == AnswerCode.No)];
            if (waiting.Count > 0)
                Waits++;
        }
    }

    /// <summary>Runs the transaction once.</summary>
    public IEnumerable<Step> Attempt()
    {
        for (int account = 0; account < _seen.Length; account++)
        {
            byte[] key = MapChange.KeyOf(account);
            var read = caller.Read(ledger.PartitionOf(account), Ledger.Name, DataOperation.Get, w => w.Sized(key));
            yield return read.IsOver;
            if (read.Code is not (AnswerCode.Done or AnswerCode.No))
                yield break;
            _seen[account] = Account.From(read);
        }
        yield return caller.Pause(thinkMicros);
        var changes = Ledger
            .Transfer(_seen, (int)_prng.Below(_seen.Length))
            .ToLookup(change => ledger.PartitionOf(change.Account), static change => change.Change);
        foreach (var step in ledger.Partitions is [var only] ? Run(only, changes) : RunSpread(changes))
            yield return step;
    }

    private IEnumerable<Step> Run(int partition, ILookup<int, MapChange> changes)
    {
        var result = caller.Do(partition, TransactionOperation.Run, w => WriteParts(w, changes[partition]));
        yield return result.IsOver;
        Record(result);
    }

    private IEnumerable<Step> RunSpread(ILookup<int, MapChange> changes)
    {
        if (_decider == 0 || _deciderSession != caller.CoreOf(0).SessionId)
        {
            var begun = caller.Do(0, TransactionOperation.Begin, static _ => { });
            yield return begun.IsOver;
            if (!begun.IsDone)
                yield break;
            (_decider, _deciderSession) = (new ByteReader(begun.Rest).Int64(), caller.CoreOf(0).SessionId);
        }
        var id = new TransactionId(_decider, ++_lastNumber);
        var others = ledger.Partitions.Where(static partition => partition != 0).ToList();
        var prepared = others.ConvertAll(partition => caller.Do(partition, TransactionOperation.Prepare, w =>
            {
                id.Write(w);
                w.Bool(false);
                WriteParts(w, changes[partition]);
            }));
        yield return ScriptedCaller.All(prepared);
        var decision = prepared.TrueForAll(static result => result.IsDone) ? Decide(id, others, changes[0]) : null;
        if (decision is not null)
        {
            yield return decision.IsOver;
            Record(decision);
            if (decision.Code is null)
                yield break; // the members finish the transaction
        }
        yield return ScriptedCaller.All(others.ConvertAll(partition => caller.Do(partition, TransactionOperation.Finish, w =>
                {
                    id.Write(w);
                    w.Bool(decision is { IsDone: true });
                })));
    }

    private CallResult Decide(TransactionId id, List<int> partitions, IEnumerable<MapChange> changes) =>
        caller.Do(0, TransactionOperation.Decide, w =>
        {
            id.Write(w);
            w.Bool(false);
            w.Int32(partitions.Count);
            partitions.ForEach(w.Int32);
            WriteParts(w, changes);
        });

    private void Record(CallResult commit)
    {
        if (commit.Code == AnswerCode.Invalid)
            throw new BreachException("AnswersFit", $"a commit was rejected with {commit}");
        if (commit.Code is null)
            ledger.RecordUnknown();
        if (!commit.IsDone)
            return;
        ledger.RecordCommit(_seen);
        Commits++;
    }

    private void WriteParts(ByteWriter into, IEnumerable<MapChange> changes)
    {
        MapChange.WriteParts(into, Ledger.Name, [.. changes]);
        if (_ticket != 0)
            into.Int64(_ticket);
    }

    private void Release()
    {
        if (_ticket == 0)
            return;
        foreach (int partition in ledger.Partitions)
            Send(partition, TransactionOperation.Release);
        _ticket = 0;
    }

    private CallResult Send(int partition, TransactionOperation operation)
    {
        long ticket = _ticket;
        MapChange[] rows =
        [
            .. Enumerable
                .Range(0, ledger.Accounts)
                .Where(account => ledger.PartitionOf(account) == partition)
                .Select(static account => new MapChange(DataAction.Check, MapChange.KeyOf(account), [])),
        ];
        return caller.Do(partition, operation, w =>
        {
            MapChange.WriteParts(w, Ledger.Name, rows);
            w.Int64(ticket);
        });
    }
}
