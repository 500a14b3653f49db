using Quorate.Simulation.Faults;
using Quorate.Simulation.Network;

namespace Quorate.Simulation.Joining;

/// <summary>Injects the network faults and wrong DNS answers of a <see cref="Fleet"/>, and counts all of its faults.</summary>
internal sealed class FleetFaults(Fleet fleet)
{
    private readonly Func<SimInstance, string[]> _correctDiscovery = fleet.Discovery;
    private readonly Delay _usualDelay = fleet.Fabric.Usual;

    public FaultTally Tally { get; } = new();

    public FaultPhase Phase { get; set; }

    /// <summary>Gets the time at which the network or DNS last changed.</summary>
    public long ChangedAt { get; private set; }

    public void Count(FaultKind kind)
    {
        Tally.Struck(kind, 1 << (int)Phase);
        if (kind is FaultKind.Partition or FaultKind.OneWay or FaultKind.ConnectionCut or FaultKind.LyingHint)
            ChangedAt = fleet.Schedule.NowMicros;
    }

    /// <summary>Determines whether an instance resolves another one, and both can dial each other.</summary>
    public bool Sees(SimInstance self, SimInstance other) =>
        fleet.Fabric.IsOpen(self.Network.Number, other.Network.Number)
        && fleet.Fabric.IsOpen(other.Network.Number, self.Network.Number)
        && fleet.Discovery(self).Contains(other.PeerAddress);

    /// <summary>Makes all packets take longer than a lone member needs to start, or restores their usual delay.</summary>
    public void Slow(bool isSlow) => fleet.Fabric.Usual = isSlow ? new(30_000, 1_000) : _usualDelay;

    /// <summary>Drops the packets between two sides, or lets only one side dial the other.</summary>
    public void Drop(SimInstance[] first, SimInstance[] second)
    {
        bool isOneWay = fleet.Below(3) == 0;
        Count(isOneWay ? FaultKind.OneWay : FaultKind.Partition);
        if (!isOneWay)
            fleet.Separate(first, second);
        else if (fleet.Below(2) == 0)
            fleet.Filter(first, second, resets: false);
        else
            fleet.Filter(second, first, resets: false);
    }

    /// <summary>Separates two sides in any way, also so that the other side seems not to exist.</summary>
    public void Hide(SimInstance[] first, SimInstance[] second)
    {
        if (fleet.Below(2) == 0)
            SplitDiscovery(first);
        if (fleet.Below(2) == 0)
        {
            Drop(first, second);
            return;
        }
        Count(FaultKind.ConnectionCut);
        fleet.Filter(first, second, resets: true);
        fleet.Filter(second, first, resets: true);
    }

    /// <summary>Makes DNS list these instances only to each other, and only the others to the rest.</summary>
    public void SplitDiscovery(SimInstance[] side)
    {
        Count(FaultKind.LyingHint);
        fleet.Discovery = self =>
            [.. fleet.Running.Where(other => side.Contains(other) == side.Contains(self)).Select(static i => i.PeerAddress)];
    }

    /// <summary>Makes DNS also list the instances that have stopped.</summary>
    public void KeepStaleAddresses()
    {
        Count(FaultKind.LyingHint);
        fleet.Discovery = _ => [.. fleet.All.Select(static instance => instance.PeerAddress)];
    }

    public void Crash(SimInstance instance)
    {
        bool losesPower = fleet.Below(2) == 0;
        Count(losesPower ? FaultKind.PowerCut : FaultKind.Kill);
        if (losesPower)
            instance.LosePower();
        else
            instance.Kill();
    }

    public void Heal()
    {
        fleet.Fabric.Heal();
        fleet.Discovery = _correctDiscovery;
        ChangedAt = fleet.Schedule.NowMicros;
    }
}
