using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Simulation.Typed.Queues;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>
/// A machine that transfers money between accounts in three partitions, including the root (transactions.md). It reads all accounts,
/// prepares, has the root decide, and finishes. At any step it may pause, lose a session or abandon the transaction.
/// </summary>
internal sealed class BankUser : ClientTurns, IEventLog
{
    private const int TimeoutMillis = 3_000;

    private readonly ServedWorld _world;
    private readonly Bank _bank;
    private readonly ClientSessions _sessions;
    private readonly ClientCore[] _cores;
    private readonly (long Value, long Count, long Version)[] _seen;
    private readonly string _name;
    private Prng _random;
    private TransactionId _id;
    private long _session,
        _decider,
        _number,
        _nextAt;
    private int _open;
    private bool _isBusy,
        _hasFailed;

    public BankUser(ServedWorld world, Bank bank, SimClock clock, int number, IReadOnlyList<int> partitions, ulong seed)
        : base(world.Fabric, clock)
    {
        (_world, _bank, _name, _random) = (world, bank, "bank" + number, new Prng(seed));
        _sessions = new ClientSessions(this, _name, world.SharesConnections, this);
        _cores = [.. partitions.Select(p => _sessions.Open(p, world.ClientAddresses, TimeoutMillis, _random.Next()))];
        _seen = new (long, long, long)[partitions.Count];
        WakeSoon();
    }

    /// <summary>Whether the user starts no new transfers.</summary>
    public bool IsStopped { get; set; }

    public bool IsIdle => !_isBusy;

    public void Leave()
    {
        _sessions.Close();
        WakeSoon();
    }

    public void Log(LogEvent kind, int level, string text)
    {
        if (_world.Trace.Verbose)
            _world.Trace.Line(_world.Schedule.NowMicros, _name, text);
    }

    private void Act(Instant now)
    {
        if (_isBusy || now.Micros < _nextAt || IsStopped)
            return;
        _isBusy = true;
        if (_bank.IsAsked && _bank.Begun.Count > 0 && _random.Chance(0.3))
            AskAbout(_bank.Begun[(int)_random.Below(_bank.Begun.Count)]);
        else if (_session != 0 && _session == Root.SessionId)
            Read(0);
        else
            Do(
                0,
                TransactionOperation.Begin,
                static _ => { },
                (Outcome outcome, AnswerCode _, ref ByteReader rest) =>
                {
                    if (outcome == Outcome.Answered)
                        (_session, _decider) = (Root.SessionId, rest.Int64());
                    End();
                }
            );
    }

    private ClientCore Root => _cores[0];

    private void End()
    {
        _isBusy = false;
        _nextAt = Now.Micros + _random.Between(2_000, 60_000);
    }

    /// <summary>Reads an account. All accounts change together, so the read must show every transfer seen before it began.</summary>
    private void Read(int account)
    {
        long known = _bank.Known;
        _cores[account]
            .Queries.Submit(
                new CallbackQuery(
                    PrimitiveKind.Map,
                    Bank.Name,
                    (byte)DataOperation.Get,
                    w =>
                    {
                        default(FenceMark).Write(w);
                        w.Sized([]);
                    },
                    (Outcome outcome, AnswerCode code, ref ByteReader rest) =>
                    {
                        if (outcome != Outcome.Answered)
                        {
                            End();
                            return;
                        }
                        long version = code == AnswerCode.Done ? rest.Int64() : 0;
                        var r = new ByteReader(code == AnswerCode.Done ? rest.Sized() : default);
                        _seen[account] = version == 0 ? (Bank.Each, 0, 0) : (r.Int64(), r.Int64(), version);
                        _bank.Saw(_name, account, _seen[account].Count, known);
                        if (account + 1 < _cores.Length)
                            Read(account + 1);
                        else
                            Prepare();
                    }
                )
                {
                    WaitsIndefinitely = true,
                }
            );
    }

    private void Prepare()
    {
        _id = new TransactionId(_decider, ++_number);
        if (_bank.IsAsked)
            _bank.Begun.Add(_id);
        _open = _cores.Length - 1;
        _hasFailed = false;
        for (int i = 1; i < _cores.Length; i++)
            Prepare(i);
        MayFail();
    }

    private void Prepare(int account) =>
        Do(
            account,
            TransactionOperation.Prepare,
            w =>
            {
                _id.Write(w);
                w.Bool(false);
                WriteParts(w, account);
            },
            (Outcome outcome, AnswerCode code, ref ByteReader _) =>
            {
                _hasFailed |= outcome != Outcome.Answered || code != AnswerCode.Done;
                if (--_open > 0)
                    return;
                if (MayFail())
                    End(); // abandons the transaction
                else if (_hasFailed)
                    Finish(false);
                else
                    Decide();
            }
        );

