namespace Quorate.Release.Tests.Data;

/// <summary>
/// Opens the data directories, backups and exports of earlier releases. The Stored program of each release, compiled with the current
/// client, must print the lines that it printed with that release.
/// </summary>
[Trait("Tier", "Slow")]
public class TypedDataTests
{
    public static TheoryData<string, string> Clusters => Recorded.Files("typed", ".tar.xz", static name => !name.EndsWith("totem"));

    public static TheoryData<string, string> TotemClusters => Recorded.Files("typed", ".tar.xz", static name => name.EndsWith("totem"));

    public static TheoryData<string, string> Backups => Recorded.Files("typed", ".qbak");

    public static TheoryData<string, string> Exports => Recorded.Files("typed", ".jsonl");

    [Theory, MemberData(nameof(Clusters))]
    public async Task A_cluster_keeps_the_typed_data_of_an_earlier_release(string release, string name)
    {
        var recorded = RecordedCluster.Read(release, name);
        await using var cluster = new EmbeddedCluster();
        await cluster.StartMembersAsync(
            cluster.Unpack(Recorded.PathOf(release, $"typed/{name}.tar.xz"), recorded.Members, recorded.Arguments)
        );

        Assert.Equal(recorded.Lines, RunStored(release, "show", cluster, recorded.Groups));
    }

    [Theory, MemberData(nameof(TotemClusters)), Trait("Category", "Exclusive")]
    public Task A_totem_cluster_keeps_the_typed_data_of_an_earlier_release(string release, string name) =>
        A_cluster_keeps_the_typed_data_of_an_earlier_release(release, name);

    [Theory, MemberData(nameof(Backups))]
    public async Task A_backup_of_an_earlier_release_is_restored(string release, string name)
    {
        var recorded = RecordedCluster.Read(release, name);
        string backup = Recorded.PathOf(release, $"typed/{name}.qbak");
        await using var cluster = new EmbeddedCluster();
        var options = cluster.Options("restored");
        options.MaxSessionTimeout = 4000; // A restored cluster refuses clients for this long.

        TestedCommand
            .Run(
                "restore",
                backup,
                "--data",
                options.Data,
                "--set",
                $"segmentBytes={options.SegmentBytes}",
                "--set",
                "maxSessionTimeout=4000"
            )
            .AssertSuccess();
        await cluster.StartMembersAsync([options]);

        Assert.Equal(recorded.Lines, RunStored(release, "show", cluster, recorded.Groups));
    }

    [Theory, MemberData(nameof(Exports))]
    public async Task An_export_of_an_earlier_release_is_loaded(string release, string name)
    {
        await using var cluster = await EmbeddedCluster.StartAsync();
        string[] servers = ["--servers", cluster.ConnectionString];
        TestedCommand.Run(["groups", "create", "copy", "--partitions", "3", "--partition-by", "key", .. servers]).AssertSuccess();
        RunStored(release, "fill", cluster, []); // Writes only the cache entry and the keys, which are not part of a group's export.

        string export = Recorded.PathOf(release, $"typed/{name}.jsonl");
        TestedCommand.Run(["load", export, "--group", "copy", "--multimap-key", "multi=string", .. servers]).AssertSuccess();

        // A load does not preserve versions, and the fencing tokens of different groups are not comparable.
        var expected = RecordedCluster.LinesWithoutVersions(release, "copy");
        var printed = RunStored(release, "show", cluster, ["copy"]).Select(RecordedCluster.WithoutVersion);
        Assert.Equal(expected.Where(IsComparable), printed.Where(IsComparable));

        static bool IsComparable(string line) => !line.StartsWith("copy tokens go on:", StringComparison.Ordinal);
    }

    private static string[] RunStored(string release, string verb, EmbeddedCluster cluster, string[] groups)
    {
        string program = Path.Join(AppContext.BaseDirectory, "stored", EarlierRelease.Named(release).Build);
        return ChildProcess.Run([program, verb, cluster.ConnectionString, .. groups], 180).AssertSuccess().TrimEnd('\n').Split('\n');
    }
}
