using System.Net.Sockets;

namespace Quorate.Transport.Sockets;

/// <summary>
/// Waits for sockets with a timeout that signals cannot extend. After each signal, the framework's Select begins its whole timeout again.
/// One thread per process therefore signals the wakeups of overdue waits.
/// </summary>
internal sealed class SocketSelector
{
    private const long ToleranceMillis = 20;

    private static readonly List<SocketSelector> s_waiting = [];
    private static Thread? s_alarm;
    private static long s_alarmAt = Instant.Never;

    private readonly SocketWakeup _wakeup;
    private long _overdueAt;

    public SocketSelector(SocketWakeup wakeup)
    {
        _wakeup = wakeup;
        lock (s_waiting)
            s_alarm ??= OutOfMemory.StartThread("quorate-alarm", EndOverdueWaits);
    }

    /// <summary>Leaves the ready sockets in the lists. The wakeup's socket is added to those that are read.</summary>
    /// <param name="timeoutMillis">The timeout, or -1 for none.</param>
    public void Select(List<Socket> reads, List<Socket> writes, List<Socket> errors, int timeoutMillis)
    {
        reads.Add(_wakeup.Socket);
        if (timeoutMillis > 0)
            SetAlarm(timeoutMillis);
        try
        {
            Socket.Select(reads, writes, errors, timeoutMillis < 0 ? -1 : Math.Min(timeoutMillis, int.MaxValue / 1000) * 1000);
        }
        finally
        {
            lock (s_waiting)
                s_waiting.Remove(this);
        }
    }

    private static void EndOverdueWaits()
    {
        lock (s_waiting)
        {
            while (true)
            {
                long now = Environment.TickCount64;
                s_alarmAt = Instant.Never;
                foreach (var selector in s_waiting)
                {
                    if (selector._overdueAt <= now)
                        selector._wakeup.Signal();
                    else
                        s_alarmAt = Math.Min(s_alarmAt, selector._overdueAt);
                }
                Monitor.Wait(s_waiting, (int)Math.Min(s_alarmAt - now, int.MaxValue));
            }
        }
    }

    private void SetAlarm(int timeoutMillis)
    {
        lock (s_waiting)
        {
            _overdueAt = Environment.TickCount64 + timeoutMillis + ToleranceMillis;
            s_waiting.Add(this);
            if (_overdueAt < s_alarmAt)
                Monitor.Pulse(s_waiting);
        }
    }
}
