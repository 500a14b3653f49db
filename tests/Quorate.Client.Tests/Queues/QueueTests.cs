using System.Collections.Concurrent;

namespace Quorate.Client.Tests.Queues;

/// <summary>Tests bounded queues against a real member.</summary>
public class QueueTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Items_are_dequeued_in_order_and_an_enqueue_waits_while_the_queue_is_full()
    {
        await using var client = member.Connect();
        var queue = client.GetQueue<int>("two", 2);
        await queue.EnqueueAsync(1);
        await queue.EnqueueAsync(2);
        var third = queue.EnqueueAsync(3);
        using var cancellation = new CancellationTokenSource();
        var fourth = queue.EnqueueAsync(4, cancellation.Token);
        var fifth = queue.EnqueueAsync(5);
        Assert.Equal(2, await queue.CountAsync());
        Assert.False(third.IsCompleted || fourth.IsCompleted || fifth.IsCompleted);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => fourth);
        Assert.Equal(1, await queue.DequeueAsync());
        await third.WaitAsync(s_timeout);
        Assert.Equal(2, await queue.DequeueAsync());
        await fifth.WaitAsync(s_timeout);
        Assert.Equal((3, 5), (await queue.DequeueAsync(), await queue.DequeueAsync()));
        var empty = queue.DequeueAsync();
        Assert.Equal(0, await queue.CountAsync());
        await queue.EnqueueAsync(6);
        Assert.Equal(6, await empty.WaitAsync(s_timeout));
    }

    /// <summary>Cuts connections and cancels dequeues repeatedly. Each item must be dequeued once.</summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Cut_connections_neither_lose_nor_duplicate_items()
    {
        int count = (int)Amounts.Of(120, 300);
        await using var proxy = new Relay(member.Address);
        await using var producer = QuorateClient.Create(proxy.Address);
        await using var consumer = QuorateClient.Create(proxy.Address);
        var taken = new ConcurrentQueue<int>();
        var adding = Task.Run(async () =>
        {
            for (int i = 0; i < count; i++)
                await producer.GetQueue<int>("cut", 5).EnqueueAsync(i);
        });
        var random = new Random(1);
        while (taken.Count < count)
        {
            using var cancellation = new CancellationTokenSource();
            var taking = consumer.GetQueue<int>("cut", 5).DequeueAsync(cancellation.Token);
            if (random.Next(4) == 0)
                cancellation.CancelAfter(random.Next(4));
            if (random.Next(10) == 0)
                proxy.Cut();
            try
            {
                taken.Enqueue(await taking.WaitAsync(s_timeout));
            }
            catch (OperationCanceledException)
            {
                continue;
            }
        }
        await adding;
        Assert.Equal(Enumerable.Range(0, count), taken);
        Assert.True(proxy.Cuts > 5, $"{proxy.Cuts} cuts");
    }

    [Theory, InlineData(1), InlineData(1_000), InlineData(100_000)]
    public async Task An_item_that_a_silent_consumer_has_claimed_is_not_overtaken(int length)
    {
        await using var proxy = new Relay(member.Address);
        await using var silent = QuorateClient.Create(proxy.Address);
        await using var client = member.Connect();
        var queue = client.GetQueue<string>($"silent {length}", 5);
        var waiting = await WaitSilentlyAsync(proxy, silent, queue.Name);
        foreach (char letter in "abc")
            await queue.EnqueueAsync(new string(letter, length));
        foreach (char letter in "abc")
            Assert.Equal(new string(letter, length), await queue.DequeueAsync().WaitAsync(s_timeout));
        Assert.Equal(0, await queue.CountAsync());

        proxy.Cut();
        proxy.DropsAnswers = false;
        await queue.EnqueueAsync("d");
        Assert.Equal("d", await waiting.WaitAsync(s_timeout));
    }

    [Fact]
    public async Task An_unreadable_item_that_another_consumer_had_claimed_stays_in_the_queue()
    {
        await using var proxy = new Relay(member.Address);
        await using var silent = QuorateClient.Create(proxy.Address);
        await using var client = member.Connect();
        var (texts, numbers) = (client.GetQueue<string>("mixed", 5), client.GetQueue<int>("mixed", 5));
        _ = await WaitSilentlyAsync(proxy, silent, texts.Name);
        await texts.EnqueueAsync("one");
        await numbers.EnqueueAsync(2);
        var failure = await Assert.ThrowsAnyAsync<Exception>(() => numbers.DequeueAsync());
        Assert.IsType<QuorateUnreadableException>(failure is QuorateOutcomeUnknownException ? failure.InnerException : failure);
        await client.GetCounter("any").IncrementAsync();
        Assert.Equal(2, await numbers.CountAsync());
    }

    [Fact]
    public async Task Concurrent_consumers_that_cancel_receive_each_item_once_and_in_order()
    {
        const int Consumers = 8,
            Each = 60;
        await using var client = member.Connect();
        var queue = client.GetQueue<int>("concurrent", 20);
        var consuming = Task.WhenAll(Enumerable.Range(0, Consumers).Select(_ => Task.Run(ConsumeAsync)));
        await Task.WhenAll(Enumerable.Range(0, Consumers * Each).Select(i => queue.EnqueueAsync(i))).WaitAsync(s_timeout);
        var received = await consuming.WaitAsync(s_timeout);
        Assert.All(received, items => Assert.Equal(items.Order(), items));
        Assert.Equal(Enumerable.Range(0, Consumers * Each), received.SelectMany(items => items).Order());

        async Task<List<int>> ConsumeAsync()
        {
            var items = new List<int>();
            for (int i = 0; items.Count < Each; i++)
            {
                using var cancel = new CancellationTokenSource(i % 2 == 0 ? 1 : Timeout.Infinite);
                var failure = await Record.ExceptionAsync(async () => items.Add(await queue.DequeueAsync(cancel.Token)));
                Assert.True(failure is null or OperationCanceledException, $"{failure}");
            }
            return items;
        }
    }

    [Fact]
    public async Task Deleting_a_full_queue_ends_the_waits_of_all_producers()
    {
        await using var client = member.Connect();
        var queue = client.GetQueue<int>("deleted", 1);
        var adding = Task.WhenAll(Enumerable.Range(0, 1_500).Select(i => queue.EnqueueAsync(i)));
        await client.GetCounter("any").IncrementAsync();
        await queue.DeleteAsync();
        await adding.WaitAsync(s_timeout);
        Assert.Equal(0, await queue.CountAsync());
    }

    /// <summary>Starts a dequeue whose client receives nothing further, so that it appears to have crashed.</summary>
    private static async Task<Task<string>> WaitSilentlyAsync(Relay proxy, QuorateClient client, string name)
    {
        var waiting = client.GetQueue<string>(name, 5).DequeueAsync();
        await client.GetCounter("any").IncrementAsync();
        proxy.DropsAnswers = true;
        return waiting;
    }
}
