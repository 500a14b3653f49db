using System.Text.RegularExpressions;
using Quorate.Simulation.Planted;

namespace Quorate.Simulation.Tests.Planted;

/// <summary>Checks the catalog of planted bugs.</summary>
public partial class PlantedBugCatalogTests
{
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
            Assert.True(File.Exists(Checkout.PathOf($"tests/Quorate.Simulation.Tests/Scenarios/{h.Name}.txt")), h.Name)
        );

    /// <summary>The parser takes a misspelled simulation for the name of a test, which would leave its bug unchecked.</summary>
    [Fact]
    public void Every_referenced_test_exists()
    {
        var files = SourceFiles("tests", "*.txt").Select(static file => $"transcript {Path.GetFileNameWithoutExtension(file)}").ToHashSet();
        var classes = Matches("tests", TestClass());
        Assert.All(PlantedBugCatalog.All.SelectMany(b => b.Methods).Where(m => m.Tool == DetectionTool.Story), m =>
            Assert.True(
                files.Contains(m.Name) || Word().Matches(m.Name).Any(word => classes.Contains(word.Value)),
                $"\"{m.Name}\" in catalogue.txt names no simulation, test class or transcript."
            )
        );
    }

    [Theory]
    [InlineData("# Section\nA | b | c | d")]
    [InlineData("# Section\nA | b | c | d | core x")]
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

    private static IEnumerable<string> SourceFiles(string folder, string pattern) =>
        Directory
            .EnumerateFiles(Checkout.PathOf(folder), pattern, SearchOption.AllDirectories)
            .Where(static file => !Path.GetRelativePath(Checkout.Root, file).Split('/', '\\').Any(static part => part is "bin" or "obj"));

    private static HashSet<string> Matches(string folder, Regex pattern) =>
        [.. SourceFiles(folder, "*.cs").SelectMany(file => pattern.Matches(File.ReadAllText(file))).Select(static match => match.Value)];

    [GeneratedRegex(@"\b[A-Z][\w-]+")]
    private static partial Regex Word();

    [GeneratedRegex(@"(?<=class )[A-Z]\w+")]
    private static partial Regex TestClass();
}
