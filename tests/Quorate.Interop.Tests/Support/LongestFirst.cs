using Xunit.Abstractions;

[assembly: TestCollectionOrderer("Quorate.Interop.Tests.Support.LongestFirst", "Quorate.Interop.Tests")]

namespace Quorate.Interop.Tests.Support;

/// <summary>Starts the longest test classes first, so that none of them runs alone at the end.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] s_longest =
    [
        nameof(Migration.ReplacementTests),
        nameof(Kills.BackupTests),
        nameof(Kills.SurvivorTests),
        nameof(Kills.PartitionRecoveryTests),
        nameof(Kills.KillsTests),
        nameof(Deploy.ChartTests),
        nameof(Typed.TypedTests),
        nameof(Typed.FenceTests),
        nameof(Memory.MemoryBudgetTests),
        Kazoo.ForeignClients.Name,
    ];

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderByDescending(static collection => s_longest.Any(collection.DisplayName.EndsWith));
}
