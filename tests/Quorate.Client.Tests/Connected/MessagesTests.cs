namespace Quorate.Client.Tests.Connected;

/// <summary>Messages between clients, as users see them, at a real member.</summary>
public class MessagesTests(OneMember member) : IClassFixture<OneMember>
{
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Subscribers_hear_what_is_published_from_then_on_and_a_quick_topic_is_the_same()
    {
        await using QuorateClient one = member.Connect(),
            two = member.Connect();
        using var stop = new CancellationTokenSource(s_long);
        await one.Messages.PublishAsync("news", "too early", stop.Token);
        await using var heard = (await one.Messages.SubscribeAsync<string>("news", stop.Token)).GetAsyncEnumerator(stop.Token);
        var topic = two.GetTopic<string>("news", TopicKind.Quick);
        await using var quick = (await topic.SubscribeAsync(stop.Token)).GetAsyncEnumerator(stop.Token);
        for (int i = 1; i <= 3; i++)
            await topic.PublishAsync($"{i}", stop.Token);
        foreach (var listener in new[] { heard, quick })
            for (int i = 1; i <= 3; i++)
            {
                Assert.True(await listener.MoveNextAsync());
                Assert.Equal(($"{i}", i, 0), (listener.Current.Value, listener.Current.Position, listener.Current.Missed));
            }
    }

    [Fact]
    public async Task A_question_is_answered_or_the_asker_hears_why_not()
    {
        await using QuorateClient asker = member.Connect(),
            one = member.Connect();
        using CancellationTokenSource stop = new(s_long),
            answering = new();
        var nobody = await Assert.ThrowsAsync<QuorateUnavailableException>(() => asker.Messages.AskAsync<int, int>("half", 4));
        Assert.Contains("The topic \"half\" has no handler", nobody.Message, StringComparison.Ordinal);
        var work = one.Messages.AnswerAsync<int, int>(
            "half",
            async (number, cancelled) =>
            {
                if (number < 0)
                    await Task.Delay(Timeout.Infinite, cancelled);
                return number % 2 == 0 ? number / 2 : throw new InvalidOperationException($"{number} is odd");
            },
            answering.Token
        );
        while (await AskAsync(asker, 4) != 2)
            await Task.Delay(10, stop.Token); // it has begun
        var odd = await Assert.ThrowsAsync<QuorateException>(() => asker.Messages.AskAsync<int, int>("half", 5));
        Assert.EndsWith("failed: 5 is odd", odd.Message, StringComparison.Ordinal);
        var late = asker.Messages.AskAsync<int, int>("half", -1, patience: TimeSpan.FromMilliseconds(20));
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => late);
        await answering.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => work);
    }

    [Fact]
    public async Task A_burst_of_small_messages_is_accepted_and_stays_in_order()
    {
        const int Count = 20_000;
        await using var client = member.Connect();
        using var stop = new CancellationTokenSource(s_long);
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
        using var stop = new CancellationTokenSource(s_long);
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
            Task request = client.Messages.AskAsync<byte[], int>("stuck", new byte[250_000], null, s_long, cancel.Token);
            await client.Messages.PublishAsync("other", i, stop.Token);
            await cancel.CancelAsync();
            await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => handlers);
    }

    [Fact]
    public async Task What_does_not_fit_is_refused_with_one_clear_line()
    {
        await using var one = member.Connect();
        var large = await Assert.ThrowsAsync<ArgumentException>(() => one.Messages.PublishAsync("news", new byte[256 * 1024 + 1]));
        Assert.Contains("The message has 262145 bytes. The limit is 262144", large.Message, StringComparison.Ordinal);
        await one.Messages.PublishAsync("news", new byte[256 * 1024]);
        await Assert.ThrowsAsync<ArgumentException>(() => one.Messages.SendAsync("news", 1, to: "nobody's id"));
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
