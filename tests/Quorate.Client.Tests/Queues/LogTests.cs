namespace Quorate.Client.Tests.Queues;

/// <summary>Tests logs and topics against a real member.</summary>
public class LogTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private static Task<T> Next<T>(IAsyncEnumerator<T> stream) => stream.NextAsync().WaitAsync(s_timeout);

    [Fact]
    public async Task A_log_is_read_from_any_position_and_then_follows_appends()
    {
        await using var client = member.Connect();
        var log = client.GetLog<string>("events");
        for (int i = 1; i <= 5; i++)
            Assert.Equal(i, await log.AppendAsync($"{i}"));
        await using var records = log.ReadAsync(4).GetAsyncEnumerator();
        Assert.Equal(("4", 4, 0), Summary(await Next(records)));
        Assert.Equal(("5", 5, 0), Summary(await Next(records)));
        var next = Next(records);
        await log.AppendAsync("6");
        Assert.Equal(("6", 6, 0), Summary(await next));
        await log.TrimAsync(before: 3);
        await using var late = log.ReadAsync(1).GetAsyncEnumerator();
        Assert.Equal(("3", 3, 2), Summary(await Next(late)));
        await log.DeleteAsync();
        Assert.Equal(7, await log.AppendAsync("7"));
        Assert.Equal(("7", 7, 0), Summary(await Next(records)));
        await log.GetPosition("billing").SetAsync(7);
        Assert.Equal(7, await log.GetPosition("billing").GetAsync());
    }

    [Fact]
    public async Task A_purge_frees_the_name_and_readers_follow_the_next_log_from_its_start()
    {
        await using var client = member.Connect();
        var log = client.GetLog<string>("purged");
        await log.AppendAsync("old");
        await using var records = log.ReadAsync(1).GetAsyncEnumerator();
        await using var events = log.WatchEventsAsync().GetAsyncEnumerator();
        await Task.WhenAll(Next(records), Next(events));
        await client.GetIdGenerator("purged").NextAsync();

        Assert.True(await client.PurgePrimitiveAsync(QuoratePrimitiveKind.Log, "purged"));
        Assert.True(await client.PurgePrimitiveAsync(QuoratePrimitiveKind.IdGenerator, "purged"));
        Assert.False(await client.PurgePrimitiveAsync(QuoratePrimitiveKind.Log, "purged"));
        Assert.Empty(await client.ListPrimitivesAsync("purged").ToListAsync());

        Assert.Equal(1, await log.AppendAsync("new"));
        Assert.Equal(("new", 1, 0), Summary(await Next(records)));
        Assert.Equal(WatchEventKind.Gap, (await Next(events)).Kind);
        Assert.Equal(WatchEventKind.Change, (await Next(events)).Kind);
    }

    [Fact]
    public async Task A_reader_that_keeps_up_receives_records_without_a_request()
    {
        await using var client = member.Connect();
        var log = client.GetLog<string>("pushed");
        await using var records = await ReadTwentyAsync(log);
        await log.AppendAsync("21");
        await log.GetLastPositionAsync(); // the events arrive before this reply

        var next = records.MoveNextAsync();
        bool wasBuffered = next.IsCompleted;

        Assert.True(await next && wasBuffered);
        Assert.Equal(("21", 21, 0), Summary(records.Current));
    }

    [Fact]
    public async Task A_reader_that_has_kept_up_still_notices_a_trim_and_survives_a_backlog()
    {
        await using var client = member.Connect();
        var (trimmed, flooded) = (client.GetLog<string>("trimmed"), client.GetLog<string>("flooded"));
        await using IAsyncEnumerator<Message<string>> skipping = await ReadTwentyAsync(trimmed),
            late = await ReadTwentyAsync(flooded);

        await trimmed.AppendAsync("21");
        await trimmed.TrimAsync(before: await trimmed.AppendAsync("22"));
        for (int i = 21; i <= 30; i++)
            await flooded.AppendAsync($"{i}".PadLeft(300_000));

        Assert.Equal(("22", 22, 1), Summary(await Next(skipping)));
        for (int i = 21; i <= 30; i++)
            Assert.Equal(($"{i}".PadLeft(300_000), i, 0), Summary(await Next(late)));
    }

    private static async Task<IAsyncEnumerator<Message<string>>> ReadTwentyAsync(QuorateLog<string> log)
    {
        var records = log.ReadAsync(1).GetAsyncEnumerator();
        for (int i = 1; i <= 20; i++)
        {
            await log.AppendAsync($"{i}");
            Assert.Equal(($"{i}", i, 0), Summary(await Next(records)));
        }
        return records;
    }

    private static (string, long, long) Summary(Message<string> message) => (message.Value, message.Position, message.Missed);

    /// <summary>Cuts the connections of the writers and the reader repeatedly. Every record must arrive once and in order.</summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Cut_connections_leave_no_gap_in_a_log()
    {
        const int Each = 150;
        await using var proxy = new Relay(member.Address);
        await using var one = QuorateClient.Create(proxy.Address);
        await using var two = QuorateClient.Create(proxy.Address);
        var writing = new[] { one, two }
            .Select(
                (client, writer) =>
                    Task.Run(async () =>
                    {
                        for (int i = 0; i < Each; i++)
                            await client.GetLog<int>("cut").AppendAsync(writer * Each + i);
                    })
            )
            .ToArray();
        var read = new List<int>();
        await foreach (var record in two.GetLog<int>("cut").ReadAsync(1))
        {
            read.Add(record.Value);
            Assert.Equal((read.Count, 0), (record.Position, record.Missed));
            if (read.Count % 10 == 0)
                await proxy.CutAgainAsync();
            if (read.Count == 2 * Each)
                break;
        }
        await Task.WhenAll(writing);
        Assert.Equal(Enumerable.Range(0, Each), read.Where(v => v < Each));
        Assert.Equal(Enumerable.Range(Each, Each), read.Where(v => v >= Each));
        Assert.True(proxy.Cuts > 5, $"{proxy.Cuts} cuts");
    }

    [Fact]
    public async Task A_topic_delivers_every_message_published_after_the_subscription()
    {
        await using var client = member.Connect();
        await using var other = member.Connect();
        var topic = client.GetTopic<int>("news");
        await topic.PublishAsync(-1);
        await using var messages = (await other.GetTopic<int>("news").SubscribeAsync()).GetAsyncEnumerator();
        await Task.WhenAll(Enumerable.Range(0, 200).Select(i => topic.PublishAsync(i)));
        var received = new List<int>();
        for (int i = 0; i < 200; i++)
        {
            var message = await Next(messages);
            Assert.Equal((i + 2, 0), (message.Position, message.Missed));
            received.Add(message.Value);
        }
        Assert.Equal(Enumerable.Range(0, 200), received.Order());
    }
}
