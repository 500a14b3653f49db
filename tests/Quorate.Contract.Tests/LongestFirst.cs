using Quorate.Contract.Tests.Memory;
using Quorate.Contract.Tests.Operations;
using Xunit.Abstractions;

[assembly: TestCollectionOrderer("Quorate.Contract.Tests.LongestFirst", "Quorate.Contract.Tests")]

namespace Quorate.Contract.Tests;

/// <summary>Starts the classes that take longest first, so that none of them runs alone at the end.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] s_longest =
    [
        SharedCluster.Name,
        nameof(GroupLossTests),
        nameof(KeyedGroupFailureTests),
        nameof(MemberRemovalTests),
        nameof(MembershipTests),
        nameof(OutageTests),
        nameof(SecurityTests),
        nameof(SmallHeapTests),
        nameof(WideGroupTests),
    ];

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderByDescending(static collection => s_longest.Any(collection.DisplayName.EndsWith));
}
