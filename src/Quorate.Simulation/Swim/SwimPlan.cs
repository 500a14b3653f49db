using Quorate.Protocols.Gossip;

namespace Quorate.Simulation.Swim;

/// <summary>The fault profile of a SWIM simulation.</summary>
internal enum SwimFaultProfile
{
    /// <summary>Peers come, leave and crash; nothing else is wrong. No one that lives may be declared dead.</summary>
    Calm,

    /// <summary>Some hear everything late, for seconds at a time. They must not take the others for dead.</summary>
    Starved,

    /// <summary>Everything, until healing.</summary>
    Storm,
}

/// <summary>The parameters that a seed selects for a SWIM simulation.</summary>
internal sealed class SwimPlan
{
    public SwimPlan(ref Prng prng)
    {
        FaultProfile = prng.Below(8) switch { < 3 => SwimFaultProfile.Calm, 3 => SwimFaultProfile.Starved, _ => SwimFaultProfile.Storm };
        Peers = (int)(prng.Below(64) switch
        {
            < 20 => prng.Between(2, 5),
            < 60 => prng.Between(5, 16),
            < 63 => prng.Between(16, 50),
            _ => prng.Between(50, 201),
        });
        if (FaultProfile == SwimFaultProfile.Starved) Peers = (int)prng.Between(12, 25);
        Loss = FaultProfile == SwimFaultProfile.Storm && prng.Chance(0.6) ? prng.Below(30) / 100.0 : 0;
        DelayMicros = prng.Between(200, 10_000);
    }

    public SwimFaultProfile FaultProfile { get; init; }
    public int Peers { get; init; }

    /// <summary>Of single messages, while there are faults.</summary>
    public double Loss { get; init; }

    /// <summary>The longest way of a message; each takes its own time.</summary>
    public long DelayMicros { get; init; }

    public SwimOptions Options { get; init; } = new();
}
