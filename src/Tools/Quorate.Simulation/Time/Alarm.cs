namespace Quorate.Simulation.Time;

/// <summary>
/// A timer that fires once, at the time last set. Postponing or clearing it leaves its event in the schedule, and that event reschedules
/// itself if necessary. Timers are reset far more often than they fire, so this keeps the queue proportional to the number of machines.
/// </summary>
internal sealed class Alarm(Schedule schedule, Action ring) : ScheduledEvent
{
    private long[] _scheduled = new long[4]; // the times of its scheduled events, with the earliest last
    private int _count;

    /// <summary>The time at which the timer fires, or <see cref="Instant.Never"/>.</summary>
    public long At { get; private set; } = Instant.Never;

    public void Set(long micros)
    {
        At = Math.Max(micros, schedule.NowMicros);
        Reschedule();
    }

    /// <summary>Sets the timer unless it already fires by then.</summary>
    public void SetEarlier(long micros)
    {
        if (micros < At)
            Set(micros);
    }

    public void Clear() => At = Instant.Never;

    public override void Due(long detail)
    {
        _count--;
        if (At > schedule.NowMicros)
        {
            Reschedule();
            return;
        }
        At = Instant.Never;
        ring();
    }

    private void Reschedule()
    {
        if (At == Instant.Never || (_count > 0 && _scheduled[_count - 1] <= At))
            return;
        if (_count == _scheduled.Length)
            Array.Resize(ref _scheduled, _count * 2);
        _scheduled[_count++] = At;
        schedule.At(At, this, 0);
    }
}
