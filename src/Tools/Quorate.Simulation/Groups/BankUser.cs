using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Simulation.Typed.Queues;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>
/// A machine that transfers money between accounts in three partitions, including the root (transactions.md). It reads all accounts, and
/// commits with the client's coordinator. In any round it may pause, lose a session or abandon the transaction.
/// </summary>
internal sealed class BankUser
{
    private readonly ServedWorld _world;
    private readonly Bank _bank;
    private readonly ScriptedCaller _caller;
    private readonly List<int> _partitions;
    private readonly (long Value, long Count, long Version)[] _seen;
    private readonly string _name;
    private Prng _random;
    private ScriptedTransaction? _transaction;
    private int _attempts;

    public BankUser(ServedWorld world, Bank bank, SimClock clock, int number, IReadOnlyList<int> partitions, ulong seed)
    {
        (_world, _bank, _name, _random) = (world, bank, "bank" + number, new Prng(seed));
        _caller = new(world.Fabric, world.ClientAddresses, clock, _name, _random.Next()) { SharesConnections = world.SharesConnections };
        _partitions = [.. partitions];
        _partitions.ForEach(partition => _caller.CoreOf(partition));
        _seen = new (long, long, long)[partitions.Count];
        _caller.Run(Act());
    }

    /// <summary>Whether the user starts no new transfers.</summary>
    public bool IsStopped { get; set; }

    public bool IsIdle => _caller.IsDone;

    public void Leave() => _caller.Close();

    private IEnumerable<Step> Act()
    {
        while (!IsStopped)
        {
            bool asks = _bank.Begun.Count > 0 && _random.Chance(0.3);
            foreach (var step in asks ? AskAbout(_bank.Begun[(int)_random.Below(_bank.Begun.Count)]) : Transfer())
                yield return step;
            yield return _caller.Pause(_random.Between(2_000, 60_000));
        }
    }

    /// <summary>Queries the outcome of any user's transaction, which aborts it if it is still undecided.</summary>
    private IEnumerable<Step> AskAbout(TransactionId id)
    {
        var asked = _caller.Do(0, TransactionOperation.Ask, w =>
        {
            id.Write(w);
            w.Int64(0); // the lowest version, so the root answers "forgotten" for a missing outcome once it has dropped any
        });
        yield return asked.IsOver;
        if (ScriptedCommit.ReplyOf(asked).Outcome is { } commits)
            _bank.Heard(_name, id, commits);
    }

    private IEnumerable<Step> Transfer()
    {
        TransactionName? name = null;
        if (_bank.IsAsked)
        {
            var begun = _caller.Do(0, TransactionOperation.Begin, static _ => { });
            yield return begun.IsOver;
            if (ScriptedCommit.ReplyOf(begun) is not { Kind: CommitReplyKind.Done } reply)
                yield break;
            name = _caller.Decider.Register(reply);
            _bank.Begun.Add(name.Value.Id);
        }
        for (int account = 0; account < _seen.Length; account++)
        {
            long known = _bank.Known;
            var read = _caller.Read(_partitions[account], Bank.Name, DataOperation.Get, static w => w.Sized([]));
            yield return read.IsOver;
            if (read.Code is null)
                yield break;
            OnRead(account, read, known);
        }
        foreach (var step in Commit(name))
            yield return step;
    }

    /// <summary>Records an account. All accounts change together, so the read must show every transfer seen before it began.</summary>
    private void OnRead(int account, CallResult read, long known)
    {
        if (read.Code is not (AnswerCode.Done or AnswerCode.No))
            throw new BreachException("AnswersFit", $"a read of an account is answered {read}");
        var rest = new ByteReader(read.Rest);
        long version = read.IsDone ? rest.Int64() : 0;
        var r = new ByteReader(read.IsDone ? rest.Sized() : default);
        _seen[account] = version == 0 ? (Bank.Each, 0, 0) : (r.Int64(), r.Int64(), version);
        _bank.Saw(_name, account, _seen[account].Count, known);
    }

    private IEnumerable<Step> Commit(TransactionName? name)
    {
        if (_transaction is null or { IsExhausted: true })
            _transaction = new(_caller, _world.Commits) { IsLarge = _random.Chance(0.3) };
        _attempts++;
        var commit = _transaction.Attempt(_partitions, (w, partition) => WriteParts(w, _partitions.IndexOf(partition)), name);
        while (commit.Phase != CommitPhase.Ended)
        {
            var phase = commit.Phase;
            if (phase == CommitPhase.Deciding)
                _bank.Asked();
            foreach (var step in RunRound(commit))
                yield return step;
            if (phase is CommitPhase.Deciding or CommitPhase.Asking && commit.Result is not (null or CommitResult.Unknown))
                OnDecided(name, commit.Result == CommitResult.Committed);
            if (Fails(0.02))
                yield break; // the members must finish the transaction
        }
        foreach (var step in commit.Complete())
            yield return step;
    }

    private void OnDecided(TransactionName? name, bool commits)
    {
        if (name is { } known)
            _bank.Heard(_name, known.Id, commits);
        _bank.Told(_seen, commits);
        if (commits)
            _transaction = null;
    }

    /// <summary>Runs a round, sometimes with a fault. Decisions get the most, because only they can leave the outcome unknown.</summary>
    private IEnumerable<Step> RunRound(ScriptedCommit commit)
    {
        bool decides = commit.Phase == CommitPhase.Deciding;
        if (decides && _transaction is { IsLarge: true } && Fails(0.15))
            return commit.Wait(_caller.Pause(_random.Between(400_000, 1_600_000))).Concat(commit.RunRound()); // a slow upload
        if (decides && Fails(0.25))
            return ScriptedCaller.Together(commit.RunRound(), LoseSession(commit, 0));
        if (Fails(0.02))
            return ScriptedCaller.Together(commit.RunRound(), LoseSession(commit, _partitions[(int)_random.Below(_partitions.Count)]));
        if (Fails(0.015))
            _caller.PausedUntil = _world.Schedule.NowMicros + _random.Between(100_000, 2 * _caller.SessionMillis * 1_000);
        return commit.RunRound();
    }

    /// <summary>Loses a session while the requests of a round are probably under way.</summary>
    private IEnumerable<Step> LoseSession(ScriptedCommit commit, int partition)
    {
        yield return _caller.Pause(_random.Between(1, 1_000));
        _caller.CoreOf(partition).LoseSession("a simulated fault");
        if (_random.Chance(0.8))
            commit.LoseAnswers(partition); // otherwise the core retrieves them before it ends the session
    }

    private bool Fails(double probability) => _world.Loaded && _random.Chance(probability);

    private void WriteParts(ByteWriter into, int account)
    {
        var (value, count, version) = _seen[account];
        var row = new ByteWriter();
        int from = _attempts % _seen.Length,
            to = (from + 1) % _seen.Length;
        row.Int64(
            value
                + (
                    account == from ? -1
                    : account == to ? 1
                    : 0
                )
        );
        row.Int64(count + 1);
        into.Int32(2);
        WritePart(
            into,
            new DataChange
            {
                Action = DataAction.Check,
                Condition = version == 0 ? DataCondition.IsAbsent : DataCondition.HasVersion,
                Version = version,
            }
        );
        WritePart(into, new DataChange { Action = DataAction.Set, Value = row.Written });
    }

    private static void WritePart(ByteWriter into, in DataChange change) =>
        TransferUser.WritePart(into, PrimitiveKind.Map, Bank.Name, change);
}
