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
internal sealed class DataUser(ServedWorld world, TypedClient client, ulong seed) : ITypedUser
{
    private const int FinalAdditions = DataRows.Counters,
        FinalWrites = FinalAdditions + DataRows.Plain,
        FinalSteps = FinalWrites + DataRows.All;
    private readonly (long Value, long Version)[] _known = new (long, long)[DataRows.Entries];
    private readonly long[] _markedTokens = new long[DataRows.Guarded];
    private Prng _prng = new(seed);
    private bool _waits,
        _finishing;
    private int _nextFinal;

    public long ActsAt { get; private set; }
    public bool Done => _finishing && !_waits && _nextFinal >= FinalSteps;

    public override string ToString() =>
        Done ? "done"
        : _waits ? "waits for data"
        : "thinks of data";

    /// <summary>Returns the fence of an operation.</summary>
    public static FenceMark MarkFor(IMemberWorld world, SimDataOperation asked)
    {
        if (asked.Token == 0)
            return default;
        byte[] name = SimLockRequest.BytesOf(DataRows.LockOf(asked.Row));
        if (world.Partition != 0)
            name = [.. Encoding.UTF8.GetBytes(Groups.GroupsUnderTest.Checked), FenceName.Separator, .. name];
        return new()
        {
            Kind = PrimitiveKind.Lock,
            Name = name,
            Token = asked.Token,
        };
    }

    public void Act(Instant now)
    {
        if (now.Micros < ActsAt)
            return;
        ActsAt = Instant.Never;
        if (_waits || Done)
            return;
        if (_finishing)
            SendFinalRequest();
        else if (world.Loaded)
            SendRandomRequest();
        else
            Think();
    }

    public void Finish()
    {
        _finishing = true;
        if (!_waits)
            ActsAt = client.Now.Micros;
    }

    public void Verify()
    {
        if (!Done)
            throw new BreachException("SeesEnough", $"a user of client {client.Number} has not seen all rows at the end: {this}");
    }

    /// <summary>Called when an operation has completed or failed.</summary>
    public void Over(bool done, SimDataOperation asked, long version)
    {
        _waits = false;
        if (done && !DataRows.IsCounter(asked.Row) && version > 0)
            _known[asked.Row] = (asked.IsRead ? asked.Seen : asked.Value, version);
        if (_finishing && done && asked.IsFinal)
            _nextFinal++;
        Think();
    }

    /// <summary>Called when a fence mark was accepted or refused.</summary>
    public void Marked(SimDataOperation under, bool isMarked)
    {
        _waits = false;
        if (isMarked)
        {
            _markedTokens[DataRows.LockOf(under.Row)] = under.Token;
            DoGuarded(under);
        }
        else
            Think();
    }

    private void Think() =>
        ActsAt = Done ? Instant.Never : client.Now.Micros + 1 + _prng.Below(_finishing ? 2_000 : world.Plan.ThinkMicros);

    private void SendFinalRequest()
    {
        if (_nextFinal < FinalAdditions)
            Do(New(DataRows.Entries + _nextFinal, 1));
        else if (_nextFinal < FinalWrites)
            Do(New(_nextFinal - FinalAdditions, world.NextValue()));
        else
            Look(_nextFinal - FinalWrites, isLinearizable: true);
    }

    private void SendRandomRequest()
    {
        Think();
        if (client.Draw() is not { } own)
            return;
        _prng = own;
        int row = (int)_prng.Below(DataRows.Plain);
        switch (_prng.Below(20))
        {
            case < 4:
                Do(New(row, world.NextValue()));
                break;
            case < 6:
                Replace(row);
                break;
            case < 8:
                Do(New(row, 0, EntryModel.Something));
                break;
            case < 9:
                Do(New(0, world.NextValue()), New(1 + (int)_prng.Below(DataRows.Entries - DataRows.Guarded - 1), world.NextValue()));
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

    /// <summary>Writes a row only if it is unchanged since this user last saw it, or still absent.</summary>
    private void Replace(int row)
    {
        var (value, version) = _known[row];
        Do(New(row, world.NextValue(), value, version));
    }

    private SimDataOperation NewExpiring()
    {
        int row = DataRows.Plain + (int)_prng.Below(DataRows.Expiring);
        long ttl = _prng.Chance(0.5) ? _prng.Between(50, 2_000) : 0;
        if (world.KeepsTtls && _prng.Chance(0.4))
            ttl = DataChange.KeepTtl;
        return New(row, world.NextValue(), isOwned: _prng.Chance(0.5), ttlMillis: ttl);
    }

    private void BeginGuarded()
    {
        int line = (int)_prng.Below(DataRows.Guarded);
        var tokens = world.Holders.TokensOf(line);
        if (tokens.Count == 0)
            return;
        long token = tokens[^(1 + (int)_prng.Below(Math.Min(tokens.Count, _prng.Chance(0.6) ? 1 : 4)))];
        int row = DataRows.Plain + DataRows.Expiring + line;
        bool reads = _prng.Chance(0.25);
        var asked = New(row, reads ? 0 : world.NextValue(), token: token, isRead: reads);
        if (_markedTokens[line] == token)
            DoGuarded(asked);
        else
            Send(new SimFenceRequest(world, this, asked));
    }

    private void DoGuarded(SimDataOperation asked)
    {
        if (asked.IsRead)
            Ask(asked, isLinearizable: true);
        else
            Do(asked);
    }

    private void Do(params SimDataOperation[] asked)
    {
        foreach (var one in asked)
            world.Data.Asked(one);
        Send(new SimChangeRequest(world, client, this, asked));
    }

    private void Look(int row, bool isLinearizable) => Ask(New(row, 0, isRead: true), isLinearizable);

    private void Ask(SimDataOperation asked, bool isLinearizable)
    {
        if (isLinearizable)
            world.Data.Asked(asked);
        _waits = true;
        ActsAt = Instant.Never;
        client.Core.Queries.Submit(
            new SimReadRequest(world, client, this, asked, isLinearizable) { WaitsIndefinitely = WaitsIndefinitely }
        );
    }

    private void Send(Command command)
    {
        _waits = true;
        ActsAt = Instant.Never;
        command.WaitsIndefinitely = WaitsIndefinitely;
        client.Core.Commands.Submit(command);
    }

    private bool WaitsIndefinitely => _finishing || _prng.Chance(0.5);

    private SimDataOperation New(
        int row,
        long value,
        long expected = EntryModel.Whatever,
        long expectedVersion = 0,
        bool isOwned = false,
        long ttlMillis = 0,
        long token = 0,
        bool isRead = false
    ) =>
        new()
        {
            Client = client.Number,
            Row = row,
            Value = value,
            Expected = expected,
            ExpectedVersion = expectedVersion,
            IsOwned = isOwned,
            TtlMillis = ttlMillis,
            KeepsTtl = ttlMillis == DataChange.KeepTtl,
            Token = token,
            IsRead = isRead,
            IsFinal = _finishing,
            Called = world.NextOrder(),
            Micros = world.Schedule.NowMicros,
        };
}
