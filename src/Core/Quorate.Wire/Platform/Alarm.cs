namespace Quorate.Wire.Platform;

/// <summary>A thread that runs a check by a deadline. It waits only on a monitor, whose timeout a signal does not restart.</summary>
/// <param name="check">Gets the time on the <see cref="BootClock"/>, and returns that of the next check.</param>
internal sealed class Alarm(string name, Func<long, long> check)
{
    /// <summary>The longest wait while a check is due. It limits the delay after a suspension, which a monitor does not count.</summary>
    public const long TickMicros = 100_000;

    private readonly object _gate = new();
    private long _checkAt;
    private bool _hasStarted;

    /// <exception cref="OutOfMemoryException">The thread cannot start. The call can be repeated.</exception>
    public void Start()
    {
        lock (_gate)
        {
            if (!_hasStarted)
                new Thread(Run) { IsBackground = true, Name = name }.UnsafeStart();
            _hasStarted = true;
        }
    }

    /// <summary>Requests a check at this time, or earlier.</summary>
    public void CheckBy(long micros)
    {
        lock (_gate)
        {
            if (micros >= _checkAt)
                return;
            _checkAt = micros;
            Monitor.Pulse(_gate);
        }
    }

    private void Run()
    {
        while (true)
        {
            try
            {
                WaitUntilDue();
                CheckBy(check(BootClock.Micros()));
            }
            catch (OutOfMemoryException)
            {
                CheckBy(BootClock.Micros() + TickMicros); // the framework may allocate at its first use on this thread
            }
        }
    }

    private void WaitUntilDue()
    {
        lock (_gate)
        {
            for (long left; (left = _checkAt - BootClock.Micros()) > 0; )
                Monitor.Wait(_gate, _checkAt == Instant.Never ? Timeout.Infinite : (int)(Math.Min(left, TickMicros) / 1000) + 1);
            _checkAt = Instant.Never;
        }
    }
}
