namespace Quorate.Lessons.Runs;

/// <summary>
/// Selects a planted bug and reads the reached rules. Only the planted build has either (docs/internals/design/lessons.md §4).
/// </summary>
internal static class PlantedBugs
{
    /// <summary>Selects a bug for the current thread, or none for null, and forgets the rules that earlier runs have reached.</summary>
    public static void Select(string? bug)
    {
#if MUTANTS
        Mutants.Planted = bug is null ? Mutant.None : Enum.Parse<Mutant>(bug);
        Rules.Take();
#else
        if (bug is not null)
            throw new ScriptException("noPlantedBuild");
#endif
    }

    /// <summary>Returns the set of rules that the cores have reached on this thread since the last call.</summary>
    public static ulong[] TakeReachedRules()
    {
#if MUTANTS
        return Rules.Take();
#else
        return [];
#endif
    }

    public static IEnumerable<Rule> RulesIn(ulong[] set)
    {
        for (int word = 0; word < set.Length; word++)
        for (ulong bits = set[word]; bits != 0; bits &= bits - 1)
            yield return (Rule)(word * 64 + System.Numerics.BitOperations.TrailingZeroCount(bits));
    }
}
