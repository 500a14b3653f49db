using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>Statistics on the responses that clients of an asynchronous partition received.</summary>
internal sealed class AsyncStats
{
    /// <summary>The highest version in any response.</summary>
    public long Highest { get; set; }
}

/// <summary>
/// A client of a group that responds without waiting for backups. Its writes may be lost, but no version may be issued twice (that would
/// repeat a fencing token), and service must resume after any loss.
/// </summary>
internal sealed class AsyncUser : SingleCoreClient
{
    private const long PauseMicros = 40_000;

    private readonly ServedWorld _world;
    private readonly AsyncStats _stats;
    private bool _isGone;

    public AsyncUser(ServedWorld world, SimClock clock, int number, int partition, AsyncStats stats)
        : base(
            world.Fabric,
            clock,
            "async" + number,
            new ClientSettings
            {
                Servers = world.ClientAddresses,
                Name = "async" + number,
                SessionTimeoutMillis = 3_000,
                Partition = partition,
            }
        )
    {
        (_world, _stats) = (world, stats);
        Add();
    }

    /// <summary>Whether a write sent after the last fault has succeeded. The client then stops writing.</summary>
    public bool IsServed { get; private set; }

    public void Leave()
    {
        _isGone = true;
        Core.Close();
        WakeSoon();
    }

    private void Add()
    {
        if (_isGone)
            return;
        Core.Commands.Submit(new Addition(this) { WaitsIndefinitely = true });
        WakeSoon();
    }

    private void Next()
    {
        if (!IsServed)
            _world.Schedule.After(PauseMicros, Add);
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
                Action = DataAction.Add,
                Condition = DataCondition.Always,
                Key = [],
                Value = BitConverter.GetBytes(1L),
            }.Write(into);
        }

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (code == AnswerCode.Done && Version > 0)
            {
                if (Version <= _before)
                    throw new BreachException("VersionsGoOn", $"{user.TraceName} received version {Version:x} after version {_before:x}");
                user._stats.Highest = Math.Max(user._stats.Highest, Version);
            }
            user.IsServed |= _isCalm && code == AnswerCode.Done;
            user.Next();
        }

        protected internal override void OnOutcomeUnknown(string reason) => user.Next();
    }
}
