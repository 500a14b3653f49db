using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quorate.Cli.Export;
using Quorate.Cli.Tests.Restore;
using Quorate.Migration.Export;
using Quorate.Migration.Files;
using Quorate.Migration.Import;
using Quorate.Primitives;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Cli.Tests.Export;

public sealed class DirectoryExportTests
{
    [Fact]
    [Trait("Tier", "Slow")]
    public async Task A_running_member_is_exported_through_a_backup_and_a_stopped_one_from_its_unchanged_directory()
    {
        await using var cluster = SampleData.CreateCluster();
        var options = cluster.Options("zk/quorate");
        options.JuteMaxBuffer = 2_000_000;
        var member = cluster.Start(options);
        var (live, target, zooCfg) = (cluster.PathOf("live"), cluster.PathOf("zk"), cluster.PathOf("zoo.cfg"));
        await File.WriteAllTextAsync(zooCfg, $"dataDir={target.Replace('\\', '/')}\nclientPort=2181\n");
        await using (var client = await cluster.ConnectAsync(member))
        {
            await client.GetMap<string, int>("m").SetAsync("k", 1);
            await client.Groups.CreateAsync("orders", new() { Partitions = 1 }, CancellationToken.None);
            await CreateAsync(client, "/a", TreeExport.DefaultMaxBuffer - 2);
            var (code, _, warnings) = TestedCommand.Run("export", "--zookeeper-dir", live, "--servers", member.ZooKeeper);
            Assert.True(code == 0, warnings);
            Assert.Contains("are missing", warnings);
            Assert.DoesNotContain("jute.maxbuffer", warnings);
            await CreateAsync(client, "/b", TreeExport.DefaultMaxBuffer - 1);
        }
        Assert.Contains("Stop all members", TestedCommand.Run("export", "--zookeeper-dir", target, "--zoo-cfg", zooCfg).Error);
        await member.DisposeAsync();

        string[] files = Hashes(options.Data);
        var result = TestedCommand.Run("export", "--zookeeper-dir", target, "--zoo-cfg", zooCfg, "--json");
        Assert.True(result.Code == 0, result.Error);
        Assert.Equal(files, Hashes(options.Data));
        Assert.Contains("jute.maxbuffer=1049600", result.Error);
        using var json = JsonDocument.Parse(result.Output);
        Assert.Equal(1, json.RootElement.GetProperty("skippedEntries").GetInt32());
        Assert.Equal("orders", json.RootElement.GetProperty("skippedGroups")[0].GetString());
        var (early, complete) = (ZooKeeperImage.Read(live, live), ZooKeeperImage.Read(target, target));
        Assert.Equal((5, 6), (early.NodeCount, complete.NodeCount));
        Assert.True(early.Position.LastZxid > complete.Position.LastZxid);

        Directory.Delete(Path.Join(target, "version-2"), recursive: true);
        await File.AppendAllTextAsync(zooCfg, "digest.enabled=false\n");
        Assert.Equal(0, TestedCommand.Run("export", "--zookeeper-dir", target, "--zoo-cfg", zooCfg).Code);
        Assert.Equal((true, false), (complete.DigestVerified, ZooKeeperImage.Read(target, target).DigestVerified));
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Schemes_for_which_zoo_cfg_has_no_provider_are_reported()
    {
        await using var cluster = SampleData.CreateCluster();
        var options = cluster.Options("zk/quorate");
        (options.Compatibility.SaslAcls, options.Compatibility.X509) = (true, true);
        var member = cluster.Start(options);
        await using (var client = await cluster.ConnectAsync(member))
        {
            await using var session = client.Session();
            ZnodeAcl[] acl = [new(ZnodeAcl.All, "sasl", "ann"), new(ZnodeAcl.All, "x509", "CN=ann")];
            Assert.Equal(0, (await session.SendAsync(ZnodeRequest.Create(new("/a", [], acl)))).Error);
        }
        await member.DisposeAsync();

        Assert.Equal(["sasl", "x509"], SchemesReportedWith("plain", ""));
        Assert.Equal(["x509"], SchemesReportedWith("sasl", "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"));
        Assert.Equal(["sasl"], SchemesReportedWith("tls", "secureClientPort=2281"));

        string[] SchemesReportedWith(string name, string setting)
        {
            string zooCfg = cluster.PathOf(name + ".cfg");
            File.WriteAllText(zooCfg, $"dataDir={cluster.PathOf("zk").Replace('\\', '/')}\nclientPort=2181\n{setting}\n");
            var result = InProcessCommand.Run(["export", "--zookeeper-dir", cluster.PathOf(name), "--zoo-cfg", zooCfg]);
            Assert.True(result.Code == 0, result.Error);
            return [.. Regex.Matches(result.Error, @"scheme '(\w+)'").Select(static match => match.Groups[1].Value)];
        }
    }

    [Fact]
    public void A_failed_write_leaves_nothing_and_existing_files_are_never_replaced()
    {
        using var folder = new TemporaryDirectory();
        var (directory, position) = (new ExportDirectory(folder.Path), ExportPosition.OfMember(5, 1));
        Assert.Throws<IOException>(() => directory.Write(position, 7, static _ => throw new IOException("No space left on device")));
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));

