using System.Text;
using Quorate.Client.Core;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed;

/// <summary>
/// A caller that uses a map and counters sequentially, and accesses every row once more at the end. It writes guarded rows on behalf of any
/// current or former lock holder, because a fence can be passed in a message.
/// </summary>
internal sealed class DataUser : ITypedUser
{
    private const int FinalAdditions = DataRows.Counters, FinalWrites = FinalAdditions + DataRows.Plain, FinalSteps = FinalWrites
        + DataRows.All;
    private readonly ServedWorld _world;
    private readonly TypedClient _client;
    private readonly (long Value, long Version)[] _known = new (long, long)[DataRows.Entries];
    private readonly long[] _stands = new long[DataRows.Guarded];
    private Prng _prng;
    private bool _waits, _finishing;
    private int _nextFinal;

    public DataUser(ServedWorld world, TypedClient client, ulong seed)
    {
        _world = world;
        _client = client;
        _prng = new Prng(seed);
    }

    public long ActsAt { get; private set; }
    public bool Done => _finishing && !_waits && _nextFinal >= FinalSteps;

    public override string ToString() => Done ? "done" : _waits ? "waits for data" : "thinks of data";

    /// <summary>Under which grant this is asked.</summary>
    public static FenceMark MarkFor(IMemberWorld world, SimDataOperation asked)
    {
        if (asked.Token == 0) return default;
        byte[] name = SimLockRequest.BytesOf(DataRows.LockOf(asked.Row));
        if (world.Partition != 0) name = [.. Encoding.UTF8.GetBytes(Groups.GroupsUnderTest.Checked), FenceName.Separator, .. name];
        return new() { Kind = PrimitiveKind.Lock, Name = name, Token = asked.Token };
    }

    public void Act(Instant now)
    {
        if (now.Micros < ActsAt) return;
        ActsAt = Instant.Never;
        if (_waits || Done) return;
        if (_finishing) SendFinalRequest();
        else if (_world.Loaded) SendRandomRequest();
        else Think();
    }

    public void Finish()
    {
        _finishing = true;
        if (!_waits) ActsAt = _client.Now.Micros;
    }

    public void Vanish()
    {
        // What it had asked for stays without an answer.
    }

    public void Verify()
    {
        if (!Done) throw new BreachException("SeesEnough", $"a user of client {_client.Number} has not seen all rows at the end: {this}");
    }

    /// <summary>What it asked for was answered, or came to nothing.</summary>
    public void Over(bool done, SimDataOperation asked, long version)
    {
        _waits = false;
        if (done && !DataRows.IsCounter(asked.Row) && version > 0) _known[asked.Row] = (asked.IsRead ? asked.Seen : asked.Value, version);
        if (_finishing && done && asked.IsFinal) _nextFinal++;
        Think();
    }

    /// <summary>The members know the grant, or refuse it.</summary>
    public void Marked(SimDataOperation under, bool stands)
    {
        _waits = false;
        if (stands)
        {
            _stands[DataRows.LockOf(under.Row)] = under.Token;
            DoGuarded(under);
        }
        else Think();
    }

    private void Think() =>
        ActsAt = Done ? Instant.Never : _client.Now.Micros + 1 + _prng.Below(_finishing ? 2_000 : _world.Plan.ThinkMicros);

    private void SendFinalRequest()
    {
        if (_nextFinal < FinalAdditions) Do(New(DataRows.Entries + _nextFinal, 1));
        else if (_nextFinal < FinalWrites) Do(New(_nextFinal - FinalAdditions, _world.NextValue()));
        else Look(_nextFinal - FinalWrites, isLinearizable: true);
    }

    private void SendRandomRequest()
    {
        Think();
        if (_client.Draw() is not { } own) return;
        _prng = own;
        int row = (int)_prng.Below(DataRows.Plain);
        switch (_prng.Below(20))
        {
            case < 4:
                Do(New(row, _world.NextValue()));
                break;
            case < 6:
                Replace(row);
                break;
            case < 8:
                Do(New(row, 0, EntryModel.Something));
                break;
            case < 9:
                Do(New(0, _world.NextValue()), New(1 + (int)_prng.Below(DataRows.Entries - DataRows.Guarded - 1), _world.NextValue()));
                break;
            case < 11:
                Do(NewExpiring());
                break;
            case < 13:
                Do(New(DataRows.Entries + (int)_prng.Below(DataRows.Counters), 1));
                break;
            case < 16:
                BeginGuarded();
                break;
            default:
                Look((int)_prng.Below(DataRows.All), isLinearizable: _prng.Chance(0.5));
                break;
        }
    }

    /// <summary>Only over what it has seen there; or only where nothing is.</summary>
    private void Replace(int row)
    {
        var (value, version) = _known[row];
        Do(New(row, _world.NextValue(), value, version));
    }

    private SimDataOperation NewExpiring()
    {
        int row = DataRows.Plain + (int)_prng.Below(DataRows.Expiring);
        long life = _prng.Chance(0.5) ? _prng.Between(50, 2_000) : 0;
        return New(row, _world.NextValue(), isOwned: _prng.Chance(0.5), lifeMillis: life);
    }

    private void BeginGuarded()
    {
        int line = (int)_prng.Below(DataRows.Guarded);
        var tokens = _world.Holders.TokensOf(line);
        if (tokens.Count == 0) return;
        long token = tokens[^(1 + (int)_prng.Below(Math.Min(tokens.Count, _prng.Chance(0.6) ? 1 : 4)))];
        int row = DataRows.Plain + DataRows.Expiring + line;
        bool reads = _prng.Chance(0.25);
        var asked = New(row, reads ? 0 : _world.NextValue(), token: token, isRead: reads);
        if (_stands[line] == token) DoGuarded(asked);
        else Send(new SimFenceRequest(_world, this, asked));
    }

    private void DoGuarded(SimDataOperation asked)
    {
        if (asked.IsRead) Ask(asked, isLinearizable: true);
        else Do(asked);
    }

    private void Do(params SimDataOperation[] asked)
    {
        foreach (var one in asked) _world.Data.Asked(one);
        Send(new SimChangeRequest(_world, _client, this, asked));
    }

    private void Look(int row, bool isLinearizable) => Ask(New(row, 0, isRead: true), isLinearizable);

    private void Ask(SimDataOperation asked, bool isLinearizable)
    {
        if (isLinearizable) _world.Data.Asked(asked);
        _waits = true;
        ActsAt = Instant.Never;
        _client.Core.Queries.Submit(
            new SimReadRequest(_world, _client, this, asked, isLinearizable) { WaitsIndefinitely = WaitsIndefinitely });
    }

    private void Send(Command command)
    {
        _waits = true;
        ActsAt = Instant.Never;
        command.WaitsIndefinitely = WaitsIndefinitely;
        _client.Core.Commands.Submit(command);
    }

    private bool WaitsIndefinitely => _finishing || _prng.Chance(0.5);

    private SimDataOperation New(int row, long value, long expected = EntryModel.Whatever, long expectedVersion = 0, bool isOwned = false,
        long lifeMillis = 0, long token = 0, bool isRead = false) => new()
    {
        Client = _client.Number, Row = row, Value = value, Expected = expected, ExpectedVersion = expectedVersion, IsOwned = isOwned,
        TtlMillis = lifeMillis, Token = token, IsRead = isRead, IsFinal = _finishing, Called = _world.NextOrder(),
        Micros = _world.Schedule.NowMicros,
    };
}
