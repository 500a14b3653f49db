using System.Runtime.CompilerServices;
using Quorate.Simulation.Planted;

namespace Quorate.Simulation.Tests.Planted;

/// <summary>
/// Checks the catalog of planted bugs and the page that is generated from it. QUORATE_REWRITE=1 updates the page's table.
/// </summary>
public class PlantedBugCatalogTests
{
    private const string Begin = "<!-- the table is made from src/Quorate.Simulation/Planted/catalogue.txt -->\n",
        End = "\n<!-- end of the table -->";

    [Fact]
    public void Every_row_has_a_rule_an_origin_an_invariant_and_a_detection_method()
    {
        Assert.All(PlantedBugCatalog.All, b =>
            Assert.True(b.Rule.Length > 0 && b.Origin.Length > 0 && b.Promise.Length > 0 && b.Methods.Count > 0, b.Name)
        );
        Assert.Equal(PlantedBugCatalog.All.Count, PlantedBugCatalog.All.Select(b => b.Name).Distinct().Count());
    }

    /// <summary>Counts only the bugs that a simulation detects, not those that need a unit test.</summary>
    [Fact]
    public void The_simulator_catches_at_least_sixty() =>
        Assert.True(PlantedBugCatalog.All.Count(b => b.Simulated) >= 60, $"{PlantedBugCatalog.All.Count(b => b.Simulated)}");

    [Fact]
    public void Every_referenced_scenario_exists() =>
        Assert.All(PlantedBugCatalog.All.SelectMany(b => b.Methods).Where(h => h.Tool == DetectionTool.Play), h =>
            Assert.True(File.Exists(Path.Combine(Tests(), "Scenarios", h.Name + ".txt")), h.Name)
        );

    [Fact]
    public void The_page_matches_the_catalog()
    {
        string file = Path.Combine(Tests(), "..", "..", "docs", "evidence", "mutants.md"),
            written = File.ReadAllText(file);
        int from = written.IndexOf(Begin, StringComparison.Ordinal) + Begin.Length,
            to = written.IndexOf(End, StringComparison.Ordinal);
        Assert.True(from >= Begin.Length && to >= from, "the page has no markers for the table");
        string wanted = written[..from] + PlantedBugCatalog.Table() + written[to..];
        if (Environment.GetEnvironmentVariable("QUORATE_REWRITE") == "1")
            File.WriteAllText(file, wanted);
        else
            Assert.Equal(wanted, written);
    }

    [Theory]
    [InlineData("# Room\nA | b | c | d")]
    [InlineData("# Room\nA | b | c | d | core x")]
    public void An_incomplete_row_is_rejected(string text) => Assert.Throws<FormatException>(() => PlantedBugCatalog.Parse(text));

#if MUTANTS
    [Fact]
    [Trait("Category", "Mutants")]
    public void The_catalog_lists_exactly_the_planted_bugs() =>
        Assert.Equal(
            Enum.GetNames<Mutant>().Where(n => n != nameof(Mutant.None)).Order(StringComparer.Ordinal),
            PlantedBugCatalog.All.Select(b => b.Name).Order(StringComparer.Ordinal)
        );
#endif

    private static string Tests([CallerFilePath] string here = "") => Path.GetDirectoryName(Path.GetDirectoryName(here))!;
}
