using Quorate;

namespace FiveBugs.Tests;

/// <summary>A worker charges a card for each order in a work queue.</summary>
internal sealed class Payments(PaymentProvider provider)
{
    // Wrong: an item is delivered at least once, and each delivery gets a new key.
    public Task ChargeAsync(WorkItem<decimal> order, CancellationToken cancellationToken) =>
        provider.ChargeAsync(Guid.NewGuid().ToString(), order.Value, cancellationToken);

    // Correct: the item's id is the same in every delivery.
    public Task ChargeOnceAsync(WorkItem<decimal> order, CancellationToken cancellationToken) =>
        provider.ChargeAsync($"order-{order.Id}", order.Value, cancellationToken);
}

/// <summary>The test double of a payment provider, which charges once for each idempotency key.</summary>
internal sealed class PaymentProvider
{
    private readonly System.Collections.Concurrent.ConcurrentDictionary<string, decimal> _charges = [];

    public decimal Total => _charges.Values.Sum();

    public Task ChargeAsync(string idempotencyKey, decimal amount, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _charges.TryAdd(idempotencyKey, amount);
        return Task.CompletedTask;
    }
}

public sealed class PaymentTests() : BugTests(QuorateFaults.RepeatedDelivery)
{
    protected override async Task TestAsync(QuorateInMemoryCluster cluster, bool isCorrected)
    {
        var orders = cluster.ConnectWithoutFaults().GetWorkQueue<decimal>("orders");
        await orders.AddAsync(49.90m);
        var provider = new PaymentProvider();
        var payments = new Payments(provider);
        await using var quorate = cluster.Connect();
        using var stopping = new CancellationTokenSource();

        var worker = quorate
            .GetWorkQueue<decimal>("orders")
            .RunAsync(1, isCorrected ? payments.ChargeOnceAsync : payments.ChargeAsync, stopping.Token);
        while (await orders.CountAsync() > 0)
            await Task.Delay(5);
        await stopping.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => worker);
        Assert.Equal(49.90m, provider.Total);
    }
}
