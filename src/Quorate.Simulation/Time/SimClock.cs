namespace Quorate.Simulation.Time;

/// <summary>
/// One machine's clocks, derived from true simulated time: a monotonic clock with its own origin and drift that includes suspension, and a
/// wall clock that can have any offset and can jump (DESIGN §3, Time).
/// </summary>
internal sealed class SimClock(long offsetMicros, int driftPerMillion, long wallMillis)
{
    private const long Million = 1_000_000;
    private long _offset = offsetMicros, _askedFor, _shown;

    /// <summary>Wall clock minus true time; a jump sets it.</summary>
    public long WallOffsetMillis { get; set; } = wallMillis;

    public int DriftPerMillion { get; } = driftPerMillion;

    /// <summary>A new run's monotone clock may begin anywhere: only within a run it never decreases.</summary>
    public void Restart(long offsetMicros) => _offset = offsetMicros;

    public Instant At(long worldMicros) => new(Local(worldMicros), WallOffsetMillis + worldMicros / Instant.MicrosPerMilli);

    /// <summary>The first world time at which this clock shows at least <paramref name="localMicros"/>; Never for never.</summary>
    public long WorldOf(long localMicros)
    {
        if (localMicros == Instant.Never) return Instant.Never;
        long elapsed = localMicros - _offset;
        if (elapsed <= 0) return 0;
        long rate = Million + DriftPerMillion; // divided in two parts: no product overflows, and the result is the whole one's
        long world = elapsed / rate * Million + elapsed % rate * Million / rate;
        while (Local(world) < localMicros) world++;
        return world;
    }

    // Asked several times for each moment.
    private long Local(long worldMicros)
    {
        if (worldMicros != _askedFor) (_askedFor, _shown) = (worldMicros, Drifted(worldMicros));
        return _offset + _shown;
    }

    private long Drifted(long worldMicros) => worldMicros + worldMicros / Million * DriftPerMillion + worldMicros % Million * DriftPerMillion / Million;
}
