using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>
/// The thread that notices deadlines when nothing else can: it fires the losses that are due, and wakes loops that have overslept. It runs
/// none of the application's code.
/// </summary>
internal static class Watchdog
{
    public static Alarm Alarm { get; } = new("quorate-client-watchdog", Check);

    public static void Start()
    {
        Check(BootClock.Micros()); // loads and initializes what a check needs
        Alarm.Start();
    }

    private static long Check(long now)
    {
        RuntimeWorkarounds.OnWakeup(now);
        Alarm.CheckBy(LossSignal.FireDue(now));
        Alarm.CheckBy(SocketSelector.WakeOverdue(now));
        Alarm.CheckBy(ClientThreads.Supervise(now));
        RuntimeWorkarounds.Poll(now);
        OverdueWork.Report(now);
        return ClientLoop.IsAnyRunning ? now + Alarm.TickMicros : Instant.Never;
    }
}
