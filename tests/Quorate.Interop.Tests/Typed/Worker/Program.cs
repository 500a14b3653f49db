// The arguments are a connection string, followed by one of these tasks:
//   mixed NAME                   uses all primitives concurrently
//   fenced NAME                  takes a lock, and writes under its fence
//   sum NAME                     prints the final state after "mixed" or "fenced"
//   pay FIRST                    moves money, with payers numbered from FIRST
//   paid 0                       prints the final state after "pay"
//   fences 0                     uses fences across partitions
//   fence-by-name 0              writes under the token in QUORATE_FENCE
//   fill GROUP MEGABYTES         writes that much data
//   count GROUP MEGABYTES        prints how many of those entries are missing
//   transactions:SCENARIO COUNT  runs a scenario of Transactions.cs
//   peers NAME                   prints each change in the list of peers
//   messages NUMBER              publishes numbered messages, and prints those that it receives
//   LOCK*COUNT 0                 takes COUNT locks and keeps them, and prints each grant and each loss
//   LOCK MILLISECONDS            takes the lock repeatedly for that long, and prints the interval in which it was certainly held
// Times are microseconds of the machine's monotonic clock, so they are comparable between processes.
using System.Runtime.InteropServices;
using Quorate;

await using var quorate = QuorateClient.Create(args[0]);
using var stop = new CancellationTokenSource();
using var term = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context =>
{
    context.Cancel = true;
    stop.Cancel();
});
try
{
    if (args[1] == "peers")
    {
        await foreach (var peer in quorate.Members.WatchAsync(stop.Token))
            Console.WriteLine($"peer {(peer.IsMember ? peer.Id : peer.Name)} {peer.State}");
    }
    if (args[1] == "messages")
    {
        var messages = await quorate.Messages.SubscribeAsync<string>("news", stop.Token);
        _ = Task.Run(() => PublishAsync(args[2]));
        await foreach (var message in messages)
            Console.WriteLine($"received {message.Value}");
    }
    if (args[1] is "fences" or "fence-by-name")
    {
        var checks = new FenceChecks(quorate, stop.Token);
        await (args[1] == "fences" ? checks.RunAsync() : checks.WriteByNameAsync());
        return;
    }
    if (args[1] is "fill" or "count")
    {
        var bulk = new Bulk(quorate, args[2], int.Parse(args[3]));
        await (args[1] == "fill" ? bulk.FillAsync() : bulk.CountAsync());
        return;
    }
    if (args[1].Split(':') is ["transactions", var scenario])
    {
        await new Transactions(args[0], stop.Token).RunAsync(scenario, int.Parse(args[2]));
        return;
    }
    if (args[1] is "pay" or "paid")
    {
        var payers = new Payers(args[0], int.Parse(args[2]), stop.Token);
        await (args[1] == "pay" ? payers.RunAsync() : payers.SumAsync());
        return;
    }
    if (args[1] is "mixed" or "fenced" or "sum")
    {
        var mixed = new Mixed(quorate, args[2], stop.Token);
        await (
            args[1] == "sum" ? mixed.SumAsync()
            : args[1] == "fenced" ? mixed.RunFencedAsync()
            : mixed.RunAsync()
        );
        Console.WriteLine("ended");
        return;
    }
    if (args[1].Split('*') is [var name, var count])
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, int.Parse(count))
                .Select(async i =>
                {
                    var grant = await quorate.GetLock(name + i).AcquireAsync(stop.Token);
                    Console.WriteLine($"got {grant.Fence.Token} {i}");
                    grant.Lost.Register(() => Console.WriteLine($"lost {grant.Fence.Token} {i}"));
                })
        );
        Console.WriteLine("all");
        await Task.Delay(Timeout.Infinite, stop.Token);
    }
    var held = TimeSpan.FromMilliseconds(int.Parse(args[2]));
    while (true)
    {
        await using var grant = await quorate.GetLock(args[1]).AcquireAsync(stop.Token);
        long from = Clock.Micros(),
            until = from,
            last = from;
        Console.WriteLine($"got {grant.Fence.Token}");
        while (until - from < held.TotalMicroseconds && !stop.IsCancellationRequested)
        {
            until = Clock.Micros();
            if (!grant.IsHeld)
                break;
            last = until; // read before IsHeld, so the lock was held at that time
            await Task.Delay(1);
        }
        Console.WriteLine($"held {grant.Fence.Token} {from} {last} {(grant.IsHeld ? "given" : "lost")}");
    }
}
catch (OperationCanceledException)
{
    Console.WriteLine("ended");
}

async Task PublishAsync(string number)
{
    for (int i = 0; ; i++)
    {
        try
        {
            await quorate.Messages.PublishAsync("news", $"{number} {i}", stop.Token);
        }
        catch (QuorateOutcomeUnknownException unknown)
        {
            Console.WriteLine($"unknown {i}: {unknown.Message}"); // a retry could publish the message twice
        }
        await Task.Delay(20, stop.Token);
    }
}
