using Quorate.Simulation.Faults;
using Quorate.Storage;

namespace Quorate.Simulation.Checkers;

/// <summary>
/// Checks the result of a startup against the damage done to the disk, regardless of earlier interruptions. RefusesOnlyDamage: startup is
/// refused only if data may be permanently lost. DamageIsNamed: no damage is reported if the disk is intact or one of two copies survives.
/// DirectoryKept: the member keeps its directory id unless content of an unknown kind was lost.
/// </summary>
internal static class StartChecker
{
    public static void Refused(string who, Harm harm, string reason)
    {
        if (harm is not (Harm.Headers or Harm.Identity))
            throw new BreachException("RefusesOnlyDamage", $"{who} ({harm}) refuses to start: {reason}");
    }

    /// <summary>
    /// Checks a successful start. <paramref name="fresh"/> means that the member created a new directory id, and <paramref name="full"/>
    /// that its disk was full.
    /// </summary>
    public static void Started(string who, Harm harm, IReadOnlyList<StorageDamage> damage, bool fresh, bool full)
    {
        if (harm <= Harm.OneCopy && damage.Count > 0)
            throw new BreachException("DamageIsNamed", $"{who} ({harm}) finds damage: {damage[0]}");
        if (harm <= Harm.Entries && fresh)
            throw new BreachException("DirectoryKept", $"{who} ({harm}) draws a new directory id{(full ? " on a full disk" : "")}");
    }
}
