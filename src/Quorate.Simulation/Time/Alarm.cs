namespace Quorate.Simulation.Time;

/// <summary>
/// A timer that fires once, at the time last set. Postponing or clearing it leaves its event in the schedule, and that event reschedules
/// itself if necessary. Timers are reset far more often than they fire, so this keeps the queue proportional to the number of machines.
/// </summary>
internal sealed class Alarm(Schedule schedule, Action ring) : ScheduledEvent
{
    private long[] _asked = new long[4]; // times of its events in the schedule, the earliest last
    private int _count;

    /// <summary>When it rings; <see cref="Instant.Never"/>: not at all.</summary>
    public long At { get; private set; } = Instant.Never;

    public void Set(long micros)
    {
        At = Math.Max(micros, schedule.NowMicros);
        Ask();
    }

    /// <summary>Sets it unless it rings by then anyway.</summary>
    public void SetEarlier(long micros)
    {
        if (micros < At) Set(micros);
    }

    public void Clear() => At = Instant.Never;

    public override void Due(long detail)
    {
        _count--;
        if (At > schedule.NowMicros)
        {
            Ask();
            return;
        }
        At = Instant.Never;
        ring();
    }

    private void Ask()
    {
        if (At == Instant.Never || (_count > 0 && _asked[_count - 1] <= At)) return;
        if (_count == _asked.Length) Array.Resize(ref _asked, _count * 2);
        _asked[_count++] = At;
        schedule.At(At, this, 0);
    }
}
