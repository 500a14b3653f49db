using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>
/// Simulates a client that repeatedly reads all accounts, moves money between two of them and commits. After a conflict it reserves the
/// rows as the .NET client does (transactions.md §6), whose code for that is asynchronous. It commits with the real coordinator.
/// </summary>
internal sealed class Contender(ScriptedCaller caller, Ledger ledger, long thinkMicros, ulong seed)
{
    private const int AttemptsPerTicket = 3;
    private readonly Account[] _seen = new Account[ledger.Accounts];
    private Prng _prng = new(seed);
    private ScriptedTransaction? _transaction;
    private long _ticket;
    private bool _isHot;
    private int _keptCommits;
    private Step _mustRenew = static () => true;
    private bool _releasesWithCommit;

    public ScriptedCaller Caller => caller;

    public int Commits { get; private set; }

    /// <summary>The number of times that this client was queued behind another transaction.</summary>
    public int Waits { get; private set; }

    /// <summary>The probability that the client abandons a transaction after reserving. Its sessions stay open.</summary>
    public double Forgets { get; set; }

    /// <inheritdoc cref="ContentionSimulation.ReservesFirst"/>
    public bool ReservesFirst { get; set; } = true;

    /// <summary>Whether the client stops after the current transaction.</summary>
    public bool IsStopping { get; set; }

    public IEnumerable<Step> Transact()
    {
        while (!IsStopping)
        {
            int before = Commits;
            bool wasHot = _isHot;
            foreach (var step in wasHot && _ticket == 0 ? ReserveFirst() : [])
                yield return step;
            bool keeps = _isHot && _ticket != 0 && ++_keptCommits < Client.HotTurn.CommitsPerTurn && !_mustRenew();
            _releasesWithCommit = _ticket != 0 && !keeps;
            for (int conflicts = 0; ; conflicts++)
            {
                foreach (var step in Attempt())
                    yield return step;
                _releasesWithCommit = false;
                if (Commits > before)
                    break;
                keeps = false;
                yield return caller.Pause(1_000 * _prng.Between(1, 2 << Math.Min(conflicts, 6)));
                if (conflicts > 0 && conflicts % AttemptsPerTicket == 0)
                    Release();
                foreach (var step in Reserve())
                    yield return step;
                if (!_prng.Chance(Forgets))
                    continue;
                _ticket = 0;
                break;
            }
            _transaction = null;
            _isHot |= ReservesFirst && !wasHot && _ticket != 0;
            if (!keeps || IsStopping)
                Release();
        }
    }

    /// <summary>Queues in one partition before the first attempt, and waits only for the reservation just ahead.</summary>
    private IEnumerable<Step> ReserveFirst()
    {
        var first = Send(ledger.Partitions[0], TransactionOperation.Reserve);
        yield return first.IsOver;
        _isHot = first.Code == AnswerCode.No;
        _keptCommits = 0;
        _ticket = _isHot || first.IsDone ? new ByteReader(first.Rest).Int64() : 0;
        if (!_isHot)
            yield break;
        Waits++;
        _mustRenew = caller.Pause(Client.Reservation.RenewAfterMicros);
        var waiting = Send(ledger.Partitions[0], TransactionOperation.Reserve);
        waiting.EndsAfterWait = true;
        yield return waiting.IsOver;
        foreach (var step in _mustRenew() ? Reserve() : [])
            yield return step;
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
        var mustCompare = caller.Pause(Client.Reservation.CompareTicketsMicros);
        for (var waiting = ledger.Partitions.ToList(); waiting.Count > 0; )
        {
            var results = waiting.ConvertAll(partition => Send(partition, TransactionOperation.Reserve));
            results.ForEach(static result => result.EndsAfterWait = true);
            yield return ScriptedCaller.All(results);
            if (results.Find(static r => r.Code == AnswerCode.Invalid) is { } refused)
                throw new BreachException("AnswersFit", $"a reservation was rejected with {refused}");
            waiting = [.. waiting.Where((_, i) => results[i].Code == AnswerCode.No)];
            if (waiting.Count == 0)
                yield break;
            Waits++;
            if (!mustCompare())
                continue;
            foreach (var step in ledger.Partitions.SelectMany(TakeLowerTicket))
                yield return step;
            waiting = [.. ledger.Partitions];
            mustCompare = caller.Pause(Client.Reservation.CompareTicketsMicros);
        }
    }

    private IEnumerable<Step> TakeLowerTicket(int issuer)
    {
        var result = Send(issuer, TransactionOperation.Reserve, 0);
        yield return result.IsOver;
        if (result.Code is not (AnswerCode.Done or AnswerCode.No))
            yield break;
        long fresh = new ByteReader(result.Rest).Int64();
        foreach (int partition in ledger.Partitions.Where(one => one == issuer || fresh < _ticket))
            Send(partition, TransactionOperation.Release, Math.Max(_ticket, fresh));
        _ticket = Math.Min(_ticket, fresh);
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
        if (_releasesWithCommit)
            Send(partition, TransactionOperation.Release);
        yield return result.IsOver;
        if (result.Code == AnswerCode.Invalid)
            throw new BreachException("AnswersFit", $"a commit was rejected with {result}");
        Record(result.IsDone, result.Code is null);
    }

    private IEnumerable<Step> RunSpread(ILookup<int, MapChange> changes)
    {
        if (_transaction is null or { IsExhausted: true })
            _transaction = new(caller, new CommitStats());
        var commit = _transaction.Attempt(ledger.Partitions, (w, partition) => WriteParts(w, changes[partition]));
        foreach (var step in commit.RunUntil(CommitPhase.Finishing))
            yield return step;
        Record(commit.Result == CommitResult.Committed, commit.Result == CommitResult.Unknown);
        foreach (var step in commit.Complete())
            yield return step;
    }

    private void Record(bool isCommitted, bool isUnknown)
    {
        if (isUnknown)
            ledger.RecordUnknown();
        if (!isCommitted)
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

    private CallResult Send(int partition, TransactionOperation operation, long? other = null)
    {
        long ticket = other ?? _ticket;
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
