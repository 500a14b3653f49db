// CONNECTION mixed NAME: uses all primitives at once; CONNECTION fenced NAME: a lock, and data under its fence; CONNECTION sum NAME: says
// what came of it.
// CONNECTION pay FIRST: moves money, as payers of these numbers; CONNECTION paid 0: says what came of it.
// CONNECTION fences 0: uses fences across partitions; CONNECTION fence-by-name 0: writes under the token in QUORATE_FENCE.
// CONNECTION fill GROUP MEGABYTES: writes that much; CONNECTION count GROUP MEGABYTES: says how many of those entries are missing.
// CONNECTION transactions:SCENARIO COUNT: runs a scenario of Transactions.cs.
// CONNECTION peers NAME: watches who is there, and says each change.
// CONNECTION messages NUMBER: says its number and what it counts to everybody, again and again, and prints what it hears.
// CONNECTION LOCK*COUNT 0: takes so many locks, says so, keeps them, and says which of them it loses.
// CONNECTION LOCK MILLISECONDS: takes the lock again and again, holds it so long each time, and says from when until when it was sure to
// hold it. Times are the machine's monotone clock in microseconds, so those of several processes can be compared.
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
        var heard = await quorate.Messages.SubscribeAsync<string>("news", stop.Token);
        _ = Task.Run(() => SpeakAsync(args[2]));
        await foreach (var message in heard)
            Console.WriteLine($"heard {message.Value}");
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
            last = until; // asked before the answer: it was held then
            await Task.Delay(1);
        }
        Console.WriteLine($"held {grant.Fence.Token} {from} {last} {(grant.IsHeld ? "given" : "lost")}");
    }
}
catch (OperationCanceledException)
{
    Console.WriteLine("ended");
}

async Task SpeakAsync(string number)
{
    for (int i = 0; ; i++)
    {
        try
        {
            await quorate.Messages.PublishAsync("news", $"{number} {i}", stop.Token);
        }
        catch (QuorateOutcomeUnknownException unknown)
        {
            Console.WriteLine($"unknown {i}: {unknown.Message}"); // nobody may say it twice
        }
        await Task.Delay(20, stop.Token);
    }
}
