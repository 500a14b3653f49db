namespace Quorate.Simulation.Time;

/// <summary>
/// One machine's clocks, derived from true simulated time: a monotonic clock with its own origin and drift that includes suspension, and a
/// wall clock that can have any offset and can jump (DESIGN §3, Time).
/// </summary>
internal sealed class SimClock(long offsetMicros, int driftPerMillion, long wallMillis)
{
    private const long Million = 1_000_000;
    private long _offset = offsetMicros,
        _askedFor,
        _shown;

    /// <summary>The wall clock minus true time.</summary>
    public long WallOffsetMillis { get; set; } = wallMillis;

    public int DriftPerMillion { get; } = driftPerMillion;

    /// <summary>Sets a new origin for the monotonic clock, which is comparable only within one process.</summary>
    public void Restart(long offsetMicros) => _offset = offsetMicros;

    public Instant At(long worldMicros) => new(Local(worldMicros), WallOffsetMillis + worldMicros / Instant.MicrosPerMilli);

    /// <summary>Returns the first true time at which this clock shows at least <paramref name="localMicros"/>.</summary>
    public long WorldOf(long localMicros)
    {
        if (localMicros == Instant.Never)
            return Instant.Never;
        long elapsed = localMicros - _offset;
        if (elapsed <= 0)
            return 0;
        long rate = Million + DriftPerMillion; // the division is split to avoid overflow; the result is the same
        long world = elapsed / rate * Million + elapsed % rate * Million / rate;
        while (Local(world) < localMicros)
            world++;
        return world;
    }

    // Caches the last result, because the same moment is converted several times.
    private long Local(long worldMicros)
    {
        if (worldMicros != _askedFor)
            (_askedFor, _shown) = (worldMicros, Drifted(worldMicros));
        return _offset + _shown;
    }

    private long Drifted(long worldMicros) =>
        worldMicros + worldMicros / Million * DriftPerMillion + worldMicros % Million * DriftPerMillion / Million;
}
