namespace Quorate.Client.Tests.Queues;

/// <summary>Adds, lists, retries and removes the items of work queues on a real member.</summary>
public sealed class WorkItemListingTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly WorkQueueOptions s_oneAttempt = new() { MaxAttempts = 1 };

    [Fact]
    public async Task A_range_is_added_in_order_or_not_at_all_and_ids_are_never_reused()
    {
        await using var client = member.Connect();
        var queue = client.GetWorkQueue<int>("range");
        await Assert.ThrowsAsync<ArgumentException>(() => queue.AddRangeAsync(Enumerable.Range(0, 1_001)));
        var large = client.GetWorkQueue<byte[]>("range");
        await Assert.ThrowsAsync<ArgumentException>(() => large.AddRangeAsync([new byte[2_100_000], new byte[2_100_000]]));
        await Assert.ThrowsAsync<InvalidOperationException>(() => queue.DeadLetters.AddRangeAsync([1]));
        await queue.AddRangeAsync([]);
        await queue.AddRangeAsync(Enumerable.Range(0, 1_000));
        await queue.AddAsync(1_000);
        var items = await queue.ReadAllAsync().ToListAsync();
        Assert.Equal(Enumerable.Range(0, 1_001), items.Select(item => item.Value));
        await queue.DeleteAsync();
        await large.AddRangeAsync([new byte[2_000_000], new byte[2_000_000]]);
        Assert.Equal(2, await large.ReadAllAsync().CountAsync(item => item.Id > items[^1].Id && item.Value.Length == 2_000_000));
    }

    [Fact]
    public async Task A_listing_shows_each_state_and_takes_nothing()
    {
        await using var client = member.Connect();
        var queue = client.GetWorkQueue<int>("states");
        await queue.AddRangeAsync([1, 2]);
        await queue.AddAsync(3, TimeSpan.FromHours(1));
        await client.GetWorkQueue<string>("states").AddAsync("no number");
        await using var taken = await queue.TakeAsync();
        var items = await queue.ReadAllAsync().ToListAsync();
        Assert.Equal(
            [(1, WorkItemState.Taken, 1), (2, WorkItemState.Ready, 0), (3, WorkItemState.Delayed, 0)],
            items.Take(3).Select(item => (item.Value, item.State, item.Attempts))
        );
        Assert.All(items, item => Assert.Null(item.LastError));
        Assert.Throws<QuorateUnreadableException>(() => items[3].Value);

        Assert.False(await queue.DeadLetters.RemoveAsync(taken.Id));
        Assert.True(await queue.RemoveAsync(taken.Id));
        await Assert.ThrowsAsync<QuorateLostException>(() => taken.ReportErrorAsync("too late"));
        await Assert.ThrowsAsync<QuorateLostException>(() => taken.CompleteAsync());
        await using var next = await queue.TakeAsync();
        Assert.Equal((2, 1), (next.Value, next.Attempt));
    }

    [Fact]
    public async Task A_dead_letter_has_the_exception_of_its_callback_and_can_be_retried_and_removed()
    {
        await using var client = member.Connect();
        var queue = client.GetWorkQueue<int>("dead", s_oneAttempt);
        await queue.AddRangeAsync([1, 2]);
        using var stopping = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            queue.RunAsync(
                1,
                async (item, token) =>
                {
                    if (item.Value == 1)
                        throw new TimeoutException("The mail server is down.");
                    await item.CompleteAsync(token);
                    await stopping.CancelAsync();
                },
                stopping.Token
            )
        );
        var dead = await queue.DeadLetters.ReadAllAsync().SingleAsync();
        Assert.Equal((1, 1, "System.TimeoutException: The mail server is down."), (dead.Value, dead.Attempts, dead.LastError));

        Assert.True(await queue.RetryDeadLetterAsync(dead.Id));
        Assert.False(await queue.RetryDeadLetterAsync(dead.Id));
        await using (var again = await queue.TakeAsync())
        {
            Assert.Equal((dead.Id, 1), (again.Id, again.Attempt));
            await again.ReportErrorAsync(new string('x', 1_023) + "é");
        }
        await using var held = await queue.DeadLetters.TakeAsync();
        Assert.Equal(new string('x', 1_023), (await queue.DeadLetters.ReadAllAsync().SingleAsync()).LastError);
        Assert.False(await queue.RetryDeadLetterAsync(dead.Id));
        Assert.True(await queue.DeadLetters.RemoveAsync(dead.Id));
        Assert.Equal((0, 0), (await queue.CountAsync(), await queue.DeadLetters.CountAsync()));
    }
}
