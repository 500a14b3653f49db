using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Quorate.Http.Overview;

namespace Quorate.Cli.Tests.Http;

/// <summary>Tests what the status of real members says after an operator's mistake.</summary>
[Trait("Tier", "Slow")]
public sealed class OperatorMistakeTests
{
    [Fact]
    public async Task The_loss_of_a_majority_is_never_called_an_election()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(3);
        await cluster[2].StopAsync();
        await cluster[3].StopAsync();
        await cluster.WaitForStatusAsync(1, static s => s is { Serving: false, Leader: 0 });
        foreach (int id in new[] { 2, 3 })
        {
            Directory.Delete(cluster[id].Options.Data, recursive: true);
            cluster.Start(cluster[id].Options);
        }

        foreach (int id in new[] { 1, 2, 3 })
        {
            var status = await cluster.WaitForStatusAsync(id, static s =>
            {
                Assert.DoesNotContain("election", s.Summary);
                return s.QuorumLoss.Length > 0;
            });
            Assert.Matches("^the quorum is permanently lost: members 2, 3 .*quorate recover", status.Summary);
        }
    }

    [Fact]
    public async Task An_unreachable_member_does_not_hide_why_another_one_refused_a_change()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(2);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.MapQuorate(cluster[1], "");
        await app.StartAsync();
        await cluster[2].StopAsync();
        await cluster.WaitForStatusAsync(1, static s => s is { Serving: false, Leader: 0 });
        string running = new Uri(app.Urls.First()).Authority;
        string stopped = $"127.0.0.1:{Ports.Free()}";

        foreach (string addresses in new[] { $"{running},{stopped}", $"{stopped},{running}" })
        {
            var (code, _, error) = InProcessCommand.Run("members", "remove", "2", "--http", addresses);

            Assert.Equal(1, code);
            Assert.Matches($"{running}: .*leader", error);
            Assert.Contains($"{stopped}: ", error);
        }
    }

    [Fact]
    public async Task A_register_group_names_the_loss_of_a_majority()
    {
        await using var cluster = new EmbeddedCluster { Configure = static options => options.Protocol = "caspaxos" };
        string list = EmbeddedCluster.MemberList(1, 2);
        Shell.RegisterGroup Start(string data, int id) => StartRegisters(cluster, data, id, list);
        await using var first = Start("1", 1);
        await using (var second = Start("2", 2))
            await cluster.WaitUntilAsync(() => first.IsServing && second.IsServing);

        await using var emptied = Start("empty", 2);

        await cluster.WaitUntilAsync(async () => (await first.StatusAsync()).Summary.StartsWith("the quorum is permanently lost"));
    }

    [Fact]
    public async Task Of_two_register_members_that_ran_alone_only_the_first_serves_with_one_list()
    {
        await using var cluster = new EmbeddedCluster { Configure = static options => options.Protocol = "caspaxos" };
        string list = EmbeddedCluster.MemberList(1, 2);
        foreach (int id in new[] { 1, 2 })
        {
            await using var alone = StartRegisters(cluster, $"{id}", id, list.Split(',')[id - 1]);
            await cluster.WaitUntilAsync(() => alone.IsServing);
        }
        await using var first = StartRegisters(cluster, "1", 1, list);
        await cluster.WaitUntilAsync(() => first.IsServing);

        await using var second = StartRegisters(cluster, "2", 2, list);

        await cluster.WaitUntilAsync(async () => await second.StatusAsync() is { UptimeSeconds: > 5, ClusterConflict.Length: > 0 });
        Assert.False(second.Serving.IsCompleted);
        Assert.True(first.IsServing);
    }

    [Fact]
    public async Task An_emptied_register_member_with_a_short_list_still_waits_with_the_corrected_one()
    {
        await using var cluster = new EmbeddedCluster { Configure = static options => options.Protocol = "caspaxos" };
        string list = EmbeddedCluster.MemberList(1, 2);
        await using var first = StartRegisters(cluster, "1", 1, list);
        await using (var second = StartRegisters(cluster, "2", 2, list))
            await cluster.WaitUntilAsync(() => first.IsServing && second.IsServing);
        static bool IsUnwanted(MemberStatus s) => !s.Serving && s.ClusterConflict.Contains("expects its own members");
        await using (var emptied = StartRegisters(cluster, "empty", 2, list.Split(',')[1]))
            await cluster.WaitUntilAsync(async () => IsUnwanted(await emptied.StatusAsync()));

        await using var corrected = StartRegisters(cluster, "empty", 2, list);

        await cluster.WaitUntilAsync(async () => await corrected.StatusAsync() is { UptimeSeconds: > 5 } status && IsUnwanted(status));
        Assert.False(corrected.Serving.IsCompleted);
    }

    [Fact]
    public async Task A_member_that_was_never_added_and_its_cluster_name_the_command()
    {
        await using var cluster = new EmbeddedCluster();
        string list = EmbeddedCluster.MemberList(1, 2);
        await cluster.WaitUntilReadyAsync(cluster.Start(cluster.Options("1", 1, list.Split(',')[0])));

        cluster.Start(cluster.Options("2", 2, list));

        foreach (int id in new[] { 1, 2 })
            await cluster.WaitForStatusAsync(id, s => s.Summary.Contains($"`quorate members add 2 {list.Split('=')[^1]}`"));
    }

    [Fact]
    public async Task A_member_that_starts_empty_beside_data_of_another_storage_level_warns()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(1);
        await cluster[1].StopAsync();
        var options = cluster[1].Options;
        options.Storage = "memory";

        cluster.Start(options);

        await cluster.WaitForStatusAsync(1, static s => s is { Serving: true, Level: "warning" } && s.Summary.Contains("set storage=disk"));
        var snapshot = new StatusSnapshot(default, await cluster[1].StatusAsync(), []);
        Assert.Contains("storage level memory", AdviceTable.Of(snapshot).Headline?.Text);
    }

    [Fact]
    public async Task The_status_of_members_of_two_clusters_fails()
    {
        await using var first = await ProcessCluster.StartAsync(1);
        await using var second = await ProcessCluster.StartAsync(1);

        var result = TestedCommand.Run("status", "--servers", $"{first.Servers},{second.Servers}");

        Assert.Equal(1, result.Code);
        Assert.Contains("these members belong to different clusters", result.Error);
    }

    [Fact]
    public async Task Flushing_the_log_waits_for_the_events_before_it_and_never_for_a_full_queue()
    {
        var events = new Hosting.EventLogQueue();
        var logger = new Microsoft.Extensions.Logging.Testing.FakeLogger();
        events.Log(LogEvent.Started, Severity.Info, "first");
        var flushed = events.FlushAsync();
        for (int i = 2; i < Hosting.EventLogQueue.Capacity; i++)
            events.Log(LogEvent.Protocol, Severity.Info, "later");

        Assert.True(events.FlushAsync().IsCompleted);
        Assert.False(flushed.IsCompleted);
        events.End();
        var writer = new Hosting.EventLogWriter(logger, static () => 1);
        writer.Start(events);
        await writer.FinishAsync();

        Assert.True(flushed.IsCompleted);
        Assert.Equal(Hosting.EventLogQueue.Capacity - 1, logger.Collector.Count);
    }

    private static Shell.RegisterGroup StartRegisters(EmbeddedCluster cluster, string data, int id, string list)
    {
        var group = new Shell.RegisterGroup(
            cluster.Options(data, id, list),
            new Microsoft.Extensions.Logging.Testing.FakeLogger(cluster.Log)
        );
        group.Start();
        return group;
    }
}
