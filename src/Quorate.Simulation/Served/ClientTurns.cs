using Quorate.Simulation.Network;
using Quorate.Simulation.Time;
using Quorate.Simulation.ZooKeeperClients;

namespace Quorate.Simulation.Served;

/// <summary>Runs the turns of a client machine: it delivers input, polls the client, sends output and schedules the next wakeup.</summary>
internal abstract class ClientTurns
{
    private readonly Schedule _schedule;
    private long _turnAt = Instant.Never;

    protected ClientTurns(SimFabric fabric, SimClock clock)
    {
        _schedule = fabric.Schedule;
        Clock = clock;
        Network = fabric.AddMachine(() => WakeAt(_schedule.NowMicros + 3));
    }

    public SimNetwork Network { get; }

    public SimClock Clock { get; }

    public Instant Now => Clock.At(_schedule.NowMicros);

    /// <summary>SIGSTOP until this world time: what comes waits, clocks go on.</summary>
    public long PausedUntil { get; set; }

    /// <summary>Before what came is told.</summary>
    protected abstract void Begin(Instant now);

    /// <summary>Behind it. Returns the monotone microseconds of its next turn at the latest.</summary>
    protected abstract long Poll(Instant now);

    public void WakeAt(long micros)
    {
        if (micros >= _turnAt) return;
        _turnAt = micros;
        _schedule.At(micros, () =>
        {
            if (_turnAt != micros) return;
            _turnAt = Instant.Never;
            if (_schedule.NowMicros < PausedUntil) WakeAt(PausedUntil);
            else Turn();
        });
    }

    private void Turn()
    {
        Begin(Now);
        Network.Dispatch();
        long next = Poll(Now);
        Network.Collect();
        long wake = Clock.WorldOf(next);
        if (wake != Instant.Never) WakeAt(Math.Max(_schedule.NowMicros + 10, wake));
    }
}

/// <summary>Runs the turns of a ZooKeeper client.</summary>
internal sealed class ZooKeeperTurns(SimFabric fabric, SimClock clock) : ClientTurns(fabric, clock)
{
    /// <summary>Whose turns these are; set before the first one.</summary>
    public ZooKeeperClient Client { get; set; } = null!;

    protected override void Begin(Instant now) => Client.Poll(now);

    protected override long Poll(Instant now)
    {
        Client.Poll(now);
        return Client.NextWake;
    }
}
