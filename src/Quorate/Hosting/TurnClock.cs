using Quorate.Wire.Platform;

namespace Quorate.Hosting;

/// <summary>The time as the member sees it: one instant per event loop turn.</summary>
internal sealed class TurnClock
{
    public Instant Now { get; set; } = BootClock.Now();
}