    private void Decide()
    {
        _bank.Asked();
        Do(
            0,
            TransactionOperation.Decide,
            w =>
            {
                _id.Write(w);
                w.Bool(_bank.IsAsked);
                w.Int32(_cores.Length - 1);
                for (int i = 1; i < _cores.Length; i++)
                    w.Int32(_bank.Partitions[i]);
                WriteParts(w, 0);
            },
            (Outcome outcome, AnswerCode code, ref ByteReader rest) =>
            {
                if (outcome == Outcome.Answered && code == AnswerCode.No && rest.Int32() < 0)
                    _session = 0; // its decider may be retired
                if (outcome == Outcome.Answered)
                    Decided(code == AnswerCode.Done);
                else if (outcome == Outcome.Never)
                    Decided(false);
                else
                    Ask();
            }
        );
        MayFail();
    }

    /// <summary>Queries the outcome after the session was lost, when the transaction can no longer be decided.</summary>
    private void Ask() => Do(0, TransactionOperation.Ask, Query(_id), (Outcome outcome, AnswerCode code, ref ByteReader rest) =>
        {
            if (outcome != Outcome.Answered)
                Ask();
            else if (IsForgotten(code, ref rest))
                End(); // the bank goes on counting it as unknown
            else
                Decided(code == AnswerCode.Done);
        });

    /// <summary>Asks with the lowest version, so the root answers "forgotten" for a missing outcome once it has dropped any.</summary>
    private static Action<ByteWriter> Query(TransactionId id) =>
        w =>
        {
            id.Write(w);
            w.Int64(0);
        };

    private static bool IsForgotten(AnswerCode code, ref ByteReader rest) => code == AnswerCode.No && rest.Bool();

    /// <summary>Queries the outcome of any user's transaction, which aborts it if it is still undecided.</summary>
    private void AskAbout(TransactionId id) =>
        Do(0, TransactionOperation.Ask, Query(id), (Outcome outcome, AnswerCode code, ref ByteReader rest) =>
        {
            if (outcome == Outcome.Answered && !IsForgotten(code, ref rest))
                _bank.Heard(_name, id, code == AnswerCode.Done);
            End();
        });

    private void Decided(bool happens)
    {
        if (_bank.IsAsked)
            _bank.Heard(_name, _id, happens);
        _bank.Told(_seen, happens);
        if (MayFail())
            End();
        else
            Finish(happens);
    }

    private void Finish(bool happens)
    {
        _open = _cores.Length - 1;
        bool areAll = true;
        for (int i = 1; i < _cores.Length; i++)
            Do(
                i,
                TransactionOperation.Finish,
                w =>
                {
                    _id.Write(w);
                    w.Bool(happens);
                },
                (Outcome outcome, AnswerCode code, ref ByteReader _) =>
                {
                    areAll &= outcome == Outcome.Answered && code == AnswerCode.Done;
                    if (--_open > 0)
                        return;
                    if (happens && areAll && !MayFail())
                        Settle();
                    else
                        End();
                }
            );
    }

    private void Settle() =>
        Do(
            0,
            TransactionOperation.Settle,
            w =>
            {
                w.Int32(1);
                _id.Write(w);
            },
            (Outcome _, AnswerCode _, ref ByteReader _) => End()
        );

    /// <summary>Sometimes injects a fault. Returns true if the user abandons the transaction, which the members must then finish.</summary>
    private bool MayFail()
    {
        if (!_world.Loaded || !_random.Chance(0.04))
            return false;
        switch (_random.Below(4))
        {
            case 0:
                PausedUntil = _world.Schedule.NowMicros + _random.Between(100_000, 2 * TimeoutMillis * 1_000);
                return false;
            case 1:
                _cores[(int)_random.Below(_cores.Length)].LoseSession("a fault of this world");
                return false;
            default:
                return _open == 0;
        }
    }

    private void WriteParts(ByteWriter into, int account)
    {
        var (value, count, version) = _seen[account];
        var row = new ByteWriter();
        int from = (int)(_id.Number % _cores.Length),
            to = (from + 1) % _cores.Length;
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

    private void Do(int account, TransactionOperation operation, Action<ByteWriter> arguments, CommandCallback callback) =>
        _cores[account]
            .Commands.Submit(
                new CallbackCommand(PrimitiveKind.Transaction, TransactionLog.Key.ToArray(), (byte)operation, arguments, callback)
                {
                    WaitsIndefinitely = true,
                }
            );

    protected override void Begin(Instant now) => _sessions.BeginTurn(now);

    protected override long Poll(Instant now)
    {
        Act(now);
        long wake = _isBusy || IsStopped ? Instant.Never : _nextAt;
        return Math.Min(wake, _sessions.Poll(now));
    }
}
