using Quorate.Client.Core;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed;

/// <summary>A pending atomic change of one or more rows. It reports its result to the checker.</summary>
internal sealed class SimChangeRequest(ServedWorld world, TypedClient client, DataUser user, params SimDataOperation[] asked)
    : Command(DataRows.KindOf(asked[0].Row), DataRows.NameOf(asked[0].Row), (byte)DataOperation.Change)
{
    private readonly long _mark = DataRows.LockOf(asked[0].Row) is >= 0 and var line ? world.Data.MarkOf(line) : 0;
    private bool _isOver;

    internal override bool IsWanted => !_isOver;

    internal override void Write(ByteWriter into)
    {
        DataUser.MarkFor(world, asked[0]).Write(into);
        into.Int32(asked.Length);
        foreach (var one in asked)
        {
            one.IsSessionAlive = client.SessionNow();
            ChangeOf(one).Write(into);
        }
    }

    internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
    {
        if (_isOver)
            return; // the user has already given up
        switch (code)
        {
            case AnswerCode.Done:
                foreach (var one in asked)
                {
                    one.Seen = rest.Int64();
                    End(one, DataOutcome.Done);
                    world.Data.OnWritten(one, Version);
                }
                if (asked[0].Token != 0)
                    world.Data.OnDone(DataRows.LockOf(asked[0].Row), asked[0].Token, _mark, writes: true);
                break;
            case AnswerCode.No:
                rest.Int32();
                bool isThere = rest.Bool();
                rest.Int64();
                var value = rest.Sized();
                asked[0].Seen = isThere ? DataRows.Number(value) : 0;
                End(asked[0], DataOutcome.No);
                world.Data.Stats.Refusals++;
                break;
            case AnswerCode.Fenced:
                EndAll(DataOutcome.Never);
                world.Data.OnFenced(DataRows.LockOf(asked[0].Row), asked[0].Token);
                break;
            case AnswerCode.NoRoom:
                EndAll(DataOutcome.Never);
                break;
            default:
                throw new BreachException("AnswersFit", $"{asked[0]} is answered {code}: {rest.Text()}");
        }
        Over(code == AnswerCode.Done);
    }

    protected internal override void OnUnavailable(string reason)
    {
        EndAll(DataOutcome.Never);
        world.Stats.Unavailable++;
        Over(false);
    }

    protected internal override void OnOutcomeUnknown(string reason)
    {
        world.Data.Stats.Unknown++;
        Over(false);
    }

    private static DataChange ChangeOf(SimDataOperation one) =>
        new()
        {
            Action =
                DataRows.IsCounter(one.Row) ? DataAction.Add
                : one.Value == 0 ? DataAction.Remove
                : DataAction.Set,
            Condition = one.Expected switch
            {
                EntryModel.Whatever => DataCondition.Always,
                EntryModel.Something => DataCondition.Exists,
                0 => DataCondition.IsAbsent,
                _ => DataCondition.HasVersion,
            },
            Version = one.ExpectedVersion,
            Key = DataRows.KeyOf(one.Row),
            Value = one.Value == 0 ? [] : DataRows.Bytes(one.Value),
            TtlMillis = one.KeepsTtl ? DataChange.KeepTtl : one.TtlMillis,
            IsOwned = one.IsOwned,
        };

    private void End(SimDataOperation one, DataOutcome outcome) => (one.Outcome, one.Returned) = (outcome, world.NextOrder());

    private void EndAll(DataOutcome outcome)
    {
        foreach (var one in asked)
        {
            if (one.Version != 0)
                throw new BreachException("ExactlyOnce", $"{one} was refused but took effect at 0x{one.Version:x}");
            End(one, outcome);
        }
    }

    private void Over(bool done)
    {
        _isOver = true;
        client.TraceLine($"{asked[0]}: {(asked[0].Outcome == DataOutcome.Open ? "nobody knows" : asked[0].Outcome)} {asked[0].Seen}");
        user.Over(done, asked[^1], Version);
    }
}

