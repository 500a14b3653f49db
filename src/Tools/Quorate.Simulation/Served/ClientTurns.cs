using Quorate.Client.Core;
using Quorate.Simulation.Network;
using Quorate.Simulation.Time;
using Quorate.Simulation.ZooKeeperClients;

namespace Quorate.Simulation.Served;

/// <summary>Runs the turns of a client machine: it delivers input, polls the client, sends output and schedules the next wakeup.</summary>
internal abstract class ClientTurns
{
    private long _turnAt = Instant.Never;

    protected ClientTurns(SimFabric fabric, SimClock clock)
    {
        Fabric = fabric;
        Clock = clock;
        Network = fabric.AddMachine(() => WakeAt(Micros + 3));
    }

    public SimNetwork Network { get; }

    public SimClock Clock { get; }

    public Instant Now => Clock.At(Micros);

    /// <summary>The simulated time until which the process is paused, as by SIGSTOP. Input waits, and the clocks keep running.</summary>
    public long PausedUntil { get; set; }

    protected SimFabric Fabric { get; }

    /// <summary>The true simulated time.</summary>
    protected long Micros => Fabric.Schedule.NowMicros;

    /// <summary>The minimum interval before a turn that <see cref="Poll"/> requests.</summary>
    protected virtual long MinPauseMicros => 10;

    /// <summary>Runs before the input is delivered.</summary>
    protected virtual void Begin(Instant now) { }

    /// <summary>Runs after the input is delivered. Returns the latest time for the next turn, by the monotonic clock.</summary>
    protected abstract long Poll(Instant now);

    public void WakeSoon() => WakeAt(Micros + 1);

    public void WakeAt(long micros)
    {
        if (micros >= _turnAt)
            return;
        _turnAt = micros;
        Fabric.Schedule.At(micros, () =>
        {
            if (_turnAt != micros)
                return;
            _turnAt = Instant.Never;
            if (Micros < PausedUntil)
                WakeAt(PausedUntil);
            else
                Turn();
        });
    }

    private void Turn()
    {
        Begin(Now);
        Network.Dispatch();
        long next = Poll(Now);
        Network.Collect();
        long wake = Clock.WorldOf(next);
        if (wake != Instant.Never)
            WakeAt(Math.Max(Micros + MinPauseMicros, wake));
    }
}

/// <summary>A machine that runs one instance of the real client core and writes its log to the trace.</summary>
internal abstract class SingleCoreClient : ClientTurns, IEventLog
{
    protected SingleCoreClient(SimFabric fabric, SimClock clock, string traceName, ClientSettings settings)
        : base(fabric, clock)
    {
        TraceName = traceName;
        Core = new ClientCore(Network, settings, this);
    }

    protected string TraceName { get; }
    protected ClientCore Core { get; }

    public void Log(LogEvent kind, Severity level, string text)
    {
        if (Fabric.Trace.Verbose)
            Fabric.Trace.Line(Micros, TraceName, text);
    }

    protected override void Begin(Instant now) => Core.BeginTurn(now);

    protected override long Poll(Instant now) => Core.Poll(now);
}

/// <summary>Runs the turns of a ZooKeeper client.</summary>
internal sealed class ZooKeeperTurns(SimFabric fabric, SimClock clock) : ClientTurns(fabric, clock)
{
    /// <summary>The client, which must be set before the first turn.</summary>
    public ZooKeeperClient Client { get; set; } = null!;

    protected override void Begin(Instant now) => Client.Poll(now);

    protected override long Poll(Instant now)
    {
        Client.Poll(now);
        return Client.NextWake;
    }
}
