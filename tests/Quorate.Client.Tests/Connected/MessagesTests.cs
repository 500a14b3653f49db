namespace Quorate.Client.Tests.Connected;

/// <summary>Tests messages between clients against a real member.</summary>
public class MessagesTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Subscribers_and_quick_topics_receive_the_messages_published_after_they_subscribed()
    {
        await using QuorateClient one = member.Connect(),
            two = member.Connect();
        using var stop = new CancellationTokenSource(s_timeout);
        await one.Messages.PublishAsync("news", "too early", stop.Token);
        await using var received = (await one.Messages.SubscribeAsync<string>("news", stop.Token)).GetAsyncEnumerator(stop.Token);
        var topic = two.GetTopic<string>("news", TopicKind.Quick);
        await using var quick = (await topic.SubscribeAsync(stop.Token)).GetAsyncEnumerator(stop.Token);
        for (int i = 1; i <= 3; i++)
            await topic.PublishAsync($"{i}", stop.Token);
        foreach (var listener in new[] { received, quick })
            for (int i = 1; i <= 3; i++)
            {
                Assert.True(await listener.MoveNextAsync());
                Assert.Equal(($"{i}", i, 0), (listener.Current.Value, listener.Current.Position, listener.Current.Missed));
            }
    }

    [Fact]
    public async Task A_request_is_answered_or_fails_with_the_reason()
    {
        await using QuorateClient requester = member.Connect(),
            one = member.Connect();
        using CancellationTokenSource stop = new(s_timeout),
            answering = new();
        var noHandler = await Assert.ThrowsAsync<QuorateUnavailableException>(() => requester.Messages.AskAsync<int, int>("half", 4));
        Assert.Contains("The topic \"half\" has no handler", noHandler.Message, StringComparison.Ordinal);
        var work = one.Messages.AnswerAsync<int, int>(
            "half",
            async (number, canceled) =>
            {
                if (number < 0)
                    await Task.Delay(Timeout.Infinite, canceled);
                return number % 2 == 0 ? number / 2 : throw new InvalidOperationException($"{number} is odd");
            },
            answering.Token
        );
        await Wait.UntilAsync(async () => await AskAsync(requester, 4) == 2); // until the handler is registered
        var odd = await Assert.ThrowsAsync<QuorateException>(() => requester.Messages.AskAsync<int, int>("half", 5));
        Assert.EndsWith("failed: 5 is odd", odd.Message, StringComparison.Ordinal);
        var late = requester.Messages.AskAsync<int, int>("half", -1, null, TimeSpan.FromMilliseconds(20));
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => late);
        await answering.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => work);
    }

    [Fact]
    public async Task A_burst_of_small_messages_is_accepted_and_stays_in_order()
    {
        const int Count = 20_000;
        await using var client = member.Connect();
        using var stop = new CancellationTokenSource(s_timeout);
        var messages = await client.Messages.SubscribeAsync<int>("burst", stop.Token);
        await Task.WhenAll(
            Enumerable
                .Range(1, Count)
                .Select(i => i % 10 == 0 ? client.Messages.PublishAsync("burst", i) : client.Messages.SendAsync("burst", i))
        );
        await foreach (var message in messages)
        {
            Assert.Equal(message.Position, message.Value);
            if (message.Value == Count)
                break;
        }
    }

    [Fact]
    public async Task Canceled_requests_do_not_make_the_member_refuse_later_messages()
    {
        await using var client = member.Connect();
        using var stop = new CancellationTokenSource(s_timeout);
        var handlers = Task.WhenAll(
            Enumerable
                .Range(0, 30)
                .Select(_ =>
                    client.Messages.AnswerAsync<byte[], int>(
                        "stuck",
                        static (_, token) => new TaskCompletionSource<int>().Task.WaitAsync(token),
                        stop.Token
                    )
                )
        );
        for (int i = 0; i < 40; i++)
        {
            using var cancel = new CancellationTokenSource();
            Task request = client.Messages.AskAsync<byte[], int>("stuck", new byte[250_000], null, s_timeout, cancel.Token);
            await client.Messages.PublishAsync("other", i, stop.Token);
            await cancel.CancelAsync();
            await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => handlers);
    }

    [Fact]
    public async Task An_invalid_message_is_refused_with_a_clear_error()
    {
        await using var one = member.Connect();
        var large = await Assert.ThrowsAsync<ArgumentException>(() => one.Messages.PublishAsync("news", new byte[256 * 1024 + 1]));
        Assert.Contains("The message has 262145 bytes. The limit is 262144", large.Message, StringComparison.Ordinal);
        await one.Messages.PublishAsync("news", new byte[256 * 1024]);
        await Assert.ThrowsAsync<ArgumentException>(() => one.Messages.SendAsync("news", 1, to: "not an id"));
        Assert.Throws<NotSupportedException>(() => one.GetTopic<int>("news", TopicKind.Quick).FencedBy(new Fence("lock", 1)));
    }

    private static async Task<int> AskAsync(QuorateClient client, int number)
    {
        try
        {
            return await client.Messages.AskAsync<int, int>("half", number);
        }
        catch (QuorateUnavailableException)
        {
            return 0;
        }
    }
}
