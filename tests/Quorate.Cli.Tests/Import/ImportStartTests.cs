using System.Net;
using System.Net.Sockets;
using Quorate.Backups;
using Quorate.Cli.Tests.Restore;
using Quorate.Commands;
using Quorate.Migration.Export;
using Quorate.Migration.Import;
using Quorate.Shell;
using Quorate.ZooKeeper;

namespace Quorate.Cli.Tests.Import;

[Trait("Tier", "Slow")]
public sealed class ImportStartTests
{
    private const int NoNode = -101,
        NodeExists = -110,
        Ephemeral = 1,
        Sequential = 2;

    [Fact]
    public async Task Sessions_continue_over_TLS_links_with_members_that_were_behind_or_empty()
    {
        await using var cluster = SampleData.CreateCluster();
        using var authority = new Authority();
        string list = EmbeddedCluster.MemberList(1, 2, 3);
        SampleServer.Write(cluster.PathOf("1"), SampleServer.Zxid - 1, sessions: []);
        SampleServer.Write(cluster.PathOf("3"), dataBytes: 1_048_000);
        var all = Enumerable
            .Range(1, 3)
            .Select(id =>
            {
                var options = Importing(cluster, id, list);
                (options.TlsCertificate, options.TlsAuthority, options.TlsMembers) = (authority.Issue($"m{id}"), authority.File, "true");
                return cluster.Start(options);
            })
            .ToArray();
        await cluster.WaitUntilReadyAsync(all);
        using var session = new ResumedSession(all[0].ZooKeeper, SampleServer.Sessions[0]);
        var created = session.Send(OpCode.Create, "/app/n", "", 1, 31, "world", "anyone", Sequential);
        Assert.EndsWith("/app/n0000000040", created.Body, StringComparison.Ordinal);
        Assert.True(created.Zxid >> 32 > SampleServer.Zxid >> 32);
        foreach (long id in SampleServer.Sessions[1..])
        {
            using var other = new ResumedSession(all[1].ZooKeeper, id);
            Assert.Equal(0, session.Send(OpCode.SetData, $"/locks/{id:x}", "", 3).Error);
            Assert.Equal(0, other.Send(OpCode.Create, "/held", "", 1, 31, "world", "anyone", Ephemeral).Error);
            other.Send(OpCode.CloseSession);
            Assert.Equal(NoNode, session.Send(OpCode.Delete, $"/locks/{id:x}", -1).Error);
        }
        // Only the child watch has missed a change.
        var missed = session.Send(OpCode.SetWatches, SampleServer.Zxid, 1, "/app", 0, 1, "/locks");
        Assert.EndsWith("/locks", missed.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_directory_is_marked_during_an_import_and_is_then_not_served_without_it()
    {
        await using var cluster = SampleData.CreateCluster();
        SampleServer.Write(cluster.PathOf("1"));
        var options = Importing(cluster, 1, "");
        string marker = Path.Join(options.Data, "import.incomplete");
        var log = new MarkerLog(marker);
        using (var disk = new Storage.FileSystem.FileDisk(static () => { }))
            new DirectoryImport(disk, options, log, CancellationToken.None).Run();
        Assert.True(log.WasMarked);
        Assert.False(File.Exists(marker));

        File.WriteAllText(marker, ""); // as after a kill
        Restores.AssertStartFails(cluster, new QuorateOptions { Data = options.Data, ZooKeeper = "127.0.0.1:0" }, "the import into");

        await cluster.WaitUntilReadyAsync(cluster.Start(options));
        Assert.False(File.Exists(marker));
    }

    private sealed class MarkerLog(string marker) : IEventLog
    {
        public bool WasMarked { get; private set; }

        public void Log(LogEvent kind, Severity level, string text) => WasMarked |= text.StartsWith("importing") && File.Exists(marker);
    }

    [Fact]
    public async Task An_imported_cluster_supports_groups_backups_and_new_members()
    {
        await using var cluster = SampleData.CreateCluster();
        using var backup = new MemoryStream();
        string own = EmbeddedCluster.MemberList(1),
            added = EmbeddedCluster.MemberList(2);
        SampleServer.Write(cluster.PathOf("1"), ImageImport.MaxEpoch << 32, sessions: []);
        var first = await ImportAndRestartAsync(cluster, Importing(cluster, 1, own));
        await using (var writer = await cluster.ConnectAsync(first))
            await SampleData.WriteAndBackUpAsync(writer, first.ZooKeeper, backup);
        await first.AddAsync(2, added[2..]);
        var second = cluster.Start(cluster.Options("2", 2, $"{own},{added}"));
        await cluster.WaitUntilReadyAsync(second);
        Assert.Equal(NodeExists, SampleData.CreateZnode(second.ZooKeeper).Error);
        backup.Position = 0;
        new ClusterRestore(cluster.Options("restored")).Run(backup);
        var restored = cluster.Start(cluster.Options("restored"));
        await using var client = await cluster.ConnectAsync(restored);
        await SampleData.CheckAsync(client, restored.ZooKeeper);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restored_ensemble_starts_with_its_usual_settings_and_keeps_its_server_ids(bool restoresWithZooCfg)
    {
        await using var cluster = SampleData.CreateCluster();
        var (backup, list) = (cluster.PathOf("backup"), EmbeddedCluster.MemberList(204, 254));
        await using (var client = await cluster.ConnectAsync(cluster.Start(cluster.Options("old"))))
        await using (var file = File.Create(backup))
            await client.BackupAsync(file);
        string lines = string.Concat(list.Split(',').Zip([1001, 0], static (at, id) => $"server.{id}={at[4..]}:{Ports.Free()}\n"));
        string Configure(string id)
        {
            SampleServer.Write(cluster.PathOf(id));
            File.WriteAllText(cluster.PathOf(id + "/myid"), id);
            File.WriteAllText(
                cluster.PathOf(id + ".cfg"),
                $"dataDir={cluster.PathOf(id)}\ntickTime=100\nclientPortAddress=127.0.0.1\nclientPort={Ports.Free()}\n{lines}"
            );
            return cluster.PathOf(id + ".cfg");
        }
        string[] files = [Configure("1001"), Configure("0")];
        string[] target = restoresWithZooCfg
            ? ["--zoo-cfg", files[0]]
            : ["--data", cluster.PathOf("1001/quorate"), "--id", "204", "--members", list];
        Assert.Equal("", TestedCommand.Run(["restore", backup, .. target]).Error);
        var all = Array.ConvertAll(files, file => cluster.Start(Quorate.Cli.Serve.ServeSettings.Read(null, [], ["import=true"], [], file)));
        await cluster.WaitUntilReadyAsync(all);
        foreach (var member in all)
            await member.DisposeAsync();

        Directory.Delete(cluster.PathOf("1001/version-2"), recursive: true);
        var export = TestedCommand.Run("export", "--zookeeper-dir", cluster.PathOf("back"), "--zoo-cfg", files[0]);
        Assert.DoesNotContain("differ", export.Error, StringComparison.Ordinal);
        Assert.Equal("1001", (await File.ReadAllTextAsync(cluster.PathOf("back/myid"))).Trim());
    }

    [Fact]
    public async Task An_operator_can_end_sessions_whose_clients_have_not_returned()
    {
        await using var cluster = SampleData.CreateCluster();
        SampleServer.Write(cluster.PathOf("1"));
        var options = Importing(cluster);
        options.Storage = "mapped";
        await using var client = await cluster.ConnectAsync(await ImportAndRestartAsync(cluster, options));
        var imported = await client.Sessions.ListAsync().Where(static session => !session.IsOwn).ToListAsync();
        Assert.Equal(SampleServer.Sessions.Length, imported.Count);
        foreach (var session in imported)
            Assert.NotNull(await client.Sessions.EndAsync(session.Id));
    }

    [Fact]
    public async Task The_flag_is_safe_to_leave_on_until_ZooKeeper_runs_again()
    {
        await using var cluster = SampleData.CreateCluster();
        var (options, folder) = (Importing(cluster), cluster.PathOf("1/version-2"));
        SampleServer.Write(cluster.PathOf("1"));
        byte[] before = File.ReadAllBytes(Directory.GetFiles(folder).Single());
        Assert.Equal(0, await CreateOnceAsync(cluster, options));
        Assert.Equal(NodeExists, await CreateOnceAsync(cluster, options));
        Assert.Equal(before, File.ReadAllBytes(Directory.GetFiles(folder).Single()));
        File.SetLastWriteTimeUtc(Directory.GetFiles(folder).Single(), DateTime.UnixEpoch);
        Assert.Equal(NodeExists, await CreateOnceAsync(cluster, options));
        AssertRefused(cluster, "imported with storage=disk", static o => o.Storage = "mapped");
        SampleServer.Write(cluster.PathOf("1"), SampleServer.Zxid + 1);
        AssertRefused(cluster, "moved past the import");
        AssertRefused(cluster, "moved past the import", static o => (o.Compatibility.Import, o.Compatibility.DataDir) = (false, ""));
        Directory.Delete(folder, recursive: true);
        Assert.Equal(NodeExists, await CreateOnceAsync(cluster, options));
    }

    [Fact]
    public async Task A_ZooKeeper_directory_is_never_ignored_by_a_new_member()
    {
        await using var cluster = SampleData.CreateCluster();
        AssertRefused(cluster, "contains no ZooKeeper data");
        await CreateOnceAsync(cluster, cluster.Options("old"));
        SampleServer.Write(cluster.PathOf("1"));
        SampleServer.Write(cluster.PathOf("old"));
        AssertRefused(cluster, "--import", static o => o.Compatibility.Import = false);
        foreach (string data in new[] { "1", "1/version-2/" }.Select(cluster.PathOf))
            AssertRefused(cluster, "--import", o => (o.Compatibility.Import, o.Compatibility.DataDir, o.Data) = (false, "", data));
        AssertRefused(cluster, "storage=memory", static o => o.Storage = "memory");
        AssertRefused(cluster, "protocol pbft", static o => o.Protocol = "pbft");
        AssertRefused(cluster, "did not import", o => o.Data = cluster.PathOf("old"));
        Assert.Equal(2, Directory.GetFileSystemEntries(cluster.PathOf("1"), "*", SearchOption.AllDirectories).Length);
        Assert.Equal(NodeExists, await CreateOnceAsync(cluster, cluster.Options("old")));
    }

    [Fact]
    public void Killed_processes_import_again_and_an_observer_joins()
    {
        using var directory = new TemporaryDirectory();
        int port = Ports.FreeRange(9);
        string Line(int id, string role) => $"server.{id}=127.0.0.1:{port + id}:{port + 3 + id}:{role};127.0.0.1:{port + 6 + id}";
        ChildProcess Serve(int id)
        {
            string dataDir = Directory.CreateDirectory(Path.Join(directory.Path, $"{id}")).FullName,
                file = dataDir + ".cfg";
            File.WriteAllText(Path.Join(dataDir, "myid"), $"{id}");
            File.WriteAllLines(
                file,
                [$"dataDir={dataDir}", "admin.enableServer=false", Line(0, "participant"), Line(1, "participant"), Line(2, "observer")]
            );
            return TestedCommand.Start("serve", "--zoo-cfg", file, "--import");
        }
        SampleDirectory.Write(Path.Join(directory.Path, "0"), nodes: 20_000);
        SampleDirectory.Write(Path.Join(directory.Path, "2"), nodes: 1);
        using (var election = new TcpListener(IPAddress.Loopback, port + 3))
        {
            election.Start();
            using var refused = Serve(0);
            Assert.Equal(2, refused.WaitForExitCode());
            Assert.Contains("stop all ZooKeeper servers", refused.Error, StringComparison.Ordinal);
        }
        foreach (string step in new[] { "importing ZooKeeper", "sessions (epoch" })
        {
            using var killed = Serve(0);
            killed.WaitForOutput(step);
            killed.Signal(ChildProcess.SigKill);
            killed.WaitForExitCode();
        }
        SampleServer.Write(Path.Join(directory.Path, "0"));
        using ChildProcess observer = Serve(2),
            empty = Serve(1),
            source = Serve(0);
        observer.WaitForOutput("ready:");
        using var session = new ResumedSession($"127.0.0.1:{port + 8}", SampleServer.Sessions[0]);
        Assert.Equal(0, session.Send(OpCode.SetData, "/app", "", 3).Error);
    }

    private static QuorateOptions Importing(EmbeddedCluster cluster, int id = 1, string list = "")
    {
        var options = cluster.Options($"{id}/quorate", id, list);
        options.Compatibility.DataDir = options.Compatibility.DataLogDir = cluster.PathOf($"{id}");
        options.Compatibility.Import = true;
        return options;
    }

    /// <summary>Restarts without ZooKeeper's configuration, so that anonymous clients may administer the cluster.</summary>
    private static async Task<QuorateMember> ImportAndRestartAsync(EmbeddedCluster cluster, QuorateOptions options)
    {
        await using (var member = cluster.Start(options))
            await cluster.WaitUntilReadyAsync(member);
        (options.Compatibility.Import, options.Compatibility.DataDir) = (false, "");
        return cluster.Start(options);
    }

    private static async Task<int> CreateOnceAsync(EmbeddedCluster cluster, QuorateOptions options)
    {
        await using var member = cluster.Start(options);
        await cluster.WaitUntilReadyAsync(member);
        return SampleData.CreateZnode(member.ZooKeeper).Error;
    }

    private static void AssertRefused(EmbeddedCluster cluster, string reason, Action<QuorateOptions>? change = null)
    {
        var options = Importing(cluster);
        change?.Invoke(options);
        var refusal = Assert.Throws<QuorateConfigurationException>(() => cluster.Start(options));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }
}
