using System.Globalization;
using Quorate;

/// <summary>Uses fences across the partitions of the group "Orders" as a program would. It throws when a promise is broken.</summary>
internal sealed class FenceChecks(QuorateClient quorate, CancellationToken stop)
{
    private readonly QuorateGroup _orders = quorate.GetGroup("Orders");

    /// <summary>Gets variables in the default group and in all four partitions of the group.</summary>
    private IEnumerable<QuorateVariable<long>> Variables =>
        Enumerable
            .Range(0, 12)
            .Select(i => _orders.GetVariable<long>($"v{i}"))
            .Prepend(_orders.GetVariable<long>("token"))
            .Append(quorate.GetVariable<long>("token"));

    /// <summary>Runs the first program once, uses each kind of fence on each kind of data, and then takes the lock in rounds.</summary>
    public async Task RunAsync()
    {
        await using (var first = await _orders.GetLock("night").AcquireAsync(stop))
            await _orders.GetVariable<long>("token").FencedBy(first).SetAsync(first.Fence.Token, stop);
        foreach (var group in new[] { _orders, quorate })
        {
            await CheckEveryUseAsync(async () => await group.GetLock("day").AcquireAsync(stop));
            await CheckEveryUseAsync(async () => await group.GetReaderWriterLock("day").AcquireWriteLockAsync(stop));
            await CheckEveryUseAsync(async () => await group.GetElection("day").CampaignAsync(stop));
        }
        await CheckPastTheLimitAsync();
        for (Fence? earlier = null; ; )
        {
            try
            {
                earlier = await RunRoundAsync(earlier);
            }
            catch (QuorateException failure) when (failure is QuorateUnavailableException or QuorateOutcomeUnknownException)
            {
                Console.WriteLine($"retry {failure.Message}");
            }
        }
    }

    /// <summary>Writes everywhere under a token that came from the command line or from HTTP.</summary>
    public async Task WriteByNameAsync()
    {
        long token = long.Parse(Environment.GetEnvironmentVariable("QUORATE_FENCE")!, CultureInfo.InvariantCulture);
        var fence = new Fence("lock@orders/leased", token);
        try
        {
            foreach (var variable in Variables)
                await variable.FencedBy(fence).SetAsync(fence.Token, stop);
            Console.WriteLine("written");
        }
        catch (QuorateLostException)
        {
            Console.WriteLine("refused");
        }
    }

    private async Task<Fence?> RunRoundAsync(Fence? earlier)
    {
        await using var grant = await _orders.GetLock("night").AcquireAsync(stop);
        try
        {
            foreach (var variable in Variables)
            {
                await variable.FencedBy(grant).SetAsync(grant.Fence.Token, stop);
                if (earlier is { } stale)
                    await ExpectAsync<QuorateLostException>(() => variable.FencedBy(stale).SetAsync(0, stop));
            }
        }
        catch (QuorateLostException) when (!grant.IsHeld)
        {
            return earlier;
        }
        Console.WriteLine($"round {grant.Fence.Token}");
        return new Fence("lock@ORDERS/night", grant.Fence.Token);
    }

    /// <summary>Makes the default group forget the fence of a held lock, by using 100,000 other fences there.</summary>
    private async Task CheckPastTheLimitAsync()
    {
        var (night, counter) = (_orders.GetLock("forgotten"), quorate.GetCounter("past the limit"));
        Fence stale;
        await using (var first = await night.AcquireAsync(stop))
            stale = new Fence(first.Fence.Name, first.Fence.Token);
        await using var grant = await night.AcquireAsync(stop);
        var fenced = counter.FencedBy(grant);
        await fenced.IncrementAsync(stop);

        // After the first eviction these old tokens are refused, but each still leaves a mark.
        await Parallel.ForAsync(0, 100_000, new ParallelOptions { MaxDegreeOfParallelism = 500, CancellationToken = stop }, async (i, _) =>
        {
            if (i % 10_000 == 0)
                Console.WriteLine($"used {i}");
            try
            {
                await counter.WithReads(ReadConsistency.Session).FencedBy(new Fence($"lock/other {i}", 1)).GetAsync(stop);
            }
            catch (QuorateLostException)
            {
                Console.WriteLine($"evicting {i}");
            }
        });
        await fenced.IncrementAsync(stop);
        await ExpectAsync<QuorateLostException>(() => counter.FencedBy(stale).IncrementAsync(stop));
        await using var quiet = await _orders.GetLock("quiet").AcquireAsync(stop);
        await counter.FencedBy(quiet).IncrementAsync(stop);
    }

    private async Task CheckEveryUseAsync(Func<Task<ExclusiveGrant>> acquire)
    {
        Fence stale;
        await using (var first = await acquire())
            stale = new Fence(first.Fence.Name, first.Fence.Token);
        await using var grant = await acquire();
        var madeUp = new Fence(grant.Fence.Name, grant.Fence.Token + 1);
        foreach (var use in Uses())
        {
            await ExpectAsync<InvalidOperationException>(() => use(madeUp));
            await use(grant.Fence);
            await ExpectAsync<QuorateLostException>(() => use(stale));
        }
    }

    private Func<Fence, Task>[] Uses() =>
        [
            fence => _orders.GetMap<int, int>("map").FencedBy(fence).SetAsync(1, 1, stop),
            fence => _orders.GetMap<int, int>("read").FencedBy(fence).GetAsync(1, stop),
            fence => quorate.GetCounter("counter").FencedBy(fence).IncrementAsync(stop),
            fence => _orders.GetLog<int>("log").FencedBy(fence).AppendAsync(1, stop),
            async fence =>
            {
                var queue = _orders.GetWorkQueue<int>("queue").FencedBy(fence);
                await queue.AddAsync(1, stop);
                await using var item = await queue.TakeAsync(stop);
                await item.CompleteAsync(stop);
            },
            fence => AddTogetherAsync(fence, _orders.GetCounter("one:a"), _orders.GetCounter("one:b")),
            fence => AddTogetherAsync(fence, _orders.GetCounter("v0"), _orders.GetCounter("v1"), quorate.GetCounter("v2")),
        ];

    private Task AddTogetherAsync(Fence fence, params QuorateCounter[] counters) =>
        quorate.TransactAsync(
            (transaction, _) =>
            {
                foreach (var counter in counters)
                    transaction.Add(counter.FencedBy(fence), 1);
                return Task.FromResult(true);
            },
            stop
        );

    private static async Task ExpectAsync<TException>(Func<Task> call)
        where TException : Exception
    {
        try
        {
            await call();
        }
        catch (TException)
        {
            return;
        }
        throw new InvalidDataException($"the call succeeded, and {typeof(TException).Name} was expected");
    }
}
