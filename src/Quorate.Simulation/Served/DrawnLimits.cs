using Quorate.Primitives.Space;

namespace Quorate.Simulation.Served;

/// <summary>Draws small limits for the space of typed primitives, so that ordinary seeds reach what takes hours in production.</summary>
internal static class DrawnLimits
{
    /// <summary>Gets the limits of a simulation. Two of three seeds keep the product's values.</summary>
    public static SpaceLimits Of(WorldKind world, ulong seed)
    {
        var prng = new Prng(seed ^ 0x11_3175); // its own generator, so that no other choice of the seed depends on these
        if (world != WorldKind.Groups || !prng.Chance(1.0 / 3)) return SpaceLimits.Default;
        return new SpaceLimits
        {
            RowBudget = (int)prng.Between(400, 2_000),
            OutcomeMillis = prng.Between(200, 5_000),
            AbortsPerSession = (int)prng.Between(1, 4),
            FinishBytes = prng.Chance(0.5) ? (int)prng.Between(1, 200) : SpaceLimits.Default.FinishBytes,
        };
    }
}
