using Quorate.Cli.Export;
using Quorate.Client;
using Quorate.Commands;
using static Quorate.Cli.Tests.Export.Exports;

namespace Quorate.Cli.Tests.Export;

/// <summary>Export, load and delete treat a state machine as one thing.</summary>
[Trait("Tier", "Slow")]
public sealed class MachineExportTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private EmbeddedCluster _cluster = null!;
    private QuorateClient _client = null!;

    public async Task InitializeAsync()
    {
        _cluster = await EmbeddedCluster.StartAsync();
        _client = _cluster.Connect();
        for (int i = 0; i < 3; i++)
            await AddAsync(_client);
    }

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_load_replaces_a_machine_that_has_advanced_but_neither_merges_it_nor_changes_an_open_one()
    {
        string export = await _client.ExportAsync("default");
        await AddAsync(_client);
        await _client.LoadAsync(export, "default", ExistingData.Replace);
        Assert.Equal(4, await AddAsync(_client));

        await AssertRefusedAsync(export, default, "already exists");
        await AssertRefusedAsync(export, ExistingData.Merge, "already exists");
        await using var open = await _client.OpenStateMachineAsync<Tally>("tally");
        await AssertRefusedAsync(export, ExistingData.Replace, open.CopyName);
    }

    [Theory]
    [InlineData("tally", false)]
    [InlineData("tally", true)]
    [InlineData("tally:state-machine", false)]
    [InlineData("tally:state-machine:use-reserve", true)]
    public async Task A_name_exports_the_whole_machine_and_nothing_else(string name, bool fromBackup)
    {
        var (file, backup) = (_directory.PathOf("out.jsonl"), _directory.PathOf("backup"));
        await _client.GetCounter("other").IncrementAsync();
        Run("groups", "create", "copy", "--partitions", "3", "--partition-by", "key").AssertSuccess();
        Run("backup", backup).AssertSuccess();
        (
            fromBackup ? InProcessCommand.Run("export", file, "--name", name, "--backup", backup) : Run("export", file, "--name", name)
        ).AssertSuccess();
        Run("load", file, "--group", "copy").AssertSuccess();
        Assert.Equal(4, await AddAsync(_client.GetGroup("copy")));
        Assert.DoesNotContain("other", await File.ReadAllTextAsync(file));
    }

    [Theory, InlineData("variable"), InlineData("map"), InlineData("log")]
    public async Task A_file_that_lacks_a_part_is_refused(string kind)
    {
        string[] lines = Body(await _client.ExportAsync("default"));
        int start = Array.FindIndex(lines, line => line.StartsWith($"{{\"kind\":\"{kind}\"", StringComparison.Ordinal));
        var rest = lines.Skip(start + 1).SkipWhile(static line => !line.StartsWith("{\"kind\"", StringComparison.Ordinal));
        await AssertRefusedAsync(Lines([GroupHeader, .. lines[..start], .. rest, End]), ExistingData.Replace, "only a part");
        Assert.Equal(4, await AddAsync(_client));
    }

    [Fact]
    public async Task An_export_reports_a_machine_that_lacks_a_part()
    {
        await _client.GetMap<string, byte[]>("tally:state-machine").DeleteAsync();
        Assert.Contains("""{"skipped":"state machine","name":"tally",""", await _client.ExportAsync("default"));
    }

    [Fact]
    public async Task An_export_fails_if_the_machine_is_trimmed_meanwhile()
    {
        var group = new AdvancingGroup(await GroupData.OpenAsync((ConnectedClient)_client, "default"), () => AddAsync(_client));
        using var file = new ExportWriter(new MemoryStream(), TextWriter.Null, "group", "default");
        Assert.Contains("was trimmed", (await Assert.ThrowsAsync<CommandException>(new GroupExport(group, file).ExportAllAsync)).Message);
    }

    [Theory]
    [InlineData("log", "tally:state-machine")]
    [InlineData("map", "tally:state-machine")]
    [InlineData("variable", "tally:state-machine:use-reserve")]
    public async Task Deleting_a_part_deletes_the_machine_unless_a_copy_is_open(string kind, string name)
    {
        await using (await _client.OpenStateMachineAsync<Tally>("tally"))
            Assert.Contains("Close all copies", Run("delete", kind, name, "--yes").Error);
        Assert.Equal("deleted state machine tally in group default", Run("delete", kind, name, "--yes").AssertSuccess().Trim());
        Assert.Empty(await _client.ListPrimitivesAsync().ToListAsync());
        Assert.Equal(1, await AddAsync(_client));
    }

    private static async Task<int> AddAsync(QuorateGroup group)
    {
        await using var tally = await group.OpenStateMachineAsync<Tally>("tally");
        return await tally.ExecuteAsync(new Add());
    }

    private async Task AssertRefusedAsync(string export, ExistingData existing, string reason) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<CommandException>(() => _client.LoadAsync(export, "default", existing))).Message);

    private ProcessResult Run(params string[] arguments) => InProcessCommand.Run([.. arguments, "--servers", _cluster.ConnectionString]);

    /// <summary>Lets two snapshots be stored before the log is read.</summary>
    private sealed class AdvancingGroup(IGroupSource inner, Func<Task> advance) : IGroupSource
    {
        public string Name => inner.Name;

        public bool IsGossip => false;

        public string ListCommand => inner.ListCommand;

        public IAsyncEnumerable<(QuoratePrimitiveKind Kind, string Name)> ListAsync() => inner.ListAsync();

        public async IAsyncEnumerable<EntryPage> ReadAsync(PrimitiveHeading primitive, int pageEntries)
        {
            for (int i = 0; i < 2 && primitive.IsSequence; i++)
                await advance();
            await foreach (var page in inner.ReadAsync(primitive, pageEntries))
                yield return page;
        }
    }

    private sealed record Add : IStateMachineCommand<int>;

    private sealed class Tally
    {
        private int _count;

        public int Apply(Add _) => ++_count;
    }
}
