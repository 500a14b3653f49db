using Quorate.Client.Core;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>Statistics on the responses that clients of an asynchronous partition received.</summary>
internal sealed class AsyncStats
{
    /// <summary>The highest version that anybody was answered with.</summary>
    public long Highest { get; set; }

    public long Answers { get; set; }
}

/// <summary>
/// A client of a group that responds without waiting for backups. Its writes may be lost, but no version may be issued twice (that would
/// repeat a fencing token), and service must resume after any loss.
/// </summary>
internal sealed class AsyncUser : IEventLog
{
    private const long PauseMicros = 40_000;

    private readonly ServedWorld _world;
    private readonly Turns _turns;
    private readonly ClientCore _core;
    private readonly AsyncStats _stats;
    private readonly string _name;
    private bool _isGone;

    public AsyncUser(ServedWorld world, SimClock clock, int number, int partition, AsyncStats sights)
    {
        (_world, _stats, _name) = (world, sights, "async" + number);
        _turns = new Turns(this, world.Fabric, clock);
        _core = new ClientCore(_turns.Network, new ClientSettings
        {
            Servers = world.ClientAddresses, Name = _name, SessionTimeoutMillis = 3_000, Partition = partition,
        }, this);
        Add();
    }

    /// <summary>A write was answered that began behind the last fault: it asks for nothing more.</summary>
    public bool IsServed { get; private set; }

    public void Leave()
    {
        _isGone = true;
        _core.Close();
        Wake();
    }

    public void Log(LogEvent kind, int level, string text)
    {
        if (_world.Trace.Verbose) _world.Trace.Line(_world.Schedule.NowMicros, _name, text);
    }

    private void Add()
    {
        if (_isGone) return;
        _core.Commands.Submit(new Addition(this) { WaitsIndefinitely = true });
        Wake();
    }

    private void Wake() => _turns.WakeAt(_world.Schedule.NowMicros + 1);

    private void Next()
    {
        if (!IsServed) _world.Schedule.After(PauseMicros, Add);
    }

    /// <summary>A command that increments a counter.</summary>
    private sealed class Addition(AsyncUser user) : Command(PrimitiveKind.Counter, "sum"u8.ToArray(), (byte)DataOperation.Change)
    {
        private readonly long _before = user._stats.Highest;
        private readonly bool _isCalm = !user._world.Loaded;

        internal override bool IsWanted => true;

        internal override void Write(ByteWriter into)
        {
            default(FenceMark).Write(into);
            into.Int32(1);
            new DataChange
            {
                Action = DataAction.Add, Condition = DataCondition.Always, Key = [], Value = BitConverter.GetBytes(1L),
            }.Write(into);
        }

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (code == AnswerCode.Done && Version > 0)
            {
                if (Version <= _before)
                    throw new BreachException("VersionsGoOn", $"{user._name} is answered {Version:x}, behind {_before:x}");
                user._stats.Highest = Math.Max(user._stats.Highest, Version);
                user._stats.Answers++;
            }
            user.IsServed |= _isCalm && code == AnswerCode.Done;
            user.Next();
        }

        protected internal override void OnOutcomeUnknown(string reason) => user.Next();
    }

    /// <summary>Polls the client in its machine's turns.</summary>
    private sealed class Turns(AsyncUser user, SimFabric fabric, SimClock clock) : ClientTurns(fabric, clock)
    {
        protected override void Begin(Instant now) => user._core.BeginTurn(now);

        protected override long Poll(Instant now) => user._core.Poll(now);
    }
}
