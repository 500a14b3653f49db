using System.Text.Json;
using Quorate.Cli.Import;
using Quorate.Cli.Serve;
using Quorate.Tests.Migration;
using static Quorate.Tests.Migration.ServerFiles;

namespace Quorate.Cli.Tests.Import;

public sealed class DryRunTests
{
    [Fact]
    [Trait("Tier", "Slow")]
    public void A_dry_run_reports_the_data_and_changes_nothing()
    {
        using var files = new ServerFiles("3.9.4");
        string config = Configure(files);
        var before = Listing(files);
        var (code, output, error) = TestedCommand.Run("import", "--zoo-cfg", config, "--dry-run", "--json", "--scratch", files.Root);
        Assert.True(code == 0, output + error);
        var report = JsonElement.Parse(output);
        Assert.Equal(files.Expected.Count(line => line[0] == '/'), report.GetProperty("nodes").GetInt32());
        Assert.Equal(files.Expected.Count(line => line[0] == 's'), report.GetProperty("sessions").GetInt32());
        Assert.True(report.GetProperty("digestVerified").GetBoolean());
        Assert.Equal(JsonValueKind.Number, report.GetProperty("estimatedMs").ValueKind);
        Assert.Equal(before, Listing(files));
    }

    [Fact]
    public void A_client_address_of_another_machine_is_reported()
    {
        using var files = new ServerFiles("3.9.4");
        Assert.Contains("cannot listen on 192.0.2.1", string.Concat(Run(files, sets: "zookeeper=192.0.2.1:2181").Warnings));
    }

    [Fact]
    public void Without_the_flag_the_command_points_to_serve()
    {
        var (code, _, error) = InProcessCommand.Run("import");
        Assert.Equal(2, code);
        Assert.Contains("quorate serve --zoo-cfg FILE --import", error);
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public void Problems_of_the_settings_and_the_data_are_listed_together()
    {
        using var files = new ServerFiles();
        files.WriteLog(Create(1, "/large", new string('x', 2 << 20)));
        var (code, output, _) = TestedCommand.Run(
            "import",
            "--dry-run",
            "--zoo-cfg",
            Configure(files, "authProvider.1=com.example.Provider")
        );
        Assert.Equal(1, code);
        Assert.Matches("problem: .*authProvider", output);
        Assert.Contains("problem: The node /large", output);
    }

    [Fact]
    public void Missing_data_a_full_disk_and_a_gap_are_problems()
    {
        using var files = new ServerFiles();
        Assert.Contains("contains no ZooKeeper data", Assert.Single(Run(files).Problems));
        files.WriteLog(OpenSession(1));
        long needed = Run(files).DiskBytes;
        Assert.Empty(Run(files, free: needed).Problems);
        Assert.Contains("Free some space", Assert.Single(Run(files, free: needed - 1).Problems));
        Assert.Contains("--scratch", Run(files, free: 1).Problems[^1]);
        Assert.Contains(files.WriteLog(OpenSession(3)), Assert.Single(Run(files).Problems));
    }

    [Fact]
    public void Short_sessions_and_unusable_ACL_entries_are_warnings()
    {
        using var files = new ServerFiles();
        string[] acls = ["sasl:alice", "sasl:bob", "x509:CN=carol", "token:secret", "digest:dave:hash"];
        files.WriteLog([OpenSession(1, timeout: 1), .. acls.Select((acl, i) => Create(i + 2, $"/n{i}", acl: acl))]);
        File.WriteAllText(
            files.PathOf("jaas"),
            "Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_alice=\"a\"; };"
        );
        var report = Run(files, sets: "jaasFile=" + files.PathOf("jaas"));
        string warnings = string.Join('\n', report.Warnings);
        Assert.Empty(report.Problems);
        Assert.Matches(@"sasl:bob.*/n1\.\n.*x509:CN=carol.*\n.*token:\*\*\*.*\n.*time of the import: 1\.", warnings);
        Assert.DoesNotMatch("alice|secret|/n4", warnings);
        Assert.Contains("sasl:alice, because SASL is not configured", string.Concat(Run(files).Warnings));
        Assert.DoesNotContain("ACL entry", string.Concat(Run(files, sets: "checkAcls=false").Warnings));
    }

    private static DryRunReport Run(ServerFiles files, long free = long.MaxValue, params string[] sets) =>
        new DryRun(ServeSettings.Read(null, [], sets, [], Configure(files)), files.Root, _ => free).Run([], default);

    private static string Configure(ServerFiles files, string more = "")
    {
        string path = Path.Combine(files.Root, "zoo.cfg");
        File.WriteAllLines(path, ["dataDir=" + files.Root.Replace('\\', '/'), "clientPort=21500", "clientPortAddress=127.0.0.1", more]);
        return path;
    }

    private static (string, DateTime)[] Listing(ServerFiles files) =>
        [
            .. Directory
                .GetFileSystemEntries(files.Root, "*", SearchOption.AllDirectories)
                .Order()
                .Select(f => (f, File.GetLastWriteTime(f))),
        ];
}
