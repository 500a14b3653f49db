namespace Quorate.Storage;

/// <summary>
/// Derives the directory ids of a member's memory and mapped stores (partitions.md §4.6). They depend only on its main directory id and
/// run, so peers can compute them from its handshake.
/// </summary>
internal static class DirectoryIds
{
    /// <summary>The amount added to a run when unsynced data may have been lost. The low 32 bits count the starts.</summary>
    public const ulong OneLoss = 1UL << 32;

    /// <summary>Determines whether a run of the same directory is neither the present one nor one of its predecessors.</summary>
    public static bool IsForgotten(ulong run, ulong present) => run > present || (run < present && run % OneLoss >= present % OneLoss);

    /// <summary>Gets the id of the memory store, which changes with every run.</summary>
    public static ulong InMemory(ulong directory, ulong run)
    {
        Mutants.Swap(Mutant.MemoryKeepsItsDirectory, ref run, 0UL);
        return Of(directory, run + 1);
    }

    /// <summary>Gets the id of the mapped store, which stays the same until the machine reboots.</summary>
    public static ulong Mapped(ulong directory, ulong run)
    {
        ulong losses = run / OneLoss;
        Mutants.Swap(Mutant.MappedOutlivesItsMachine, ref losses, 0UL);
        return Of(~directory, losses + 1);
    }

    private static ulong Of(ulong directory, ulong number)
    {
        ulong x = directory ^ number * 0x9E37_79B9_7F4A_7C15;
        x = (x ^ x >> 30) * 0xBF58_476D_1CE4_E5B9;
        x = (x ^ x >> 27) * 0x94D0_49BB_1331_11EB;
        return Math.Max(1, x ^ x >> 31);
    }
}
