using System.Globalization;
using System.Text.RegularExpressions;
using Quorate.Simulation.Planted;

namespace Quorate.Protocols.Tests.Support;

/// <summary>Selects the seeds of randomized tests.</summary>
internal static partial class Seeds
{
    private const int MaxReportedFailures = 8;

    /// <summary>
    /// Runs consecutive seeds and reports those that fail. QUORATE_SEED sets the first seed, and QUORATE_SEEDS their number.
    /// </summary>
    public static void AssertAllPass(ulong usual, ulong full, Action<ulong> simulate)
    {
        ulong first = ulong.TryParse(Environment.GetEnvironmentVariable("QUORATE_SEED"), out ulong requested) ? requested : 0;
        List<string> failures = [];
        for (ulong seed = first; seed < first + Amounts.Seeds(usual, full) && failures.Count < MaxReportedFailures; seed++)
            if (Record.Exception(() => simulate(seed)) is { } failure)
                failures.Add($"seed {seed}: {failure}");
        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }

    /// <summary>Returns the seed that catalogue.txt records for a planted bug that a test of this project searches for.</summary>
    public static ulong RecordedFor(Mutant bug)
    {
        var seed = PlantedBugCatalog
            .Find(bug.ToString())!
            .Methods.Select(method => Seed().Match(method.Name))
            .Single(match => match.Success);
        return ulong.Parse(seed.Groups[1].Value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@", seed (\d+)$")]
    private static partial Regex Seed();
}
