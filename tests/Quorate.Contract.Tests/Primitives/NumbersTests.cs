namespace Quorate.Contract.Tests.Primitives;

/// <summary>docs/primitives/numbers.md.</summary>
public sealed class NumbersTests(SharedCluster shared) : SharedClusterTest(shared)
{
    [Theory, MemberData(nameof(Groups))]
    public async Task A_counter_counts_each_addition_once_and_returns_the_value_after_it(string group)
    {
        QuorateCounter[] counters = [Connect(group).GetCounter(Name), Connect(group).GetCounter(Name)];
        long[] values = await Task.WhenAll(Enumerable.Range(0, 200).Select(i => counters[i % 2].IncrementAsync(Stop)));
        Assert.Equal(Enumerable.Range(1, 200).Select(i => (long)i), values.Order());
    }
}
