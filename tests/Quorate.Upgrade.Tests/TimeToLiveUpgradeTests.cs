using Xunit.Abstractions;

namespace Quorate.Upgrade.Tests;

/// <summary>Uses permanent writes with members and clients of a release that does not report kept times to live.</summary>
public sealed class TimeToLiveUpgradeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    [Theory, NamedRelease("0.3.0"), Trait("Tier", "Full")]
    public async Task Permanent_writes_work_at_once_and_outlast_the_upgrade_and_a_restore(string release)
    {
        var old = EarlierRelease.Named(release);
        using var cluster = ProcessCluster.Start(3, OldProcesses.ClusterOf(old, output.WriteLine));
        using var limit = new CancellationTokenSource(3 * Wait.Timeout);
        await using var client = QuorateClient.Create(cluster.Servers);
        var map = client.GetMap<string, int>("seats");
        for (int i = 0; i < 3; i++)
        {
            await map.TryUpdatePermanentAsync($"paid{i}", 2, await map.SetAsync($"paid{i}", 1, s_hour, limit.Token), limit.Token);
            await map.SetAsync($"kept{i}", 1, s_hour, limit.Token);
            await client.TransactAsync((tx, token) => tx.RemoveTimeToLiveAsync(map, $"kept{i}", token), limit.Token);
            await map.SetAsync("held", 1, s_hour, limit.Token);
            Assert.Equal("", cluster.Run("map", "put", "seats", "held", "2").Error);
            var refused = await Assert.ThrowsAsync<InvalidOperationException>(ReadInTransactionAsync);
            Assert.Matches("Upgrade all members|release 0.4.0 at every member", refused.Message);
            cluster[i].Program = TestedCommand.Path;
            cluster[i].Restart();
            await cluster[i].WaitUntilServingAsync();
        }
        Wait.Until(() => cluster.Run("map", "put", "seats", "held", "3").Error.Contains("--ttl none", StringComparison.Ordinal));
        string[] olderWrite = [old.Command, "map", "put", "seats", "held", "4", "--servers", cluster.Servers];
        ChildProcess.Run(olderWrite, options: OldProcesses.Options).AssertSuccess();
        Assert.Equal(s_hour, (await ReadInTransactionAsync())!.TimeToLive);
        await AssertRestoredAsync(cluster, limit.Token);

        Task<EntryExpiry?> ReadInTransactionAsync() =>
            client.TransactAsync((tx, token) => tx.GetTimeToLiveAsync(map, "held", token), limit.Token);
    }

    private static async Task AssertRestoredAsync(ProcessCluster cluster, CancellationToken limit)
    {
        string backup = cluster[0].Data + ".backup";
        cluster.Run("backup", backup).AssertSuccess();
        using var restored = ProcessCluster.Start(1);
        restored[0].Kill();
        Directory.Delete(restored[0].Data, recursive: true);
        TestedCommand.Run("restore", backup, "--data", restored[0].Data).AssertSuccess();
        restored[0].Start();

        await using var client = QuorateClient.Create(restored.Servers);
        var map = client.GetMap<string, int>("seats");
        Assert.Equal(7, await map.CountAsync(limit));
        await foreach (var entry in map.ReadAllAsync(limit))
            Assert.Equal(entry.Key == "held" ? s_hour : null, (await map.GetTimeToLiveAsync(entry.Key, limit))!.TimeToLive);
    }
}
