using Quorate.Primitives.Tree;
using Quorate.Runtime.Sessions;

namespace Quorate.Migration.Import;

/// <summary>Converts ZooKeeper's sessions, of which its files hold only the ids and timeouts (import.md §2).</summary>
internal static class ImportedSessions
{
    private const long CounterLimit = 1L << 56;
    private const long WantedCounters = 1L << 42;

    public static SessionTable TableOf(IReadOnlyDictionary<long, int> timeouts) =>
        SessionTable.Import(timeouts.Select(static s => (s.Key, PasswordOf(s.Key), Math.Max(s.Value, 1))), CounterFor(timeouts.Keys));

    /// <summary>Determines whether an id has another meaning, such as the owner of a container.</summary>
    public static bool IsReserved(long id) => id is 0 or SessionTable.HoldBackId || NodeOwner.SessionOf(NodeOwner.OfSession(id)) != id;

    /// <summary>Computes ZooKeeper's password: the first 16 bytes of a java.util.Random that is seeded from the id.</summary>
    public static UInt128 PasswordOf(long id)
    {
        const ulong Salt = 0xB3415C00;
        const ulong Multiplier = 0x5_DEEC_E66D;
        const ulong Increment = 11;
        ulong state = (ulong)id ^ Salt ^ Multiplier;
        UInt128 password = 0;
        for (int shift = 0; shift < 128; shift += 32)
        {
            state = unchecked(state * Multiplier + Increment);
            password |= (UInt128)(uint)(state >> 16) << shift;
        }
        return password;
    }

    /// <summary>
    /// Returns the start of the first long range of counters that no id uses. Continuing after the highest one could overflow into the
    /// member's byte, because ZooKeeper's counters begin with a timestamp.
    /// </summary>
    internal static long CounterFor(IEnumerable<long> ids)
    {
        long[] used = [0, .. ids.Select(static id => id & (CounterLimit - 1)).Order(), CounterLimit];
        return used.Zip(used.Skip(1)).MaxBy(static gap => Math.Min(gap.Second - gap.First, WantedCounters)).First;
    }
}
