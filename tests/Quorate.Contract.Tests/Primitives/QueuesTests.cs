namespace Quorate.Contract.Tests.Primitives;

/// <summary>
/// docs/build/primitives/queues.md. Lost sessions are in <see cref="Client.OutageTests"/>, the 64 MiB of remembered messages in
/// <see cref="Client.RememberedChangesTests"/>, and full members in Interop's MemoryBudgetTests. Primitives.Tests' RetryDelayTests
/// covers the delays between attempts.
/// </summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class QueuesTests(SharedCluster shared) : SharedClusterTest(shared)
{
    [Theory, MemberData(nameof(Groups))]
    public async Task The_oldest_item_goes_to_the_worker_that_has_waited_longest(string group)
    {
        QuorateGroup[] clients = [Connect(group), Connect(group)];
        var takes = new List<Task<WorkItem<int>>>();
        for (int i = 0; i < 4; i++)
        {
            takes.Add(clients[i % 2].GetWorkQueue<int>(Name).TakeAsync(Stop));
            await FlushAsync(clients[i % 2]);
        }
        var queue = clients[0].GetWorkQueue<int>(Name);
        for (int i = 0; i < 6; i++)
            await queue.AddAsync(i, Stop);
        WorkItem<int>[] items = [.. await Task.WhenAll(takes), await queue.TakeAsync(Stop), await queue.TakeAsync(Stop)];
        Assert.Equal([0, 1, 2, 3, 4, 5], items.Select(item => item.Value));
        Assert.Equal(6, await queue.CountAsync(Stop));
        await Task.WhenAll(items.Select(item => item.CompleteAsync(Stop)));
        Assert.Equal(0, await queue.CountAsync(Stop));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_failing_item_keeps_its_id_is_logged_and_becomes_a_dead_letter(string group)
    {
        var log = new ClientLog();
        var options = new WorkQueueOptions { MaxAttempts = 3, RetryDelay = TimeSpan.FromMilliseconds(20) };
        var queue = Connect(client => client.LoggerFactory = log).GetGroup(group).GetWorkQueue<int>(Name, options);
        var attempts = new List<(long Id, int Attempt)>();
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var working = queue.RunAsync(
            1,
            (item, _) =>
            {
                attempts.Add((item.Id, item.Attempt));
                throw new InvalidDataException("bad mail");
            },
            cancel.Token
        );
        await queue.AddAsync(7, Stop);
        await using var letter = await queue.DeadLetters.TakeAsync(Stop);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => working);

        Assert.Equal([(letter.Id, 1), (letter.Id, 2), (letter.Id, 3)], attempts);
        await Wait.UntilAsync(() => log.Count(2004, "bad mail") == 3 && log.Count(2004, "dead-letter queue") == 1);
        Assert.Equal((0, 1), (await queue.CountAsync(Stop), await queue.DeadLetters.CountAsync(Stop)));
        await letter.RetryAsync(TimeSpan.Zero, Stop);
        await using var again = await queue.TakeAsync(Stop);
        Assert.Equal((letter.Id, 1, 7), (again.Id, again.Attempt, again.Value));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task By_default_the_fifth_failure_makes_a_dead_letter_which_can_be_completed(string group)
    {
        var queue = Connect(group).GetWorkQueue<int>(Name);
        await queue.AddAsync(7, Stop);
        for (int attempt = 1; attempt <= 5; attempt++)
        {
            Assert.Equal(0, await queue.DeadLetters.CountAsync(Stop));
            await (await queue.TakeAsync(Stop)).RetryAsync(TimeSpan.Zero, Stop);
        }
        await (await queue.DeadLetters.TakeAsync(Stop)).CompleteAsync(Stop);
        Assert.Equal((0, 0), (await queue.CountAsync(Stop), await queue.DeadLetters.CountAsync(Stop)));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task Work_that_is_canceled_with_RunAsync_counts_as_no_attempt(string group)
    {
        var queue = Connect(group).GetWorkQueue<int>(Name);
        await queue.AddAsync(7, Stop);
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            queue.RunAsync(
                1,
                async (_, token) =>
                {
                    await cancel.CancelAsync();
                    await Task.Delay(Timeout.Infinite, token);
                },
                cancel.Token
            )
        );
        await using var item = await queue.TakeAsync(Stop);
        Assert.Equal(1, item.Attempt);
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_stuck_worker_loses_its_item_before_another_gets_it_and_cannot_complete_it(string group)
    {
        var options = new WorkQueueOptions { MaxDuration = TimeSpan.FromMilliseconds(100), RetryDelay = TimeSpan.Zero };
        var queue = Connect(group).GetWorkQueue<int>(Name, options);
        await queue.AddAsync(7, Stop);
        await using var stuck = await queue.TakeAsync(Stop);
        await using var next = await Connect(group).GetWorkQueue<int>(Name).TakeAsync(Stop);
        Assert.Equal((false, stuck.Id, stuck.Attempt + 1), (stuck.IsHeld, next.Id, next.Attempt));
        await Wait.UntilAsync(() => stuck.Lost.IsCancellationRequested);
        await Assert.ThrowsAsync<QuorateLostException>(() => stuck.RetryAsync(TimeSpan.Zero, Stop));
        await Assert.ThrowsAsync<QuorateLostException>(() => stuck.CompleteAsync(Stop));
        await next.CompleteAsync(Stop);
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_queue_makes_EnqueueAsync_wait_while_it_is_full_by_the_capacity_stated_last(string group)
    {
        var client = Connect(group);
        var (one, three) = (client.GetQueue<int>(Name, 1), client.GetQueue<int>(Name, 3));
        await one.EnqueueAsync(1, Stop);
        var second = one.EnqueueAsync(2, Stop);
        await FlushAsync(client);
        Assert.Equal((1, false), (await one.CountAsync(Stop), second.IsCompleted));
        await three.EnqueueAsync(3, Stop);
        await second;
        var fourth = three.EnqueueAsync(4, Stop);
        await FlushAsync(client);
        Assert.Equal((3, false), (await one.CountAsync(Stop), fourth.IsCompleted));
        for (int i = 1; i <= 4; i++)
            Assert.Equal(i, await one.DequeueAsync(Stop));
        await fourth;
        Assert.Equal(0, await one.CountAsync(Stop));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_log_has_positions_without_holes_and_reports_trimmed_records_as_missed(string group)
    {
        QuorateLog<int>[] logs = [Connect(group).GetLog<int>(Name), Connect(group).GetLog<int>(Name)];
        long[] positions = await Task.WhenAll(Enumerable.Range(0, 1100).Select(i => logs[i % 2].AppendAsync(i, Stop)));
        var all = await logs[0].ReadAsync(1, Stop).Take(1100).ToArrayAsync(Stop);
        Assert.Equal(Enumerable.Range(1, 1100).Select(i => (long)i), all.Select(record => record.Position));
        Assert.All(all, record => Assert.Equal((positions[record.Value], 0), (record.Position, record.Missed)));

        await logs[0].TrimAsync(1100, Stop);
        await using var records = logs[0].ReadAsync(1000, Stop).GetAsyncEnumerator(Stop);
        Assert.True(await records.NextAsync() is { Position: 1100, Missed: 100 });
        await logs[1].AppendAsync(-1, Stop);
        Assert.True(await records.NextAsync() is { Position: 1101, Missed: 0, Value: -1 });
        await logs[0].GetPosition("mailers").SetAsync(1101, Stop);
        Assert.Equal(1101, await logs[1].GetPosition("mailers").GetAsync(Stop));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_topic_delivers_everything_published_after_subscribing_in_one_order(string group)
    {
        var topics = Enumerable.Range(0, 3).Select(i => ConnectTo(i).GetGroup(group).GetTopic<int>(Name)).ToArray();
        await topics[0].PublishAsync(-1, Stop);
        var subscriptions = await Task.WhenAll(topics.Select(topic => topic.SubscribeAsync(Stop)));
        await Task.WhenAll(Enumerable.Range(0, 90).Select(i => topics[i % 3].PublishAsync(i, Stop)));
        var received = await Task.WhenAll(
            subscriptions.Select(messages =>
                messages.Select(message => message.Value).Where(value => value >= 0).Take(90).ToArrayAsync(Stop).AsTask()
            )
        );
        Assert.Equal(Enumerable.Range(0, 90), received[0].Order());
        Assert.All(received, values => Assert.Equal(received[0], values));
    }

    [Theory, MemberData(nameof(SampleGroups))]
    public async Task The_largest_item_record_and_message_arrive_and_one_more_byte_is_refused(string group)
    {
        var client = Connect(group);
        string name = Names.Text(512, Name);
        var (work, queue) = (client.GetWorkQueue<byte[]>(name), client.GetQueue<byte[]>(name, 1));
        var (log, topic) = (client.GetLog<byte[]>(name), client.GetTopic<byte[]>(name));
        var messages = await topic.SubscribeAsync(Stop);
        await AssertLargestAsync(4_186_098, value => work.AddAsync(value, Stop), async () => (await work.TakeAsync(Stop)).Value);
        await AssertLargestAsync(4_186_107, value => topic.PublishAsync(value, Stop), async () => (await messages.FirstAsync(Stop)).Value);
        await AssertLargestAsync(
            4_186_107,
            value => log.AppendAsync(value, Stop),
            async () => (await log.ReadAsync(1, Stop).FirstAsync(Stop)).Value
        );
        await queue.EnqueueAsync([], Stop);
        await AssertLargestAsync(
            4_185_088,
            value => queue.EnqueueAsync(value, Stop),
            async () =>
            {
                await queue.DequeueAsync(Stop); // the large item has waited for this capacity
                return await queue.DequeueAsync(Stop);
            }
        );
        await Task.WhenAll(work.DeleteAsync(Stop), log.DeleteAsync(Stop), topic.DeleteAsync(Stop));

        static async Task AssertLargestAsync(int bytes, Func<byte[], Task> add, Func<Task<byte[]>> take)
        {
            await Assert.ThrowsAsync<ArgumentException>(() => add(new byte[bytes + 1]));
            var (adding, taking) = (add(new byte[bytes]), take());
            await adding;
            Assert.Equal(bytes, (await taking).Length);
        }
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_delayed_item_is_not_taken_early_and_a_delay_is_at_most_365000_days(string group)
    {
        var queue = Connect(group).GetWorkQueue<int>(Name);
        var longest = TimeSpan.FromDays(365_000);
        var tooLong = longest + TimeSpan.FromMilliseconds(1);
        await queue.AddAsync(1, longest, Stop);
        await Assert.ThrowsAsync<InvalidOperationException>(() => queue.AddAsync(2, tooLong, Stop));
        await queue.AddAsync(3, TimeSpan.FromMilliseconds(200), Stop);
        await using var item = await queue.TakeAsync(Stop);
        Assert.Equal(3, item.Value);
        await Assert.ThrowsAsync<InvalidOperationException>(() => item.RetryAsync(tooLong, Stop));
        await item.RetryAsync(longest, Stop);
        Assert.Equal(2, await queue.CountAsync(Stop));
    }
}
