using Quorate.Cli.Tests.Restore;
using Quorate.Client;
using static Quorate.Cli.Tests.Export.Exports;

namespace Quorate.Cli.Tests.Export;

/// <summary>Tests <c>quorate export --backup</c>.</summary>
public sealed class BackupExportTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private string Output => _directory.PathOf("out.jsonl");

    public void Dispose() => _directory.Dispose();

    /// <summary>Follows "Get one map back" in docs/run/backup.md.</summary>
    [Fact, Trait("Tier", "Slow")]
    public async Task A_deleted_map_comes_back_while_other_data_keeps_its_newer_values()
    {
        await using var cluster = await EmbeddedCluster.StartAsync();
        var client = cluster.Connect();
        var (prices, stock) = (client.GetMap<string, int>("prices"), client.GetMap<string, int>("stock"));
        string backup = _directory.PathOf("cluster.qbak");
        string[] servers = ["--servers", cluster.ConnectionString];
        await prices.SetAsync("apple", 120);
        await client.LoadAsync(
            Lines(
                GroupHeader,
                Map.Replace("\"m\"", "\"prices\""),
                """{"key":"offer","value":9,"ttlMs":9000000,"remainingMs":3000000}""",
                End
            ),
            "default",
            Cli.Export.ExistingData.Merge
        );
        await stock.SetAsync("apple", 1);
        InProcessCommand.Run(["backup", backup, .. servers]).AssertSuccess();
        await client.DeletePrimitiveAsync(QuoratePrimitiveKind.Map, "prices");
        await stock.SetAsync("apple", 2);

        Assert.Equal("exported 2 entries", Export(backup, "--map", "prices").AssertSuccess().Trim());
        InProcessCommand.Run(["load", Output, .. servers]).AssertSuccess();

        Assert.Equal((120, 2), (await prices.GetValueOrDefaultAsync("apple"), await stock.GetValueOrDefaultAsync("apple")));
        Assert.Matches("""{"key":"offer","value":9,"ttlMs":9000000,"remainingMs":(29|30)[0-9]{5}}""", await client.ExportAsync("default"));
    }

    [Theory, InlineData("disk"), InlineData("MEMORY")]
    public void Prepared_transactions_follow_the_decisions_of_the_root(string group)
    {
        Export(SampleData.FirstFormat, "--group", group, "--map", "decided").AssertSuccess();
        Assert.Equal("""{"key":"key","value":1}""", Body(File.ReadAllText(Output))[^1]);
        Assert.Equal(3, Export(SampleData.FirstFormat, "--group", group, "--map", "undecided").Code);
    }

    [Fact]
    public void Names_choose_primitives_of_any_kind()
    {
        Export(SampleData.FirstFormat, "--group", "gossip", "--name", "count").AssertSuccess();
        Assert.Equal(["""{"kind":"counter","name":"count"}""", """{"value":7}"""], Body(File.ReadAllText(Output)));
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task All_data_is_written_as_files_that_another_cluster_loads()
    {
        string all = _directory.PathOf("all");
        InProcessCommand.Run("export", "--backup", SampleData.FirstFormat, "--all", all).AssertSuccess();
        await using var cluster = await EmbeddedCluster.StartAsync();
        var client = cluster.Connect();
        string[] groups = ["cache", "disk", "keyed", "mapped", "memory", "primary"];
        foreach (string group in groups)
            await client.Groups.CreateAsync(group, new QuorateGroupOptions { Partitions = 1 });
        await client.Groups.CreateAsync("gossip", new QuorateGroupOptions { Protocol = "gossip" });

        foreach (string file in Directory.GetFiles(all))
            InProcessCommand.Run("load", file, "--servers", cluster.ConnectionString).AssertSuccess();

        Assert.Equal(groups.Length + 3, Directory.GetFiles(all).Length);
        foreach (var group in SampleData.GroupsOf(client))
            Assert.Equal(SampleData.Entries, await group.GetMap<int, string>("map").CountAsync());
        Assert.Equal(7, await client.GetGossip("gossip").GetCounter("count").GetAsync());
        Assert.Contains("""{"path":"/node","text":"data"}""", await client.ExportAsync("/"));
        Export(SampleData.FirstFormat, "--name", "map").AssertSuccess();
        string fromBackup = File.ReadAllText(Output);
        InProcessCommand.Run("export", Output, "--name", "map", "--servers", cluster.ConnectionString).AssertSuccess();
        Assert.Equal(fromBackup, File.ReadAllText(Output));
    }

    /// <summary>The map is in the first partition, so most faults come after all of its data.</summary>
    [Fact, Trait("Tier", "Slow")]
    public void A_damaged_or_truncated_backup_leaves_no_output()
    {
        byte[] intact = File.ReadAllBytes(SampleData.FirstFormat);
        string backup = _directory.PathOf("damaged.qbak");
        var random = new Random(1);
        foreach (int at in Enumerable.Range(0, 12).Select(_ => random.Next(intact.Length)).Append(0).Append(intact.Length - 1))
        foreach (byte[] damaged in new[] { intact[..at], [.. intact[..at], (byte)(intact[at] ^ 4), .. intact[(at + 1)..]] })
        {
            File.WriteAllBytes(backup, damaged);
            ProcessResult[] results =
            [
                Export(backup, "--map", "map"),
                InProcessCommand.Run("export", "--backup", backup, "--all", _directory.PathOf("all")),
            ];
            Assert.All(results, static result =>
                Assert.Equal((2, true), (result.Code, result.Error.Contains("nothing was exported: the ")))
            );
            Assert.Equal([backup], Directory.GetFileSystemEntries(_directory.Path));
        }
    }

    [Fact]
    public async Task A_partition_that_the_backup_lacks_is_reported()
    {
        string backup = _directory.PathOf("incomplete.qbak");
        await using (var file = File.Create(backup))
            await CopyWithoutAsync(partition: 1, file);

        var result = Export(backup, "--group", "disk");

        Assert.Equal("exported 0 entries, skipped 1", result.AssertSuccess().Trim());
        Assert.StartsWith("""{"skipped":"partition","name":"1",""", Assert.Single(Body(File.ReadAllText(Output))));
    }

    [Theory]
    [InlineData("OUT --map nothing", 3, "the map \"nothing\" does not exist")]
    [InlineData("OUT --name map --name nothing", 3, "the name \"nothing\" does not exist")]
    [InlineData("OUT --path /nothing", 3, "the znode /nothing does not exist")]
    [InlineData("OUT --group nothing", 1, "Its groups are: default, cache,")]
    [InlineData("OUT", 2, "--all DIR")]
    [InlineData("OUT --map map --servers 127.0.0.1:1", 2, "cannot be combined with --servers")]
    [InlineData("OUT --map map --name map", 2, "--name cannot be combined")]
    [InlineData("OUT --all OUT", 2, "cannot be combined with FILE")]
    [InlineData("--all BACKUP", 2, "Name a new directory")]
    [InlineData("BACKUP --map map", 2, "is the backup")]
    [InlineData("", 2, "--zookeeper-dir DIR")]
    public void A_refused_export_changes_no_file(string arguments, int code, string error)
    {
        string backup = _directory.PathOf("cluster.qbak");
        File.Copy(SampleData.FirstFormat, backup);
        var words = arguments
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(w => w.Replace("OUT", Output).Replace("BACKUP", backup));

        var result = InProcessCommand.Run(["export", "--backup", backup, .. words]);

        Assert.Contains(error, result.Error);
        Assert.Equal(code, result.Code);
        Assert.Equal([backup], Directory.GetFileSystemEntries(_directory.Path));
        Assert.Equal(File.ReadAllBytes(SampleData.FirstFormat), File.ReadAllBytes(backup));
    }

    private static async Task CopyWithoutAsync(int partition, Stream destination)
    {
        await using var sample = File.OpenRead(SampleData.FirstFormat);
        var reader = new BackupReader(sample);
        var writer = new BackupWriter(destination);
        await writer.WriteHeaderAsync(reader.Header with { MissingPartitions = [partition] }, default);
        while (reader.Read())
        {
            await (
                reader.Kind switch
                {
                    BackupRecord.GossipChunk => writer.WriteGossipChunkAsync(reader.Group, reader.Content, default),
                    _ when reader.Partition == partition => ValueTask.CompletedTask,
                    BackupRecord.BeginPartition => writer.BeginPartitionAsync(reader.Partition, reader.Snapshot, default),
                    BackupRecord.Slice => writer.WriteSliceAsync(reader.Content, default),
                    _ => writer.EndPartitionAsync(default),
                }
            );
        }
        await writer.CompleteAsync(default);
    }

    private ProcessResult Export(string backup, params string[] arguments) =>
        InProcessCommand.Run(["export", Output, "--backup", backup, .. arguments]);
}
