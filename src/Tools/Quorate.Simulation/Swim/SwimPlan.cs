using Quorate.Protocols.Gossip;

namespace Quorate.Simulation.Swim;

/// <summary>The fault profile of a SWIM simulation.</summary>
internal enum SwimFaultProfile
{
    /// <summary>Peers join, leave and crash, without other faults. No live peer may be declared dead.</summary>
    Calm,

    /// <summary>Some peers receive all messages late for seconds at a time. They must not declare the others dead.</summary>
    Starved,

    /// <summary>All faults occur until the healing phase.</summary>
    Storm,
}

/// <summary>The parameters that a seed selects for a SWIM simulation.</summary>
internal sealed class SwimPlan
{
    public SwimPlan(ref Prng prng)
    {
        FaultProfile = prng.Below(8) switch
        {
            < 3 => SwimFaultProfile.Calm,
            3 => SwimFaultProfile.Starved,
            _ => SwimFaultProfile.Storm,
        };
        Peers = (int)(
            prng.Below(64) switch
            {
                < 20 => prng.Between(2, 5),
                < 60 => prng.Between(5, 16),
                < 63 => prng.Between(16, 50),
                _ => prng.Between(50, 201),
            }
        );
        if (FaultProfile == SwimFaultProfile.Starved)
            Peers = (int)prng.Between(12, 25);
        Loss = FaultProfile == SwimFaultProfile.Storm && prng.Chance(0.6) ? prng.Below(30) / 100.0 : 0;
        DelayMicros = prng.Between(200, 10_000);
    }

    public SwimFaultProfile FaultProfile { get; init; }
    public int Peers { get; init; }

    /// <summary>The probability of message loss during the fault phase.</summary>
    public double Loss { get; init; }

    /// <summary>The maximum message delay.</summary>
    public long DelayMicros { get; init; }

    public SwimOptions Options { get; init; } = new();
}
