using System.Diagnostics;
using Quorate;

/// <summary>Runs transactions over the partitions of the group "bank", and prints what it observed.</summary>
internal sealed class Transactions(string connection, CancellationToken stop)
{
    private const int Movers = 16;

    /// <summary>These names live in different partitions of a group of four.</summary>
    private static readonly string[] s_accounts = ["account0", "account1", "account8", "account9"];

    public Task RunAsync(string scenario, int count) =>
        scenario switch
        {
            "contend" => ContendAsync(count),
            "large" => WriteLargeAsync(count),
            "outbox" => CountOutboxAsync(count),
            _ => throw new ArgumentException($"there is no scenario \"{scenario}\"", nameof(scenario)),
        };

    /// <summary>Sixteen clients move money and one sums it up. None stops until each has the specified number of commits.</summary>
    private async Task ContendAsync(int commits)
    {
        int unfinished = Movers + 1;
        await Task.WhenAll(
            Enumerable
                .Range(0, Movers + 1)
                .Select(async number =>
                {
                    await using var client = QuorateClient.Create(connection);
                    var accounts = s_accounts.Select(client.GetGroup("bank").GetCounter).ToArray();
                    var random = new Random(number);
                    int done = 0,
                        mostRuns = 0;
                    long longest = 0;
                    while (Volatile.Read(ref unfinished) > 0)
                    {
                        int runs = 0,
                            from = random.Next(accounts.Length),
                            to = (from + random.Next(1, accounts.Length)) % accounts.Length;
                        var watch = Stopwatch.StartNew();
                        long sum = await client.TransactAsync(
                            (transaction, _) =>
                            {
                                runs++;
                                return number == Movers
                                    ? SumAsync(transaction, accounts)
                                    : MoveAsync(transaction, accounts[from], accounts[to]);
                            },
                            stop
                        );
                        if (sum != 0)
                            throw new InvalidOperationException($"the accounts sum up to {sum}");
                        (mostRuns, longest) = (Math.Max(mostRuns, runs), Math.Max(longest, watch.ElapsedMilliseconds));
                        if (++done == commits)
                            Interlocked.Decrement(ref unfinished);
                    }
                    Console.WriteLine($"client {number} {done} commits, at most {mostRuns} runs and {longest} ms");
                })
        );
    }

    private async Task<long> MoveAsync(QuorateTransaction transaction, QuorateCounter from, QuorateCounter to)
    {
        await transaction.GetAsync(from, stop);
        await transaction.GetAsync(to, stop);
        transaction.Add(from, -1);
        transaction.Add(to, 1);
        return 0;
    }

    private async Task<long> SumAsync(QuorateTransaction transaction, QuorateCounter[] accounts)
    {
        long sum = 0;
        foreach (var account in accounts)
            sum += await transaction.GetAsync(account, stop);
        return sum;
    }

    private async Task WriteLargeAsync(int entries)
    {
        await using var client = QuorateClient.Create(connection);
        var map = client.GetGroup("bank").GetMap<int, int>("large");
        await client.TransactAsync(
            (transaction, _) =>
            {
                transaction.Add(client.GetCounter("large"), 1);
                for (int i = 0; i < entries; i++)
                    transaction.Set(map, i, i);
                return Task.FromResult(true);
            },
            stop
        );
        Console.WriteLine($"entries {await map.CountAsync(stop)}");
    }

    /// <summary>Each order adds an item to a queue. A reader counts the orders and then the items.</summary>
    private async Task CountOutboxAsync(int orders)
    {
        await using var writer = QuorateClient.Create(connection);
        await using var reader = QuorateClient.Create(connection);
        var writing = Task.Run(async () =>
        {
            for (int i = 0; i < orders; i++)
                await writer.TransactAsync(
                    (transaction, _) =>
                    {
                        transaction.Add(writer.GetCounter("orders"), 1);
                        transaction.Add(writer.GetGroup("bank").GetWorkQueue<int>("mails"), i);
                        return Task.FromResult(true);
                    },
                    stop
                );
        });
        int halves = 0;
        while (!writing.IsCompleted)
        {
            long seen = await reader.GetCounter("orders").GetAsync(stop);
            if (await reader.GetGroup("bank").GetWorkQueue<int>("mails").CountAsync(stop) < seen)
                halves++;
        }
        await writing;
        Console.WriteLine($"halves {halves}");
    }
}
