namespace Quorate.Contract.Tests.Client;

/// <summary>
/// docs/build/messages.md. Killed members are in Interop's MessagesTests, permissions in Client.Tests' UsersTests, and members that do not
/// read or whose link is cut in Runtime.Tests' MessengerTests.
/// </summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class MessagesTests(SharedCluster shared) : SharedClusterTest(shared)
{
    private const int Largest = 256 * 1024;

    [Theory, MemberData(nameof(Groups))]
    public async Task Subscribers_at_every_member_receive_the_messages_of_a_publisher_in_order(string group)
    {
        var topics = Enumerable.Range(0, 3).Select(i => ConnectTo(i).GetGroup(group).GetTopic<int>(Name, TopicKind.Quick)).ToArray();
        var subscriptions = new List<IAsyncEnumerable<Message<int>>>();
        for (int i = 2; i >= 0; i--)
            subscriptions.Add(await topics[i].SubscribeAsync(Stop)); // the publisher's member is the last
        await Task.WhenAll(Enumerable.Range(0, 200).Select(i => topics[0].PublishAsync(i, Stop)));
        foreach (var messages in subscriptions)
            Assert.Equal(Enumerable.Range(0, 200), await messages.Take(200).Select(message => message.Value).ToArrayAsync(Stop));
    }

    [Fact]
    public async Task SendAsync_reaches_one_subscriber_in_turn_or_reports_that_there_is_none()
    {
        var messages = ConnectTo(0).Messages;
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => messages.SendAsync(Name, 0, null, Stop));
        IAsyncEnumerable<Message<int>>[] subscriptions =
        [
            await messages.SubscribeAsync<int>(Name, Stop),
            await ConnectTo(0).Messages.SubscribeAsync<int>(Name, Stop),
        ];
        for (int i = 0; i < 10; i++)
            await messages.SendAsync(Name, i, null, Stop);
        await messages.PublishAsync(Name, -1, Stop);
        var received = await Task.WhenAll(
            subscriptions.Select(subscription =>
                subscription.Select(message => message.Value).TakeWhile(value => value >= 0).ToArrayAsync(Stop).AsTask()
            )
        );
        Assert.Equal(Enumerable.Range(0, 10), received.SelectMany(values => values).Order());
        Assert.All(received, values => Assert.NotEmpty(values));
    }

    [Fact]
    public async Task A_question_can_be_addressed_to_a_client_or_to_a_member()
    {
        var asker = ConnectTo(0);
        foreach (int index in new[] { 1, 2 })
        {
            var answerer = Connect(options => (options.ConnectionString, options.ClientName) = (Cluster[index].Address, Name + index));
            _ = answerer.Messages.AnswerAsync<int, int>(Name, (_, _) => Task.FromResult(index), Stop);
        }
        foreach (int index in new[] { 1, 2 })
        {
            var peer = await asker.Members.WatchAsync(Stop).FirstAsync(peer => peer.Name == Name + index, Stop);
            foreach (string to in new[] { peer.Id, $"{peer.Member}", peer.Id })
                Assert.Equal(index, await AskWhenAnsweredAsync<int, int>(asker, 0, to));
        }
    }

    [Fact]
    public async Task A_question_fails_as_unavailable_if_it_was_not_delivered_and_as_unknown_if_the_answerer_is_slow_or_gone()
    {
        var (asker, answerer) = (ConnectTo(0), ConnectTo(1));
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => asker.Messages.AskAsync<int, int>(Name, 0, null, null, Stop));
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = answerer.Messages.AnswerAsync<int, int>(
            Name,
            async (_, token) =>
            {
                begun.SetResult();
                await Task.Delay(Timeout.Infinite, token);
                return 0;
            },
            Stop
        );
        var first = AskWhenAnsweredAsync<int, int>(asker, 1);
        await begun.Task.WaitAsync(Stop);
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() =>
            asker.Messages.AskAsync<int, int>(Name, 2, null, TimeSpan.FromMilliseconds(100), Stop)
        );

        var second = asker.Messages.AskAsync<int, int>(Name, 3, null, Wait.Timeout, Stop);
        await FlushAsync(asker);
        _ = ConnectTo(2).Messages.AnswerAsync<int, int>(Name, (question, _) => Task.FromResult(-question), Stop);
        Assert.Equal(-4, await AskWhenAnsweredAsync<int, int>(asker, 4, to: "3"));
        await answerer.DisposeAsync();
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => first);
        Assert.Equal(-3, await second); // it had not been begun, so it went to the other answerer
    }

    [Fact]
    public async Task A_message_a_question_and_a_reply_have_at_most_256_KiB()
    {
        var (sender, receiver) = (ConnectTo(0), ConnectTo(0));
        var subscription = await receiver.Messages.SubscribeAsync<byte[]>(Name, Stop);
        _ = ConnectTo(1).Messages.AnswerAsync<byte[], byte[]>(Name, (asked, _) => Task.FromResult(new byte[Largest + asked[0]]), Stop);
        Func<byte[], Task>[] calls =
        [
            value => sender.Messages.PublishAsync(Name, value, Stop),
            value => sender.Messages.SendAsync(Name, value, null, Stop),
            async value => Assert.Equal(Largest, (await AskWhenAnsweredAsync<byte[], byte[]>(sender, value)).Length),
        ];
        foreach (var call in calls)
        {
            await call(new byte[Largest]);
            await Assert.ThrowsAsync<ArgumentException>(() => call(new byte[Largest + 1]));
        }
        Assert.Equal([Largest, Largest], await subscription.Take(2).Select(message => message.Value.Length).ToListAsync(Stop));
        await Assert.ThrowsAsync<QuorateException>(() => AskWhenAnsweredAsync<byte[], byte[]>(sender, [1]));
    }

    [Fact]
    public async Task An_exception_of_any_size_reaches_the_asker_and_the_answerer_continues()
    {
        var client = ConnectTo(0);
        var answering = client.Messages.AnswerAsync<int, int>(
            Name,
            (bytes, _) => bytes == 0 ? Task.FromResult(7) : throw new InvalidDataException(Names.Text(bytes, "bad question")),
            Stop
        );
        foreach (int bytes in new[] { 20, Largest, Largest + 1, 5_000_000 })
        {
            var failure = await Assert.ThrowsAsync<QuorateException>(() => AskWhenAnsweredAsync<int, int>(client, bytes));
            Assert.Contains("bad question", failure.Message);
        }
        Assert.Equal((7, false), (await AskWhenAnsweredAsync<int, int>(client, 0), answering.IsCompleted));
    }

    [Theory]
    [InlineData(1024, 4, 0)]
    [InlineData(1025, 4, 1)]
    [InlineData(8, 128 * 1024, 0)]
    [InlineData(9, 128 * 1024, 1)]
    public async Task A_member_keeps_1024_messages_and_1_MiB_for_a_slow_reader_and_counts_what_it_drops(int count, int bytes, int dropped)
    {
        var messages = ConnectTo(0).Messages;
        var subscription = await messages.SubscribeAsync<byte[]>(Name, Stop);
        await messages.PublishAsync<byte[]>(Name, [], Stop); // the client fetches one batch before it is read
        await Task.WhenAll(Enumerable.Range(0, count).Select(_ => messages.PublishAsync(Name, new byte[bytes], Stop)));
        await using var reader = subscription.GetAsyncEnumerator(Stop);
        Assert.Empty((await reader.NextAsync()).Value);
        Assert.Equal(dropped, (await reader.NextAsync()).Missed);
        for (int i = dropped + 1; i < count; i++)
            Assert.Equal(0, (await reader.NextAsync()).Missed);
    }

    [Fact]
    public async Task A_client_has_at_most_1024_subscriptions()
    {
        var messages = Connect().Messages;
        await Task.WhenAll(Enumerable.Range(0, 1024).Select(i => messages.SubscribeAsync<int>($"{Name}-{i}", Stop)));
        await Assert.ThrowsAsync<InvalidOperationException>(() => messages.SubscribeAsync<int>(Name, Stop));
    }

    /// <summary>Repeats a question until the members know an answerer.</summary>
    private async Task<TReply> AskWhenAnsweredAsync<TRequest, TReply>(QuorateClient client, TRequest request, string? to = null)
    {
        while (true)
        {
            try
            {
                return await client.Messages.AskAsync<TRequest, TReply>(Name, request, to, Wait.Timeout, Stop);
            }
            catch (QuorateUnavailableException)
            {
                await Task.Delay(20, Stop);
            }
        }
    }
}
