using System.ComponentModel;

namespace Quorate.Kernel;

/// <summary>
/// Represents the current time as readings of two clocks: a monotonic clock for deadlines, which keeps running while the machine is
/// suspended, and the wall clock, which is used only for timestamps (DESIGN §3).
/// </summary>
/// <param name="Micros">Microseconds since an arbitrary origin. The value never decreases while the process runs.</param>
/// <param name="WallMillis">Milliseconds since 1970-01-01 UTC. The value may jump, so no decision may depend on it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Instant(long Micros, long WallMillis)
{
    /// <summary>Represents a deadline that never expires.</summary>
    public const long Never = long.MaxValue;

    /// <summary>The number of microseconds in a millisecond.</summary>
    public const long MicrosPerMilli = 1_000;
}