/// <summary>A pending fence mark. After it is acknowledged, members refuse all older grants of the lock (primitives.md §4).</summary>
internal sealed class SimFenceRequest(ServedWorld world, DataUser user, SimDataOperation under)
    : Command(PrimitiveKind.Map, DataRows.Map, (byte)DataOperation.Mark)
{
    private readonly int _waitQueue = DataRows.LockOf(under.Row);
    private bool _isOver;

    internal override bool IsWanted => !_isOver;

    internal override void Write(ByteWriter into)
    {
        world.Data.Marking(_waitQueue, under.Token);
        DataUser.MarkFor(world, under).Write(into);
    }

    internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
    {
        if (_isOver)
            return;
        if (code == AnswerCode.Done)
            world.Data.Marked(_waitQueue, under.Token);
        else if (code == AnswerCode.Fenced)
            world.Data.OnFenced(_waitQueue, under.Token);
        else if (code != AnswerCode.NoRoom && (code != AnswerCode.Locked || world.Partition == 0)) // Locked: the catalog is not known yet
            throw new BreachException("AnswersFit", $"a mark of {under} is answered {code}: {rest.Text()}");
        Over(code == AnswerCode.Done);
    }

    protected internal override void OnUnavailable(string reason) => Over(false);

    protected internal override void OnOutcomeUnknown(string reason) => Over(false);

    private void Over(bool isMarked)
    {
        _isOver = true;
        user.Marked(under, isMarked);
    }
}

/// <summary>A read of one row.</summary>
internal sealed class SimReadRequest : Query
{
    private readonly ServedWorld _world;
    private readonly TypedClient _client;
    private readonly DataUser _user;
    private readonly SimDataOperation _asked;
    private readonly long _mark;
    private long _seenWhenSent;

    public SimReadRequest(ServedWorld world, TypedClient client, DataUser user, SimDataOperation asked, bool isLinearizable)
        : base(DataRows.KindOf(asked.Row), DataRows.NameOf(asked.Row), (byte)DataOperation.Get)
    {
        (_world, _client, _user, _asked, IsLinearizable) = (world, client, user, asked, isLinearizable);
        if (asked.Token != 0)
            _mark = world.Data.MarkOf(DataRows.LockOf(asked.Row));
    }

    protected internal override void Write(ByteWriter into)
    {
        _seenWhenSent = _client.Core.Zxid;
        DataUser.MarkFor(_world, _asked).Write(into);
        into.Sized(DataRows.KeyOf(_asked.Row));
    }

    protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
    {
        _asked.Returned = _world.NextOrder();
        int line = DataRows.LockOf(_asked.Row);
        if (code == AnswerCode.Fenced)
        {
            _asked.Outcome = DataOutcome.Never;
            _world.Data.OnFenced(line, _asked.Token);
            _user.Over(false, _asked, 0);
            return;
        }
        if (code is not (AnswerCode.Done or AnswerCode.No))
            throw new BreachException("AnswersFit", $"{_asked} is answered {code}: {rest.Text()}");
        long version = 0;
        if (code == AnswerCode.Done)
            (version, _asked.Seen) = (rest.Int64(), DataRows.Number(rest.Sized()));
        _asked.Outcome = DataOutcome.Done;

        // Replies keep their order, but the answer to a concurrent write may overtake them (links.md §4).
        _client.NewestRead = Math.Max(_client.NewestRead, _client.Core.Follows.LastReplyVersion);
        _world.Data.OnRead(_asked, Math.Max(_seenWhenSent, _client.NewestRead), version);
        if (code == AnswerCode.Done && !DataRows.IsCounter(_asked.Row))
            _client.Saw(_asked.Row, version);
        if (_asked.Token != 0)
            _world.Data.OnDone(line, _asked.Token, _mark, writes: false);
        if (IsLinearizable)
            _world.Data.Stats.Reads++;
        else
            _world.Data.Stats.SessionReads++;
        _client.TraceLine($"{_asked} shows {_asked.Seen} of 0x{version:x}");
        _user.Over(true, _asked, version);
    }

    protected internal override void OnUnavailable(string reason)
    {
        _asked.Outcome = DataOutcome.Never;
        _world.Stats.Unavailable++;
        _user.Over(false, _asked, 0);
    }
}
