using Quorate.Wire.Platform;

namespace Quorate.Hosting;

/// <summary>Counts and times a recurring phase, such as an election, that the event loop observes once per turn.</summary>
internal sealed class PhaseTimer
{
    private long? _since;

    /// <summary>Gets the number and the total duration of the phases that have ended.</summary>
    public (long Count, long Micros) Total { get; private set; }

    public void Observe(bool isActive)
    {
        if (isActive)
            _since ??= BootClock.Micros();
        else if (_since is { } since)
        {
            Total = (Total.Count + 1, Total.Micros + BootClock.Micros() - since);
            _since = null;
        }
    }
}
