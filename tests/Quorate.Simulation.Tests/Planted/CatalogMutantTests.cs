#if MUTANTS
using Quorate.Simulation.Planted;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Planted;

/// <summary>
/// Checks that the simulator catches each planted bug within the bound that the catalog states. The search starts at the recorded seed. If
/// only another seed catches the bug, that seed must pass without the bug. ./test --full searches from the first seed.
/// </summary>
[Trait("Category", "Mutants")]
public class CatalogMutantTests(ITestOutputHelper output)
{
    public static TheoryData<string> Planted => [.. PlantedBugCatalog.All.Where(b => b.Simulated).Select(b => b.Name)];

    [Theory, MemberData(nameof(Planted))]
    public void The_simulator_catches_a_planted_bug(string name)
    {
        var caught = MutantDetector.Run(PlantedBugCatalog.Find(name)!, seenFirst: !Amounts.Full, static () => false);
        Assert.True(caught.By is { Simulated: true }, $"{name} was not caught");
        Assert.True(caught.Honest is null, $"the same run also fails without the planted bug: {caught.Honest}");
        output.WriteLine($"{name}: {caught.By}: {caught.Broken} (seed {caught.Seed})");
    }
}
#endif
