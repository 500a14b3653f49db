namespace Quorate.Simulation.Tests.Support;

/// <summary>Runs a simulation with consecutive seeds, and reports each seed that violates an invariant.</summary>
internal static class SeedRange
{
    /// <summary>Returns a few seeds that together reach what a test needs, or the whole range in `./test --full`.</summary>
    public static IEnumerable<ulong> Sample(ulong first, ulong last, ulong[] chosen) =>
        Amounts.Full ? Enumerable.Range(0, (int)(last - first + 1)).Select(i => first + (ulong)i) : chosen;

    /// <param name="first">The first seed.</param>
    /// <param name="usual">The usual number of seeds, as for <see cref="Amounts.Seeds"/>.</param>
    /// <param name="full">The number of seeds in `./test --full`.</param>
    /// <param name="simulate">Runs one seed.</param>
    public static void Run(ulong first, ulong usual, ulong full, Action<ulong> simulate)
    {
        List<string> failures = [];
        for (ulong seed = first; seed < first + Amounts.Seeds(usual, full); seed++)
        {
            try
            {
                simulate(seed);
            }
            catch (Exception e) when (e is BreachException or InvariantException)
            {
                failures.Add($"seed {seed}: {e.Message}");
            }
            catch (Xunit.Sdk.XunitException e) when (Amounts.Full)
            {
                failures.Add($"seed {seed}: {e}");
            }
        }
        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }
}
