namespace Quorate.Client.Tests.Queues;

public sealed class DeliveryCheckTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Fact, Trait("Tier", "Slow")]
    public async Task Sending_and_receiving_through_different_primitives_is_reported()
    {
        await using var logged = new LoggedClient(member.Address);
        var client = logged.Client;
        using var stop = new CancellationTokenSource();
        await client.GetQueue<int>("both", 1).EnqueueAsync(1);
        List<Task> waits = [client.GetWorkQueue<int>("both").TakeAsync(stop.Token), client.GetQueue<int>("both", 1).DequeueAsync()];
        await client.Messages.PublishAsync("quick", 1);
        await client.GetTopic<int>("quick", TopicKind.Quick).SubscribeAsync(stop.Token);

        await client.GetQueue<int>("a", 1).EnqueueAsync(1);
        waits.Add(client.GetWorkQueue<int>("a").TakeAsync(stop.Token));
        waits.Add(client.GetQueue<int>("b", 1).DequeueAsync(stop.Token));
        await client.TransactAsync(async (transaction, _) => transaction.Add(client.GetWorkQueue<int>("b"), 1));
        await client.GetTopic<int>("c").SubscribeAsync(stop.Token);
        await client.Messages.PublishAsync("c", 1);
        await client.Messages.SubscribeAsync<int>("d", stop.Token);
        await client.GetTopic<int>("d").PublishAsync(1);

        await Wait.UntilAsync(async () => (await logged.WarningsAsync()).Length >= 4);
        Assert.Equal(["a", "b", "c", "d"], (await logged.WarningsAsync()).Select(static text => text.Split('"')[1]).Order());
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waits));
    }

    [Theory]
    [InlineData(1, 5, DeliveryCheck.MaxNames - 1, 1)]
    [InlineData(1, 5, DeliveryCheck.MaxNames, 0)]
    [InlineData(1, 1, 0, 0)]
    [InlineData(5, 1, 0, 0)]
    public async Task Options_that_only_the_producer_has_are_reported_once(int producer, int worker, int earlierNames, int warnings)
    {
        await using var logged = new LoggedClient(member.Address);
        string name = Guid.NewGuid().ToString();
        for (int i = 0; i < earlierNames; i++)
            logged.Client.DefaultGroup.Deliveries.Sending(Delivery.Topic, $"{i}");

        for (int i = 0; i < 2; i++)
        {
            await logged.Client.GetWorkQueue<int>(name, new() { MaxAttempts = producer }).AddAsync(i);
            await using var item = await logged.Client.GetWorkQueue<int>(name, new() { MaxAttempts = worker }).TakeAsync();
        }

        Assert.Equal(warnings, (await logged.WarningsAsync()).Length);
    }
}
