using Quorate;

namespace FiveBugs.Tests;

/// <summary>Credits deposits to an account. The bank repeats its notification until it gets a response.</summary>
internal sealed class Deposits(QuorateClient quorate)
{
    private readonly QuorateCounter _balance = quorate.GetCounter("balance");
    private readonly QuorateSet<string> _credited = quorate.GetSet<string>("credited");

    // Wrong: if the outcome of the first write is unknown, the retry adds the amount again.
    public async Task CreditAsync(string id, long amount)
    {
        if (await _credited.ContainsAsync(id))
            return;
        await _balance.AddAsync(amount);
        await _credited.AddAsync(id);
    }

    // Correct: the amount and the record of the deposit are written together.
    public Task CreditAtomicallyAsync(string id, long amount) =>
        quorate.TransactAsync(
            async (transaction, cancellationToken) =>
            {
                if (await transaction.ContainsAsync(_credited, id, cancellationToken))
                    return;
                transaction.Add(_balance, amount);
                transaction.Add(_credited, id);
            }
        );
}

public sealed class DepositTests() : BugTests(QuorateFaults.UnknownApplied)
{
    protected override async Task TestAsync(QuorateInMemoryCluster cluster, bool isCorrected)
    {
        await using var quorate = cluster.Connect();
        var deposits = new Deposits(quorate);

        await cluster.RetryAsync(() => isCorrected ? deposits.CreditAtomicallyAsync("d1", 100) : deposits.CreditAsync("d1", 100));

        Assert.Equal(100, await cluster.ConnectWithoutFaults().GetCounter("balance").GetAsync());
    }
}
