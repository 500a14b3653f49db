using System.Diagnostics;

namespace Quorate.Client.Tests.Transactions;

/// <summary>Tests how a client lets the root forget its transactions across partitions.</summary>
public class SettleTests
{
    [Fact]
    public async Task Transactions_are_settled_together_and_at_the_latest_on_disposal()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(1, static o => (o.Storage, o.Groups) = ("memory", "shop=1"));
        using var calls = new TracedCalls();
        var clock = Stopwatch.StartNew();

        await using (var client = cluster.Connect())
            for (int i = 0; i < 100; i++)
                await client.TransactAsync(
                    (transaction, _) =>
                    {
                        transaction.Add(client.GetCounter("sum"), 1);
                        transaction.Add(client.GetGroup("shop").GetCounter("sum"), 1);
                        return Task.CompletedTask;
                    }
                );

        // There is one command for each 100 ms, and disposal may add two.
        Assert.InRange(calls.Succeeded.Count(static name => name == "transaction.settle"), 1, 3 + (clock.ElapsedMilliseconds / 90));
        Assert.Equal("transaction.settle", calls.Succeeded.Last());
    }
}
