using Quorate.Transport.Sockets;

namespace Quorate.Hosting;

/// <summary>The door of time as the strand turns it: one instant a turn.</summary>
internal sealed class TurnClock
{
    public Instant Now { get; set; } = BootClock.Now();
}
