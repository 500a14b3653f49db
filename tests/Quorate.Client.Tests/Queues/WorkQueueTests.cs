using Microsoft.Extensions.Logging.Testing;

namespace Quorate.Client.Tests.Queues;

/// <summary>Tests work queues against a real member.</summary>
public class WorkQueueTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);
    private static readonly WorkQueueOptions s_twoQuickAttempts = new() { RetryDelay = TimeSpan.Zero, MaxAttempts = 2 };

    private sealed record Mail(string To, int Number);

    [Fact]
    public async Task Items_are_taken_in_order_and_completed_once()
    {
        await using var client = member.Connect();
        var mails = client.GetWorkQueue<Mail>("mails");
        for (int i = 0; i < 3; i++)
            await mails.AddAsync(new Mail("ann", i));
        Assert.Equal(3, await mails.CountAsync());
        var first = await mails.TakeAsync();
        var second = await mails.TakeAsync();
        Assert.Equal((new Mail("ann", 0), 1), (first.Value, first.Attempt));
        Assert.Equal(1, second.Value.Number);
        Assert.True(first.IsHeld && second.Id > first.Id);
        await first.CompleteAsync();
        await first.CompleteAsync(); // completing twice is allowed
        Assert.False(first.IsHeld);
        Assert.Equal(2, await mails.CountAsync());
        await second.DisposeAsync();
        await using var third = await mails.TakeAsync();
        Assert.Equal(2, third.Value.Number); // the second one waits for its next attempt
        Assert.Equal(2, await mails.CountAsync());
        await mails.DeleteAsync();
        Assert.Equal(0, await mails.CountAsync());
        await Assert.ThrowsAsync<QuorateLostException>(() => third.CompleteAsync());
    }

    [Fact]
    public async Task Waiting_workers_are_served_in_order_and_a_canceled_one_takes_nothing()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        using var cancellation = new CancellationTokenSource();
        var abandoned = one.GetWorkQueue<int>("waits").TakeAsync(cancellation.Token);
        await one.GetWorkQueue<int>("waits").CountAsync(); // the members have received the first request
        var next = two.GetWorkQueue<int>("waits").TakeAsync();
        await two.GetWorkQueue<int>("waits").CountAsync();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned);
        await one.GetWorkQueue<int>("waits").AddAsync(7);
        await using var item = await next.WaitAsync(s_timeout);
        Assert.Equal((7, 1), (item.Value, item.Attempt));
        await item.CompleteAsync();
    }

    [Fact]
    public async Task A_cancellation_that_races_with_an_item_counts_no_attempt()
    {
        await using var client = member.Connect();
        var queue = client.GetWorkQueue<int>("crossing", s_twoQuickAttempts);
        int taken = 0,
            canceled = 0;
        var random = new Random(1);
        await queue.AddAsync(1);
        // On a busy machine, only the rounds without a delay cancel in time.
        for (int i = 0; i < 300 || (canceled <= 10 && i < 3_000); i++)
        {
            using var cancellation = new CancellationTokenSource();
            var taking = queue.TakeAsync(cancellation.Token);
            for (int spins = i < 300 ? random.Next(60) : 0; spins > 0; spins--)
                await Task.Yield();
            await cancellation.CancelAsync();
            try
            {
                var item = await taking;
                Assert.Equal(1, item.Attempt);
                await item.CompleteAsync();
                taken++;
                await queue.AddAsync(1);
            }
            catch (OperationCanceledException)
            {
                canceled++;
            }
        }
        Assert.True(canceled > 10, $"{taken} taken, {canceled} canceled");
        await using var last = await queue.TakeAsync().WaitAsync(s_timeout);
        Assert.Equal(1, last.Attempt);
    }

    [Fact]
    public async Task An_item_that_fails_too_often_becomes_a_dead_letter_and_can_be_retried()
    {
        var log = new FakeLogCollector();
        using var loggers = log.CreateLoggerFactory();
        await using var client = QuorateClient.Create(
            new QuorateClientOptions { ConnectionString = member.Address, LoggerFactory = loggers }
        );
        var queue = client.GetWorkQueue<byte[]>("dead", s_twoQuickAttempts);
        byte[] large = new byte[100_000];
        large[^1] = 9;
        await queue.AddAsync(large);
        for (int attempt = 1; attempt <= 2; attempt++)
        {
            var item = await queue.TakeAsync().WaitAsync(s_timeout);
            Assert.Equal((attempt, 9), (item.Attempt, item.Value[^1]));
            await item.DisposeAsync();
        }
        Assert.Equal((0, 1), (await queue.CountAsync(), await queue.DeadLetters.CountAsync()));
        var dead = await queue.DeadLetters.TakeAsync().WaitAsync(s_timeout);
        await Wait.UntilAsync(() => log.Contains("dead-letter queue")); // the client calls the logger on another thread
        Assert.Contains(
            (2004, $"item {dead.Id} of the WorkQueue \"dead\" was moved to the dead-letter queue after attempt 2"),
            log.GetSnapshot().Select(line => (line.Id.Id, line.Message))
        );
        Assert.Equal(large, dead.Value);
        await dead.RetryAsync(TimeSpan.FromMilliseconds(1));
        await using var again = await queue.TakeAsync().WaitAsync(s_timeout);
        Assert.Equal((dead.Id, 1), (again.Id, again.Attempt));
        await again.CompleteAsync();
        Assert.Equal(0, await queue.DeadLetters.CountAsync());
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task A_stuck_worker_loses_its_item_before_another_worker_receives_it()
    {
        await using var client = member.Connect();
        var queue = client.GetWorkQueue<int>("stuck", new() { MaxDuration = TimeSpan.FromMilliseconds(300), RetryDelay = TimeSpan.Zero });
        var waiting = queue.TakeAsync();
        await Task.Delay(1500); // longer than the item's limit, if it were measured from the request
        await queue.AddAsync(5);
        var stuck = await waiting.WaitAsync(s_timeout);
        Assert.True(stuck.IsHeld);
        await using var next = await queue.TakeAsync().WaitAsync(s_timeout);
        Assert.False(stuck.IsHeld);
        Assert.True(stuck.Lost.WaitHandle.WaitOne(s_timeout));
        Assert.Equal((5, 2), (next.Value, next.Attempt));
        await Assert.ThrowsAsync<QuorateLostException>(() => stuck.CompleteAsync());
        await next.CompleteAsync();
    }

    [Fact]
    public async Task Work_that_returns_is_completed_and_work_that_throws_is_tried_again()
    {
        await using var client = member.Connect();
        var queue = client.GetWorkQueue<int>("run", new() { RetryDelay = TimeSpan.FromMilliseconds(1) });
        for (int i = 0; i < 100; i++)
            await queue.AddAsync(i, i % 10 == 0 ? TimeSpan.FromMilliseconds(20) : TimeSpan.Zero);
        var done = new System.Collections.Concurrent.ConcurrentBag<(int Value, int Attempt)>();
        using var stopping = new CancellationTokenSource();
        var running = queue.RunAsync(
            8,
            async (item, token) =>
            {
                if (item.Value % 7 == 0 && item.Attempt < 3)
                    throw new InvalidOperationException("not yet");
                await Task.Yield();
                done.Add((item.Value, item.Attempt));
                if (done.Count < 100)
                    return;
                if (item.Value % 2 == 0)
                    await item.CompleteAsync(token);
            },
            stopping.Token
        );
        // An item whose callback returns after the cancellation is not completed, so the workers must finish first.
        await Wait.UntilAsync(async () => running.IsCompleted || await queue.CountAsync() == 0);
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running.WaitAsync(s_timeout));
        Assert.Equal(Enumerable.Range(0, 100).Select(i => (i, i % 7 == 0 ? 3 : 1)), done.Order());
        Assert.Equal(0, await queue.CountAsync());
    }
}
