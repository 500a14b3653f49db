namespace Quorate.Client;

/// <summary>
/// The thread that notices deadlines when nothing else can: it fires the losses that are due, and wakes loops that have overslept. It runs
/// none of the application's code, and waits only on a monitor, whose timeout a signal does not restart.
/// </summary>
internal static class Watchdog
{
    /// <summary>The longest wait while a client exists. It also limits the delay after a suspension, which a monitor does not count.</summary>
    private const long TickMicros = 100_000;

    private static readonly object s_gate = new();
    private static long s_checkAt;
    private static bool s_hasStarted;

    public static void Start()
    {
        if (s_hasStarted)
            return;
        Check(); // loads and initializes what a check needs
        new Thread(Run) { IsBackground = true, Name = "quorate-client-watchdog" }.UnsafeStart();
        s_hasStarted = true;
    }

    /// <summary>Requests a check at this time on the <see cref="ClientClock"/>, or earlier.</summary>
    public static void CheckBy(long micros)
    {
        lock (s_gate)
        {
            if (micros >= s_checkAt)
                return;
            s_checkAt = micros;
            Monitor.Pulse(s_gate);
        }
    }

    private static void Run()
    {
        while (true)
        {
            try
            {
                WaitUntilDue();
                Check();
            }
            catch (OutOfMemoryException)
            {
                CheckBy(ClientClock.Micros() + TickMicros); // the framework may allocate at its first use on this thread
            }
        }
    }

    private static void Check()
    {
        long now = ClientClock.Micros();
        DescriptorReserve.Check(now);
        CheckBy(LossSignal.FireDue(now));
        if (ClientLoop.WakeOverdue(now))
            CheckBy(now + TickMicros);
        CheckBy(ClientThreads.Supervise(now));
        ThreadPoolRepair.Poll(now);
        OverdueWork.Report(now);
    }

    private static void WaitUntilDue()
    {
        lock (s_gate)
        {
            for (long left; (left = s_checkAt - ClientClock.Micros()) > 0; )
                Monitor.Wait(s_gate, s_checkAt == Instant.Never ? Timeout.Infinite : (int)(Math.Min(left, TickMicros) / 1000) + 1);
            s_checkAt = Instant.Never;
        }
    }
}
