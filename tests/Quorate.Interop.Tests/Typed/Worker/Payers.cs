using Quorate;

/// <summary>
/// Runs clients that move money between accounts in several partitions. Each transaction also writes a receipt. Killing the process
/// interrupts each transaction at a different step.
/// </summary>
internal sealed class Payers(string connection, int first, CancellationToken stop)
{
    private const int Clients = 10,
        Accounts = 16;

    /// <summary>The longest pause of a client between two transactions, in milliseconds.</summary>
    private static readonly int s_longestPause = int.Parse(Environment.GetEnvironmentVariable("PAYER_PAUSE_MS") ?? "0");

    public Task RunAsync() => Task.WhenAll(Enumerable.Range(first, Clients).Select(PayAsync));

    /// <summary>Prints the receipts and the sum of all accounts.</summary>
    public async Task SumAsync()
    {
        await using var client = QuorateClient.Create(connection);
        var group = client.GetGroup("pay");
        long sum = 0;
        for (int i = 0; i < Accounts; i++)
            sum += await group.GetCounter("account" + i).GetAsync(stop);
        await foreach (var receipt in group.GetMap<int, int>("receipts").ReadAllAsync(stop))
            Console.WriteLine($"receipt {receipt.Key} {receipt.Value}");
        Console.WriteLine($"sum {sum}");
    }

    private async Task PayAsync(int payer)
    {
        await using var client = QuorateClient.Create(connection);
        var group = client.GetGroup("pay");
        var receipts = group.GetMap<int, int>("receipts");
        var random = new Random(payer);
        for (int number = 1; ; number++)
        {
            int from = random.Next(Accounts),
                to = (from + 1 + random.Next(Accounts - 1)) % Accounts;
            await client.TransactAsync(
                (payment, _) =>
                {
                    payment.Add(group.GetCounter("account" + from), -1);
                    payment.Add(group.GetCounter("account" + to), 1);
                    payment.Set(receipts, payer, number);
                    return Task.FromResult(true);
                },
                stop
            );
            Console.WriteLine($"paid {payer} {number}");
            await Task.Delay(random.Next(s_longestPause), stop);
        }
    }
}