        string logs = Path.Join(folder.Path, "logs");
        File.WriteAllText(Path.Join(Directory.CreateDirectory(Path.Join(logs, "version-2")).FullName, "log.1"), "");
        Assert.Contains("old transaction logs", Assert.Throws<StorageRefusal>(() => directory.Check(logs)).Message);
        Directory.CreateDirectory(directory.Folder);
        directory.Check(folder.Path);
        directory.Write(position, 7, static file => file.WriteByte(1));
        Assert.Equal("7", File.ReadAllText(Path.Join(folder.Path, "myid")));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(directory.Folder));

        string[] files = Hashes(folder.Path);
        Assert.Throws<StorageRefusal>(() => directory.Check(""));
        Assert.Throws<IOException>(() => directory.Write(position, 8, static file => file.WriteByte(2)));
        Assert.Equal(files, Hashes(folder.Path));
    }

    [Theory]
    [InlineData(3, 0, 4096)]
    [InlineData(3, 4095, 4096)]
    [InlineData(3, 4096, 8192)]
    [InlineData(4096, 0, 8192)]
    public void The_accepted_epoch_exceeds_every_vote_and_the_counter_is_never_zero(long epoch, ulong term, long accepted) =>
        Assert.Equal(new ExportPosition((epoch << 32) + 1, accepted), ExportPosition.OfMember(epoch << 32, term));

    [Fact]
    public void Every_session_keeps_its_timeout_and_a_revoked_one_cannot_reconnect()
    {
        var table = new SessionTable();
        var imported = table.Add(0, 1000, ImportedSessions.PasswordOf(1), default);
        var revoked = table.Add(0, 2000, ImportedSessions.PasswordOf(2), default);
        Session[] opened = [table.Add(128, 3000, 1, default), table.Add(254, 3000, 1, default)];
        table.Revoke(revoked);
        table.BeginRecovery(1, 0);
        var sessions = new ExportedSessions(table);
        Assert.Equal((4, 1, 1000), (sessions.Timeouts.Count, sessions.Resumable, sessions.Timeouts[imported.Id]));
        Assert.False(sessions.Timeouts.ContainsKey(revoked.Id));
        Assert.Equal(2000, sessions.Timeouts[sessions.IdOf(revoked.Id)]);
        Assert.All(opened, session => Assert.True(NodeOwner.IsSession(sessions.IdOf(session.Id))));
    }

    [Theory]
    [InlineData("b:2888:3888", false)]
    [InlineData("c:2888:3888", true)]
    [InlineData("b:2888:3888:observer", true)]
    public void Members_that_differ_from_zoo_cfg_are_reported(string second, bool differs)
    {
        var cluster = new ClusterConfiguration([new(new(1), 1, true, "a:2888"), new(new(2), 2, true, "b:2888")]);
        var source = new ExportSource(new PartitionStateMachine(), new SessionTable(), cluster, default, new ReplicaId(1), []);
        ServerLine[] lines = [ServerLine.Parse(1, "0.0.0.0:2888:3888", out _)!, ServerLine.Parse(2, second, out _)!];
        var report = new DirectoryExportReport(
            source,
            new TreeExport(source.Machine.Tree, new(source.Sessions)),
            new CompatibilityOptions
            {
                DataDir = "/data",
                ServerId = 1,
                Servers = lines,
            },
            ""
        );
        Assert.Equal(differs, report.Warnings().Any(static warning => warning.Contains("server.2=b:2888", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("--data d", "--zookeeper-dir DIR")]
    [InlineData("--zookeeper-dir z --data d --path /app", "cannot be combined")]
    [InlineData("--zookeeper-dir z --data d --backup b", "cannot be combined")]
    [InlineData("--zookeeper-dir z --data d", "contains no member data")]
    public void An_invalid_command_line_is_refused(string arguments, string error)
    {
        var result = InProcessCommand.Run(["export", .. arguments.Split(' ')]);
        Assert.Contains(error, result.Error);
        Assert.Equal(2, result.Code);
    }

    private static async Task CreateAsync(QuorateClient client, string path, int bytes)
    {
        await using var session = client.Session();
        Assert.Equal(0, (await session.SendAsync(ZnodeRequest.Create(new(path, new byte[bytes], [ZnodeAcl.Open])))).Error);
    }

    private static string[] Hashes(string folder) =>
        [
            .. Directory
                .GetFiles(folder, "*", SearchOption.AllDirectories)
                .Order(StringComparer.Ordinal)
                .Select(static file => $"{file} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"),
        ];
}
