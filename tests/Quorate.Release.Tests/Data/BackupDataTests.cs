using System.Text.RegularExpressions;

namespace Quorate.Release.Tests.Data;

/// <summary>Restores the backups and loads the exports of earlier releases, and checks the data with their Stored programs.</summary>
[Trait("Tier", "Slow")]
public class BackupDataTests
{
    public static TheoryData<string, string> Backups => Recorded.Files("typed", ".qbak").InThisTier();

    public static TheoryData<string, string> AllBackups => Recorded.Files("typed", ".qbak");

    public static TheoryData<string, string> Exports => Recorded.Files("typed", ".jsonl").InThisTier();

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

        Assert.Equal(recorded.Lines, await StoredProgram.RunAsync(release, "show", cluster, recorded.Groups));
    }

    /// <summary>Each release has exported the group right after it took the backup.</summary>
    [Theory, MemberData(nameof(AllBackups))]
    public void The_export_of_an_earlier_backup_equals_that_of_its_release(string release, string name)
    {
        string backup = Recorded.PathOf(release, $"typed/{name}.qbak");
        using var directory = new TemporaryDirectory();

        TestedCommand.Run("export", "--backup", backup, "--all", directory.PathOf("all")).AssertSuccess();

        Assert.Equal(LinesOf(Recorded.PathOf(release, "typed/group-k.jsonl")), LinesOf(directory.PathOf("all/group-k.jsonl")));

        static string[] LinesOf(string file) => Regex.Replace(File.ReadAllText(file), "\"(remaining|delay)Ms\":[0-9]+", "").Split('\n');
    }

    [Theory, MemberData(nameof(Exports))]
    public async Task An_export_of_an_earlier_release_is_loaded(string release, string name)
    {
        const string reader = "0.2.0"; // Later Stored programs also read a map's history, which an export omits.
        await using var cluster = await EmbeddedCluster.StartAsync();
        string[] servers = ["--servers", cluster.ConnectionString];
        TestedCommand.Run(["groups", "create", "copy", "--partitions", "3", "--partition-by", "key", .. servers]).AssertSuccess();
        await StoredProgram.RunAsync(reader, "fill", cluster, []); // Writes only the cache entry and the keys, which are not part of a group's export.

        string export = Recorded.PathOf(release, $"typed/{name}.jsonl");
        TestedCommand.Run(["load", export, "--group", "copy", "--multimap-key", "multi=string", .. servers]).AssertSuccess();

        // A load does not preserve versions, and the fencing tokens of different groups are not comparable.
        var expected = RecordedCluster.LinesWithoutVersions(reader, "copy");
        var printed = (await StoredProgram.RunAsync(reader, "show", cluster, ["copy"])).Select(RecordedCluster.WithoutVersion);
        Assert.Equal(expected.Where(IsComparable), printed.Where(IsComparable));

        static bool IsComparable(string line) => !line.StartsWith("copy tokens go on:", StringComparison.Ordinal);
    }
}
