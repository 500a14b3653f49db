using Quorate.Simulation.Scenarios;

namespace Quorate.Simulation.Tests.Faults;

/// <summary>Plays that are made by the code: what is shown over many instants, bits or seeds.</summary>
internal static class Plays
{
    private const string Nodes = """
        X create /a first
        X create /b second
        X create /c third
        run 1s
        """;

    public static string Lone(int seed = 1) => $"cluster 1 seed={seed}\nclient X n1\n{Nodes}\n";

    public static string Three(int seed = 1, string settings = "") =>
        $"cluster 3 leader=n1 seed={seed} {settings}\nclient X n1 n2 n3\n{Nodes}\n";

    /// <summary>Plays to its end; what came of it.</summary>
    public static string Holds(params string[] parts)
    {
        var (text, broken) = Scenario.Run(string.Concat(parts.Select(p => p.EndsWith('\n') ? p : p + "\n")));
        Assert.True(broken is null, text);
        return text;
    }
}
