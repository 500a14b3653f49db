namespace Quorate.Client.Tests.Queues;

/// <summary>Tests workers whose connections are cut, whose sessions are lost, and whose clients are disposed while they work.</summary>
[Trait("Tier", "Slow")]
[Trait("Category", "Exclusive")] // a worker must reconnect and complete an item between cuts that are 50 ms apart
[Trait("Platform", "NotWine")] // the server process of Wine 8 sometimes aborts with a corrupt heap during this test
public class CutOffWorkersTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private const int Workers = 6;
    private static readonly int s_items = (int)Amounts.Of(350, 500);
    private static readonly WorkQueueOptions s_options = new() { MaxAttempts = 1000, RetryDelay = TimeSpan.Zero };

    private readonly int[] _completed = new int[s_items],
        _unknown = new int[s_items];
    private int _disposed;

    [Fact]
    public async Task Every_item_is_completed_exactly_once()
    {
        await using var client = member.Connect();
        var queue = client.GetWorkQueue<int>("cut", s_options);
        await queue.AddAsync(0);
        await LoseItemAsync(queue);
        await Task.WhenAll(Enumerable.Range(1, s_items - 1).Select(i => queue.AddAsync(i)));
        using var stop = new CancellationTokenSource();
        var workers = Enumerable.Range(0, Workers).Select(i => WorkAsync(new Random(i), stop.Token)).ToArray();
        await Wait.UntilAsync(async () => await queue.CountAsync() == 0);
        await stop.CancelAsync();
        await Task.WhenAll(workers);
        Assert.Equal((0, 0), (await queue.CountAsync(), await queue.DeadLetters.CountAsync()));
        for (int i = 0; i < s_items; i++)
        {
            bool isOnce = _completed[i] == 1 || (_completed[i] == 0 && _unknown[i] > 0);
            Assert.True(isOnce, $"item {i}: completed {_completed[i]} times, {_unknown[i]} unknown");
        }
        Assert.True(_completed.Sum() > s_items / 2, $"{_completed.Sum()} are known to be completed");
        Assert.True(_disposed > 0, "no client was disposed while it worked");
    }

    private static QuorateClient Connect(Relay proxy) =>
        QuorateClient.Create(
            new QuorateClientOptions { ConnectionString = proxy.Address, SessionTimeout = TimeSpan.FromMilliseconds(500) }
        );

    /// <summary>Holds the only item through an outage. The random cuts lose only about two items per run, and sometimes none.</summary>
    private async Task LoseItemAsync(QuorateWorkQueue<int> direct)
    {
        await using var proxy = new Relay(member.Address);
        await using var client = Connect(proxy);
        using var waiting = new CancellationTokenSource(Wait.Timeout); // without a token, the first connection has only the session timeout
        var item = await client.GetWorkQueue<int>("cut", s_options).TakeAsync(waiting.Token);
        proxy.IsOpen = false;
        proxy.Cut();
        await using var takenOver = await direct.TakeAsync();
        proxy.IsOpen = true;

        // The error says that the item is lost only if the client reconnects within its short timeout.
        await Assert.ThrowsAnyAsync<QuorateException>(() => item.CompleteAsync());
    }

    private async Task WorkAsync(Random random, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await using var proxy = new Relay(member.Address);
            await using var client = Connect(proxy);
            var queue = client.GetWorkQueue<int>("cut", s_options);
            using var leaving = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var cutting = CutAsync(proxy, random.Next(), leaving.Token);
            int left = random.Next(1, 40);
            var working = Enumerable
                .Range(0, 3)
                .Select(async _ =>
                {
                    while (Interlocked.Decrement(ref left) > 0 && await WorkOnceAsync(queue, random.Next(), stop)) { }
                })
                .ToArray();
            if (random.Next(2) == 0)
                await Task.WhenAll(working);
            else
                await Task.WhenAny(working); // the others are in the middle of their work
            if (working.Any(w => !w.IsCompleted))
                Interlocked.Increment(ref _disposed);
            await client.DisposeAsync();
            await Task.WhenAll(working);
            await leaving.CancelAsync();
            await cutting;
        }
    }

    /// <summary>Cuts the connection at random, sometimes for long enough to lose the session.</summary>
    private static async Task CutAsync(Relay proxy, int seed, CancellationToken leaving)
    {
        var random = new Random(seed);
        while (!leaving.IsCancellationRequested)
        {
            await Task.Delay(random.Next(100), leaving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            proxy.IsOpen = random.Next(10) != 0;
            proxy.Cut();
            if (!proxy.IsOpen)
                await Task.Delay(800, leaving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            proxy.IsOpen = true;
        }
    }

    /// <summary>Processes one item. Returns false if the client was canceled or disposed.</summary>
    private async Task<bool> WorkOnceAsync(QuorateWorkQueue<int> queue, int seed, CancellationToken stop)
    {
        var random = new Random(seed);
        WorkItem<int> item;
        try
        {
            item = await queue.TakeAsync(stop);
        }
        catch (Exception ended) when (ended is OperationCanceledException or ObjectDisposedException)
        {
            return false;
        }
        int value = item.Value;
        if (random.Next(3) == 0)
            await Task.Delay(random.Next(random.Next(8) == 0 ? 3000 : 30), CancellationToken.None);
        if (random.Next(5) == 0)
        {
            await item.DisposeAsync();
            return true;
        }
        try
        {
            await item.CompleteAsync(CancellationToken.None);
            Interlocked.Increment(ref _completed[value]);
        }
        catch (QuorateLostException)
        {
            // Another worker completes the item.
        }
        catch (Exception unknown) when (unknown is QuorateOutcomeUnknownException or QuorateUnavailableException or ObjectDisposedException)
        {
            Interlocked.Increment(ref _unknown[value]);
        }
        return true;
    }
}
