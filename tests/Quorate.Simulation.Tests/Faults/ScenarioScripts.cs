using Quorate.Simulation.Scenarios;

namespace Quorate.Simulation.Tests.Faults;

/// <summary>Builds and runs scenarios for tests that repeat them over many points in time, bits or seeds.</summary>
internal static class ScenarioScripts
{
    private const string Nodes = """
        X create /a first
        X create /b second
        X create /c third
        run 1s
        """;

    public static string SingleMember(int seed = 1) => $"cluster 1 seed={seed}\nclient X n1\n{Nodes}\n";

    public static string ThreeMembers(int seed = 1, string settings = "") =>
        $"cluster 3 leader=n1 seed={seed} {settings}\nclient X n1 n2 n3\n{Nodes}\n";

    /// <summary>Runs the concatenated parts, asserts that the scenario passes, and returns its transcript.</summary>
    public static string AssertPasses(params string[] parts)
    {
        var (text, broken) = Scenario.Run(string.Concat(parts.Select(p => p.EndsWith('\n') ? p : p + "\n")));
        Assert.True(broken is null, text);
        return text;
    }
}
