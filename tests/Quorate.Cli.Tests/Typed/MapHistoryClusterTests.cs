using Quorate.Backups;
using Quorate.Cli.Tests.Restore;

namespace Quorate.Cli.Tests.Typed;

/// <summary>Tests the history of a map together with failures, backups, permissions and a full memory budget.</summary>
[Trait("Tier", "Slow")]
public sealed class MapHistoryClusterTests
{
    [Theory]
    [InlineData("raft")]
    [InlineData("totem")]
    public async Task A_history_outlasts_the_killing_of_every_member(string protocol)
    {
        using var cluster = ProcessCluster.Start(3, new ClusterOptions { Protocol = protocol });
        await using var client = QuorateClient.Create(cluster.Servers);
        var map = client.GetMap<string, int>("settings");
        await map.History.EnableAsync();
        foreach (int index in (int[])[0, 1, 2])
            TestedCommand.Run("map", "put", "settings", "rate", $"{index}", "--servers", cluster[index].Address).AssertSuccess();
        var before = await map.History.ReadAllAsync().ToListAsync();

        foreach (int index in (int[])[0, 1, 2])
            cluster[index].Kill();
        foreach (int index in (int[])[0, 1, 2])
            cluster[index].Start();
        using var patience = new CancellationTokenSource(Wait.Timeout);

        Assert.Equal(before, await map.History.ReadAllAsync(patience.Token).ToListAsync());
        Assert.Equal(3, before.Select(static change => change.ProcessId).Distinct().Count());
        await map.History.UndoAsync("rate", patience.Token);
        Assert.Equal(1, await map.GetValueOrDefaultAsync("rate"));
    }

    [Fact]
    public async Task A_restored_backup_has_the_history_and_continues_it()
    {
        await using var cluster = SampleData.CreateCluster();
        using var backup = new MemoryStream();
        var old = cluster.Start(cluster.Options("old"));
        await using (var writer = await cluster.ConnectAsync(old))
        {
            var written = writer.GetMap<string, int>("settings");
            await written.SetAsync("rate", 1);
            await written.History.EnableAsync();
            await written.RemoveAsync("rate");
            await writer.BackupAsync(backup);
        }
        await old.StopAsync();
        backup.Position = 0;
        new ClusterRestore(cluster.Options("new")).Run(backup);

        await using var client = await cluster.ConnectAsync(cluster.Start(cluster.Options("new")));
        var map = client.GetMap<string, int>("settings");
        await map.History.UndoAsync("rate");
        Assert.Equal([1, null], await map.History.ReadAllAsync().Select(static change => change.After?.Value).ToListAsync());
    }

    [Fact]
    public async Task Reading_needs_read_changing_needs_write_and_an_undo_needs_both()
    {
        using var directory = new TemporaryDirectory();
        string secret = QuickSecret.Of("right");
        await File.WriteAllTextAsync(
            directory.PathOf("users"),
            $"ann {secret} read=s write=s\nreader {secret} read=s\nwriter {secret} write=s\n"
        );
        await using var cluster = await EmbeddedCluster.StartAsync(1, o =>
            (o.Users, o.AuditLog) = (directory.PathOf("users"), directory.PathOf("audit"))
        );
        await using QuorateClient ann = Connect("ann"),
            reader = Connect("reader"),
            writer = Connect("writer");
        await HistoryOf(writer).EnableAsync();
        await writer.GetMap<int, int>("s").SetAsync(1, 1);

        Func<Task>[] refused =
        [
            () => HistoryOf(reader).EnableAsync(),
            () => HistoryOf(reader).UndoAsync(1),
            () => HistoryOf(reader).PurgeAsync(1),
            () => HistoryOf(reader).DisableAsync(),
            () => HistoryOf(writer).ReadAllAsync().ToListAsync().AsTask(),
            () => HistoryOf(writer).UndoAsync(1),
        ];
        await Assert.AllAsync(refused, Assert.ThrowsAsync<QuorateNotAllowedException>);
        await HistoryOf(ann).UndoAsync(1);
        Assert.Equal(["ann", "writer"], await HistoryOf(reader).ReadAsync(1).Select(static change => change.User).ToListAsync());
        await HistoryOf(ann).PurgeAllAsync();
        await Wait.UntilAsync(async () =>
            (await File.ReadAllTextAsync(directory.PathOf("audit"))).Contains("map purgehistory", StringComparison.Ordinal)
        );

        QuorateClient Connect(string user) => QuorateClient.Create($"{cluster.ConnectionString};user={user};password=right");
        static QuorateMapHistory<int, int> HistoryOf(QuorateClient client) => client.GetMap<int, int>("s").History;
    }

    [Fact]
    public async Task The_history_of_a_key_is_listed_while_another_partition_is_unavailable()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(3, static o => o.Groups = "one=3:replicas=1:partition-by=key");
        await using var client = cluster.Connect();
        var map = client.GetGroup("one").GetMap<string, int>("m");
        string[] keys = [.. Enumerable.Range(0, 30).Select(static i => $"k{i}")];
        await map.History.EnableAsync();
        await Task.WhenAll(keys.Select(key => map.SetAsync(key, 1)));
        await cluster[3].StopAsync();

        var answered = await Task.WhenAny(keys.Select(key => map.GetAsync(key).ContinueWith(_ => key, TaskScheduler.Default)));

        var listed = TestedCommand.Run("map", "history", "list", "m", await answered, "--group", "one", "--servers", cluster[1].ZooKeeper);
        Assert.Contains("added", listed.AssertSuccess());
    }

    [Fact]
    public async Task A_history_leaves_the_last_fifth_of_the_budget_to_other_data()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(1, static o => o.MemoryBudget = 32 * 1024 * 1024);
        await using var client = cluster.Connect();
        var map = client.GetMap<int, int>("m");
        foreach (int[] keys in Enumerable.Range(0, 100_000).Chunk(2_000))
            await Task.WhenAll(keys.Select(key => map.SetAsync(key, 1)));
        await map.History.EnableAsync();

        await map.DeleteAsync();

        Assert.NotNull((await map.History.GetStatusAsync())!.LastUnrecorded);
        await client.GetMap<int, byte[]>("other").SetAsync(1, new byte[100_000]);
    }

    [Fact]
    public async Task A_full_budget_blocks_neither_a_delete_nor_lower_limits_nor_a_purge()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(1, static o => o.MemoryBudget = 32 * 1024 * 1024);
        await using var client = cluster.Connect();
        var map = client.GetMap<int, byte[]>("m");
        await map.History.EnableAsync(new() { ChangesPerKey = 1_000 });
        for (int i = 0; i < 100; i++)
            await map.SetAsync(0, new byte[100_000]);
        await Assert.ThrowsAsync<QuorateUnavailableException>(async () =>
        {
            for (int i = 0; i < 1_000; i++)
                await client.GetMap<int, byte[]>("other").SetAsync(i, new byte[100_000]);
        });

        Assert.True(await map.RemoveAsync(0));

        Assert.Equal(100, await map.History.ReadAllAsync().CountAsync());
        Assert.NotNull((await map.History.GetStatusAsync())!.LastUnrecorded);
        await map.History.EnableAsync(new() { ChangesPerKey = 99 });
        Assert.Equal(99, await map.History.PurgeAllAsync());
        await cluster.WaitUntilAsync(async () => await Record.ExceptionAsync(() => map.SetAsync(2, new byte[100_000])) is null);
    }
}
