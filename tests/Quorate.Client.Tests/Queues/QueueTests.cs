using System.Collections.Concurrent;
using Quorate.Client.Tests.Connected;

namespace Quorate.Client.Tests.Queues;

/// <summary>Queues with a capacity, at a real member.</summary>
public class QueueTests(OneMember member) : IClassFixture<OneMember>
{
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task First_in_is_first_out_and_adding_waits_while_it_is_full()
    {
        await using var client = member.Connect();
        var queue = client.GetQueue<int>("two", 2);
        await queue.EnqueueAsync(1);
        await queue.EnqueueAsync(2);
        var third = queue.EnqueueAsync(3);
        using var cancelling = new CancellationTokenSource();
        var fourth = queue.EnqueueAsync(4, cancelling.Token);
        var fifth = queue.EnqueueAsync(5);
        Assert.Equal(2, await queue.CountAsync());
        Assert.False(third.IsCompleted || fourth.IsCompleted || fifth.IsCompleted);
        await cancelling.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => fourth);
        Assert.Equal(1, await queue.DequeueAsync());
        await third.WaitAsync(s_long);
        Assert.Equal(2, await queue.DequeueAsync());
        await fifth.WaitAsync(s_long);
        Assert.Equal((3, 5), (await queue.DequeueAsync(), await queue.DequeueAsync()));
        var empty = queue.DequeueAsync();
        Assert.Equal(0, await queue.CountAsync());
        await queue.EnqueueAsync(6);
        Assert.Equal(6, await empty.WaitAsync(s_long));
    }

    /// <summary>Connections are cut all the time, and takers give up: each item comes out once.</summary>
    [Fact]
    public async Task Cut_connections_lose_nothing_and_double_nothing()
    {
        const int Items = 300;
        await using var wire = new CutWire(member.Address);
        await using var producer = QuorateClient.Create(wire.Address);
        await using var consumer = QuorateClient.Create(wire.Address);
        var taken = new ConcurrentQueue<int>();
        var adding = Task.Run(async () =>
        {
            for (int i = 0; i < Items; i++) await producer.GetQueue<int>("cut", 5).EnqueueAsync(i);
        });
        var random = new Random(1);
        while (taken.Count < Items)
        {
            using var givingUp = new CancellationTokenSource();
            var taking = consumer.GetQueue<int>("cut", 5).DequeueAsync(givingUp.Token);
            if (random.Next(4) == 0) givingUp.CancelAfter(random.Next(4));
            if (random.Next(10) == 0) wire.Cut();
            try
            {
                taken.Enqueue(await taking.WaitAsync(s_long));
            }
            catch (OperationCanceledException)
            {
                continue;
            }
        }
        await adding;
        Assert.Equal(Enumerable.Range(0, Items), taken);
        Assert.True(wire.Cuts > 5, $"{wire.Cuts} cuts");
    }
}
