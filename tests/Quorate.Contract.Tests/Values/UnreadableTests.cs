using System.Text.Json;

namespace Quorate.Contract.Tests.Values;

/// <summary>
/// docs/build/values.md: an unreadable value does not affect the others. The second of three values is a string among numbers.
/// </summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class UnreadableTests(SharedCluster shared) : SharedClusterTest(shared)
{
    private static readonly object[] s_values = [1, "two", 3];
    private static readonly int?[] s_read = [1, null, 3];

    [Theory, MemberData(nameof(Groups))]
    public async Task A_map_is_listed_watched_and_followed(string group)
    {
        var log = new ClientLog();
        var client = Connect(options => options.LoggerFactory = log).GetGroup(group);
        for (int i = 0; i < 3; i++)
            await client.GetMap<string, object>(Name).SetAsync($"k{i}", s_values[i], Stop);
        var map = client.GetMap<string, int>(Name);

        var entries = await map.ReadAllAsync(Stop).ToListAsync(Stop);
        Assert.Equal(s_read, entries.Select(Read));
        var error = Assert.Throws<QuorateUnreadableException>(() => entries[1].Value);
        Assert.Equal((Name, "k1", 5), (error.Primitive, error.Key, error.Bytes.Length));
        Assert.Contains("\"k1\"", error.Message);
        await Assert.ThrowsAnyAsync<JsonException>(() => map.GetAsync("k1", Stop));
        Assert.Equal(s_read, await map.WatchAsync(Stop).Take(3).Select(change => Read(change.Entry!)).ToListAsync(Stop));

        await using var states = map.FollowAsync(Stop).GetAsyncEnumerator(Stop);
        Assert.Equal([1, 3], (await states.NextAsync()).Values);
        Assert.Throws<QuorateUnreadableException>(() => states.Current["k1"]);
        await log.WaitForAsync(2006, "k1");
        await map.SetAsync("k1", 2, Stop);
        Assert.Equal([1, 2, 3], (await states.NextAsync()).Values);
    }

    [Fact]
    public async Task Logs_topics_and_messages_continue()
    {
        var client = Connect();
        var ordered = await client.GetTopic<int>(Name).SubscribeAsync(Stop);
        var quick = await client.Messages.SubscribeAsync<int>(Name, Stop);
        foreach (object value in s_values)
        {
            await client.GetLog<object>(Name).AppendAsync(value, Stop);
            await client.GetTopic<object>(Name).PublishAsync(value, Stop);
            await client.Messages.PublishAsync(Name, value, Stop);
        }
        foreach (var stream in new[] { client.GetLog<int>(Name).ReadAsync(1, Stop), ordered, quick })
        {
            var messages = await stream.Take(3).ToListAsync(Stop);
            Assert.Equal(s_read, messages.Select(message => message.TryGetValue(out int value) ? value : (int?)null));
            Assert.Equal(2L, Assert.Throws<QuorateUnreadableException>(() => messages[1].Value).Key);
        }
    }

    [Fact]
    public async Task A_set_returns_its_readable_items_first()
    {
        var client = Connect();
        foreach (object value in new object[] { 1.5, "two", 3.5 })
            await client.GetSet<object>(Name).AddAsync(value, Stop);
        var set = client.GetSet<double>(Name);

        await using var items = set.ReadAllAsync(Stop).GetAsyncEnumerator(Stop);
        Assert.Equal((1.5, 3.5), (await items.NextAsync(), await items.NextAsync()));
        await Assert.ThrowsAsync<QuorateUnreadableException>(() => items.NextAsync());
        Assert.Equal([1.5, 3.5], (await set.FollowAsync(Stop).FirstAsync(Stop)).Order());
    }

    [Fact]
    public async Task A_queue_keeps_the_item_and_delivers_the_next()
    {
        var client = Connect();
        var any = client.GetQueue<object>(Name, 10);
        foreach (object value in s_values)
            await any.EnqueueAsync(value, Stop);
        var numbers = client.GetQueue<int>(Name, 10);

        Assert.Equal(1, await numbers.DequeueAsync(Stop));
        await Assert.ThrowsAsync<QuorateUnreadableException>(() => numbers.DequeueAsync(Stop));
        Assert.Equal(2, await any.CountAsync(Stop));
        await Wait.UntilAsync(async () =>
            await Record.ExceptionAsync(async () => Assert.Equal(3, await numbers.DequeueAsync(Stop))) is null
        );
        Assert.Equal("two", await client.GetQueue<string>(Name, 10).DequeueAsync(Stop));
    }

    private static int? Read(Entry<string, int> entry) => entry.TryGetValue(out int value) ? value : null;
}
