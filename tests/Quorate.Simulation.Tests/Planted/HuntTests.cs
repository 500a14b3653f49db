#if MUTANTS
using Quorate.Simulation.Planted;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Planted;

/// <summary>
/// A world that finds nothing proves nothing: each planted bug must be caught by the simulator within the bound that the catalogue states,
/// and the true code must pass the very same world. CI tries first the seed that was seen to catch the bug, and does not repeat the true
/// code's run of it; where the worlds have moved since, it tries the others. With QUORATE_FULL=1 seeds are tried from the first one on.
/// </summary>
[Trait("Category", "Mutants")]
public class HuntTests(ITestOutputHelper output)
{
    /// <summary>Its hunt takes 20 seconds.</summary>
    private const string Slow = "PbftDecisionUnchecked";

    /// <summary>All but the slowest, which needs ./test --full.</summary>
    public static TheoryData<string> Planted =>
        [.. PlantedBugCatalog.All.Where(b => b.Simulated).Where(b => Amounts.Full || b.Name != Slow).Select(b => b.Name)];

    [Theory, MemberData(nameof(Planted))]
    public void Is_caught_and_the_true_code_is_not(string name)
    {
        var caught = MutantDetector.Run(PlantedBugCatalog.Find(name)!, seenFirst: !Amounts.Full, static () => false);
        Assert.True(caught.By is { Simulated: true }, $"{name} was not caught");
        Assert.True(caught.Honest is null, $"without any planted bug the same world breaks: {caught.Honest}");
        output.WriteLine($"{name}: {caught.By}: {caught.Broken} (seed {caught.Seed})");
    }
}
#endif
