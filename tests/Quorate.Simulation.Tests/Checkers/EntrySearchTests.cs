using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Tests.Checkers;

/// <summary>The search decides histories of a map entry with many concurrent operations that change nothing.</summary>
public class EntrySearchTests
{
    private const int Concurrent = 40;

    /// <summary>The write of 1 starts first, but the last read decides which write took effect last.</summary>
    [Theory, InlineData(1, true), InlineData(2, true), InlineData(3, false)]
    public void Concurrent_reads_do_not_multiply_the_search(long lastRead, bool isLinearizable)
    {
        List<Operation> history = [Write(1, 1, 500), Write(2, 2, 501), Read(lastRead, 600, 601)];
        for (int i = 0; i < Concurrent; i++)
            history.Add(Read(2, 10 + i, 400 + i));
        AssertResult(isLinearizable, history);
    }

    [Theory, InlineData(1, true), InlineData(0, false)]
    public void Unanswered_removals_whose_condition_fails_do_not_multiply_the_search(long lastRead, bool isLinearizable)
    {
        List<Operation> history = [Write(1, 1, 2), Read(lastRead, 600, 601)];
        for (int i = 0; i < Concurrent; i++)
            history.Add(Write(0, 10 + i, long.MaxValue, expected: 7));
        AssertResult(isLinearizable, history);
    }

    /// <summary>The writes are applied in the reverse order of their calls, so only a last read of 1 fits.</summary>
    [Theory, InlineData(1, true), InlineData(2, false)]
    public void A_known_order_decides_many_concurrent_writes(long lastRead, bool fits)
    {
        List<Operation> history = [Read(lastRead, 600, 601)];
        List<long> order = [0];
        for (int i = 1; i <= Concurrent; i++)
        {
            history.Add(Write(i, i, 400 + i));
            order.Insert(1, i);
        }
        var result = Linearizability.Check(new OrderedEntryModel(order), history, out _, budget: 100_000);
        Assert.Equal(fits ? LinearizabilityResult.Linearizable : LinearizabilityResult.Broken, result);
    }

    private static void AssertResult(bool isLinearizable, List<Operation> history) =>
        Assert.Equal(
            isLinearizable ? LinearizabilityResult.Linearizable : LinearizabilityResult.Broken,
            Linearizability.Check(new EntryModel(), history, out _, budget: 100_000)
        );

    private static Operation Read(long value, long called, long returned) =>
        new()
        {
            Client = 1,
            Key = 0,
            Kind = EntryModel.Read,
            Output = value,
            Called = called,
            Returned = returned,
        };

    private static Operation Write(long value, long called, long returned, long expected = EntryModel.Whatever) =>
        new()
        {
            Client = 1,
            Key = 0,
            Kind = EntryModel.Write,
            Input = value,
            Input2 = expected,
            Output = 1,
            Called = called,
            Returned = returned,
        };
}
