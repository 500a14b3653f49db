using Microsoft.AspNetCore.SignalR;

namespace Quorate.Integrations.Tests.Hubs;

public sealed class OutageTests
{
    [Fact]
    public async Task Local_connections_work_during_an_outage_and_the_others_catch_up_after_it()
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        await using QuorateClient nearClient = QuorateClient.Create(cluster.Servers),
            farClient = QuorateClient.Create(cluster.Servers);
        await using var near = await HubServer.StartAsync(nearClient, static o => o.Timeout = TimeSpan.FromSeconds(1));
        await using var far = await HubServer.StartAsync(farClient);
        var remote = await far.ConnectAsync();
        await near.Clients.All.SendAsync("Text", "before");
        await remote.ExpectAsync("before");

        cluster[0].Kill();
        var local = await near.ConnectAsync();
        await near.Groups.AddToGroupAsync(local.Id, "red");
        string[] texts = [.. Enumerable.Range(0, 100).Select(static n => n + new string('x', 10_000))];
        foreach (string text in texts)
            await near.Clients.All.SendAsync("Text", text);
        await local.ExpectAsync(texts);
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => near.Groups.AddToGroupAsync(remote.Id, "red"));
        await using var late = await HubServer.StartAsync(nearClient);
        var newcomer = await late.ConnectAsync();
        await cluster[0].RestartAsync();

        await remote.ExpectAsync(texts);
        await far.Clients.All.SendAsync("Text", "after");
        await local.ExpectAsync("after");
        await Wait.UntilAsync(async () =>
        {
            await far.Clients.Client(newcomer.Id).SendAsync("Text", "welcome");
            return newcomer.Texts.TryRead(out _);
        });
    }

    [Fact]
    public async Task Messages_that_their_sender_no_longer_has_are_reported_as_lost_and_later_ones_arrive_even_if_the_logger_throws()
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        await using QuorateClient nearClient = QuorateClient.Create(cluster.Servers),
            farClient = QuorateClient.Create(cluster.Servers);
        await using var near = await HubServer.StartAsync(nearClient);
        var log = new ThrowingLogger("Quorate.SignalR");
        await using var far = await HubServer.StartAsync(farClient, logging: log);
        var remote = await far.ConnectAsync();
        await near.Groups.AddToGroupAsync(remote.Id, "red");

        cluster[0].Kill();
        for (int i = 0; i < 20; i++)
            await near.Clients.Group("empty").SendAsync("Text", new string('x', 500_000)); // 20 MB in two protocols
        await near.Clients.All.SendAsync("Text", "last");
        await cluster[0].RestartAsync();

        await remote.ExpectAsync("last");
        Assert.True(log.Contains("were lost"));
    }
}
