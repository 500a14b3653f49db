namespace Quorate.Runtime.Sessions;

/// <summary>The time of a member's current turn. All partitions share it, so idle ones need no update.</summary>
internal sealed class TurnTime
{
    public Instant Now { get; private set; }

    /// <summary>Gets the clock for timing out others. A gap between two turns counts as at most 200 ms (DESIGN §3, Time).</summary>
    public long TimeoutClockMicros { get; private set; }

    public ClusterClock Clock { get; } = new();

    public void AdvanceTo(Instant now)
    {
        if (Now.Micros != 0)
            TimeoutClockMicros += Math.Min(now.Micros - Now.Micros, Limits.MaxCountedGapMicros);
        Now = now;
        Clock.AdvanceTo(now);
    }
}
