using Quorate.Lessons.Runs;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Lessons.Applications;

/// <summary>Reads and writes entries with plain calls or in a transaction. The script or the reader plays the callback.</summary>
internal sealed class TransactionClient(SimulatedCluster simulation, string name, Database database) : ClientParticipant(simulation, name)
{
    private TransactionBuffer? _transaction;
    private string _lastRead = Field.None;

    public override IEnumerable<string> OwnActions =>
        IsBusy ? [] : [.. ControlActions(), .. database.Keys.SelectMany(key => ActionsOn(key.Name))];

    protected override MemberState DescribeRunning() =>
        _transaction is { } open
            ? new(
                "inTransaction",
                Tone.Accent,
                [("attempt", open.Attempt), ("readSet", Join(open.Reads)), ("writeSet", Join(open.Writes))],
                []
            )
            : new("plainCalls", Tone.Neutral, [("read", _lastRead)], []);

    public override void Crash()
    {
        base.Crash();
        (_transaction, _lastRead) = (null, Field.None);
    }

    protected override void Run(string verb, Words words)
    {
        switch (verb)
        {
            case "transact" or "rollback":
                (_transaction, _lastRead) = (verb == "transact" ? new TransactionBuffer(1) : null, Field.None);
                break;
            case "read":
                Begin(Read(words.Value()));
                break;
            case "write" when _transaction is not null:
                _transaction.Set(words.Value(), words.Value());
                break;
            case "write":
                Begin(Write(words.Value(), words.Value()));
                break;
            case "count":
                Begin(Count());
                break;
            default:
                Begin(Commit(_transaction!));
                break;
        }
    }

    private static string Join(IEnumerable<string> entries) => string.Join(' ', entries.DefaultIfEmpty(Field.None));

    private string[] ControlActions() =>
        _transaction is not null ? [$"commit {Name}", $"rollback {Name}"]
        : database.HasSeats ? [$"transact {Name}", $"count {Name}"]
        : [$"transact {Name}"];

    private string[] ActionsOn(string key) => [$"read {Name} {key}", $"write {Name} {key} ?"];

    private IEnumerable<Step> Read(string key)
    {
        if (_transaction?.Find(key) is { } known)
        {
            Report("readLocally", Tone.Ok, key, known);
            yield break;
        }
        yield return Send(database, new MessageContent("Get", key));
        var result = Caller.Read(0, LessonMap.Name, DataOperation.Get, w => w.Sized(LessonMap.BytesOf(key)));
        yield return result.IsOver;
        var entry = LessonMap.EntryOf(key, result);
        yield return Receive(database, Replies.Ok(entry.Value));
        _lastRead = $"{key}={entry.Value}";
        _transaction?.AddRead(entry);
    }

    private IEnumerable<Step> Write(string key, string value)
    {
        yield return Send(database, new MessageContent("Set", $"{key}={value}"));
        var result = Caller.Change(0, LessonMap.Name, LessonMap.Set(key, value));
        yield return result.IsOver;
        yield return Receive(database, Replies.To(result));
    }

    /// <summary>Counts the seats, whose keys sort after all others.</summary>
    private IEnumerable<Step> Count()
    {
        yield return Send(database, new MessageContent("Count", $"{Database.SeatPrefix}*"));
        var result = Caller.Read(0, LessonMap.Name, DataOperation.Count, static w =>
        {
            w.Sized(LessonMap.BytesOf(Database.SeatPrefix));
            w.Sized([]);
        });
        yield return result.IsOver;
        long count = new ByteReader(result.Rest).Int64();
        yield return Receive(database, Replies.Ok($"{count}"));
        _lastRead = $"count={count}";
    }

    private IEnumerable<Step> Commit(TransactionBuffer transaction)
    {
        AnswerCode? code = AnswerCode.Done;
        if (transaction.NeedsMember)
        {
            yield return Send(
                database,
                new MessageContent("Commit", "", ("readSet", Join(transaction.Reads)), ("writeSet", Join(transaction.Writes)))
            );
            var result = Caller.Do(0, TransactionOperation.Run, w => MapChange.WriteParts(w, LessonMap.Name, transaction.Changes));
            yield return result.IsOver;
            yield return Receive(database, Replies.To(result));
            code = result.Code;
        }
        (_transaction, _lastRead) = (code == AnswerCode.No ? new TransactionBuffer(transaction.Attempt + 1) : null, Field.None);
        if (code == AnswerCode.No)
            Report("runsAgain", Tone.Warning);
        else if (code == AnswerCode.Done)
            Report("transacted", Tone.Ok, transaction.Attempt);
    }
}
