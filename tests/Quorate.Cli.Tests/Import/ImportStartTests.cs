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
        await using var members = new TestMembers();
        using var authority = new Authority();
        string list = TestMembers.ListOf(1, 2, 3);
        SampleServer.Write(members.PathOf("1"), SampleServer.Zxid - 1, sessions: []);
        SampleServer.Write(members.PathOf("3"), dataBytes: 1_048_000);
        var all = Enumerable
            .Range(1, 3)
            .Select(id =>
            {
                var options = Importing(members, id, list);
                (options.TlsCertificate, options.TlsAuthority, options.TlsMembers) = (authority.Give($"m{id}"), authority.File, "true");
                return members.Start(options);
            })
            .ToArray();
        await members.UntilAsync(() => all.All(static member => member.IsReady));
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
    public async Task An_imported_cluster_supports_groups_backups_and_new_members()
    {
        await using var members = new TestMembers();
        using var backup = new MemoryStream();
        string own = TestMembers.ListOf(1),
            added = TestMembers.ListOf(2);
        SampleServer.Write(members.PathOf("1"), ImageImport.MaxEpoch << 32, sessions: []);
        var first = await ImportAndRestartAsync(members, Importing(members, 1, own));
        await using (var writer = await members.ConnectAsync(first))
            await SampleData.WriteAndBackUpAsync(writer, first.ZooKeeper, backup);
        await first.AddAsync(2, added[2..]);
        var second = members.Start(members.Options("2", 2, $"{own},{added}"));
        await members.UntilAsync(() => second.IsReady);
        Assert.Equal(NodeExists, SampleData.CreateZnode(second.ZooKeeper).Error);
        backup.Position = 0;
        new ClusterRestore(members.Options("restored")).Run(backup);
        var restored = members.Start(members.Options("restored"));
        await using var client = await members.ConnectAsync(restored);
        await SampleData.CheckAsync(client, restored.ZooKeeper);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restored_ensemble_starts_with_its_usual_settings_and_keeps_its_server_ids(bool restoresWithZooCfg)
    {
        await using var members = new TestMembers();
        var (backup, list) = (members.PathOf("backup"), TestMembers.ListOf(204, 254));
        await using (var client = await members.ConnectAsync(members.Start(members.Options("old"))))
        await using (var file = File.Create(backup))
            await client.BackupAsync(file);
        string lines = string.Concat(list.Split(',').Zip([1001, 0], static (at, id) => $"server.{id}={at[4..]}:{PortClaims.Claim(1)}\n"));
        string Configure(string id)
        {
            SampleServer.Write(members.PathOf(id));
            File.WriteAllText(members.PathOf(id + "/myid"), id);
            File.WriteAllText(
                members.PathOf(id + ".cfg"),
                $"dataDir={members.PathOf(id)}\ntickTime=100\nclientPortAddress=127.0.0.1\nclientPort={PortClaims.Claim(1)}\n{lines}"
            );
            return members.PathOf(id + ".cfg");
        }
        string[] files = [Configure("1001"), Configure("0")];
        string[] target = restoresWithZooCfg
            ? ["--zoo-cfg", files[0]]
            : ["--data", members.PathOf("1001/quorate"), "--id", "204", "--members", list];
        Assert.Equal("", Command.Run(["restore", backup, .. target]).Error);
        var all = Array.ConvertAll(files, file => members.Start(Quorate.Cli.Serve.ServeSettings.Read(null, [], ["import=true"], [], file)));
        await members.UntilAsync(() => all.All(static member => member.IsReady));
        foreach (var member in all)
            await member.DisposeAsync();

        Directory.Delete(members.PathOf("1001/version-2"), recursive: true);
        var export = Command.Run("export", "--zookeeper-dir", members.PathOf("back"), "--zoo-cfg", files[0]);
        Assert.DoesNotContain("differ", export.Error, StringComparison.Ordinal);
        Assert.Equal("1001", (await File.ReadAllTextAsync(members.PathOf("back/myid"))).Trim());
    }

    [Fact]
    public async Task An_operator_can_end_sessions_whose_clients_have_not_returned()
    {
        await using var members = new TestMembers();
        SampleServer.Write(members.PathOf("1"));
        var options = Importing(members);
        options.Storage = "mapped";
        await using var client = await members.ConnectAsync(await ImportAndRestartAsync(members, options));
        var imported = await client.Sessions.ListAsync().Where(static session => !session.IsOwn).ToListAsync();
        Assert.Equal(SampleServer.Sessions.Length, imported.Count);
        foreach (var session in imported)
            Assert.NotNull(await client.Sessions.EndAsync(session.Id));
    }

    [Fact]
    public async Task The_flag_is_safe_to_leave_on_until_ZooKeeper_runs_again()
    {
        await using var members = new TestMembers();
        var (options, folder) = (Importing(members), members.PathOf("1/version-2"));
        SampleServer.Write(members.PathOf("1"));
        byte[] before = File.ReadAllBytes(Directory.GetFiles(folder).Single());
        Assert.Equal(0, await CreateOnceAsync(members, options));
        Assert.Equal(NodeExists, await CreateOnceAsync(members, options));
        Assert.Equal(before, File.ReadAllBytes(Directory.GetFiles(folder).Single()));
        File.SetLastWriteTimeUtc(Directory.GetFiles(folder).Single(), DateTime.UnixEpoch);
        Assert.Equal(NodeExists, await CreateOnceAsync(members, options));
        AssertRefused(members, "imported with storage=disk", static o => o.Storage = "mapped");
        SampleServer.Write(members.PathOf("1"), SampleServer.Zxid + 1);
        AssertRefused(members, "moved past the import");
        AssertRefused(members, "moved past the import", static o => (o.Compatibility.Import, o.Compatibility.DataDir) = (false, ""));
        Directory.Delete(folder, recursive: true);
        Assert.Equal(NodeExists, await CreateOnceAsync(members, options));
    }

    [Fact]
    public async Task A_ZooKeeper_directory_is_never_ignored_by_a_new_member()
    {
        await using var members = new TestMembers();
        AssertRefused(members, "contains no ZooKeeper data");
        await CreateOnceAsync(members, members.Options("old"));
        SampleServer.Write(members.PathOf("1"));
        SampleServer.Write(members.PathOf("old"));
        AssertRefused(members, "--import", static o => o.Compatibility.Import = false);
        foreach (string data in new[] { "1", "1/version-2/" }.Select(members.PathOf))
            AssertRefused(members, "--import", o => (o.Compatibility.Import, o.Compatibility.DataDir, o.Data) = (false, "", data));
        AssertRefused(members, "storage=memory", static o => o.Storage = "memory");
        AssertRefused(members, "protocol pbft", static o => o.Protocol = "pbft");
        AssertRefused(members, "did not import", o => o.Data = members.PathOf("old"));
        Assert.Equal(2, Directory.GetFileSystemEntries(members.PathOf("1"), "*", SearchOption.AllDirectories).Length);
        Assert.Equal(NodeExists, await CreateOnceAsync(members, members.Options("old")));
    }

    [Fact]
    public void Killed_processes_import_again_and_an_observer_joins()
    {
        using var directory = new TemporaryDirectory();
        int port = PortClaims.Claim(9)!.Value;
        string Line(int id, string role) => $"server.{id}=127.0.0.1:{port + id}:{port + 3 + id}:{role};127.0.0.1:{port + 6 + id}";
        Command Serve(int id)
        {
            string dataDir = Directory.CreateDirectory(Path.Join(directory.Path, $"{id}")).FullName,
                file = dataDir + ".cfg";
            File.WriteAllText(Path.Join(dataDir, "myid"), $"{id}");
            File.WriteAllLines(
                file,
                [$"dataDir={dataDir}", "admin.enableServer=false", Line(0, "participant"), Line(1, "participant"), Line(2, "observer")]
            );
            return Command.Start("serve", "--zoo-cfg", file, "--import");
        }
        SampleDirectory.Write(Path.Join(directory.Path, "0"), nodes: 20_000);
        SampleDirectory.Write(Path.Join(directory.Path, "2"), nodes: 1);
        using (var election = new TcpListener(IPAddress.Loopback, port + 3))
        {
            election.Start();
            using var refused = Serve(0);
            Assert.Equal(2, refused.WaitForEnd(30));
            Assert.Contains("stop all ZooKeeper servers", refused.Error, StringComparison.Ordinal);
        }
        foreach (string step in new[] { "importing ZooKeeper", "sessions (epoch" })
        {
            using var killed = Serve(0);
            killed.WaitFor(log => log.Contains(step, StringComparison.Ordinal));
            killed.Signal(9);
            killed.WaitForEnd(30);
        }
        SampleServer.Write(Path.Join(directory.Path, "0"));
        using Command observer = Serve(2),
            empty = Serve(1),
            source = Serve(0);
        observer.WaitFor(static log => log.Contains("ready:", StringComparison.Ordinal));
        using var session = new ResumedSession($"127.0.0.1:{port + 8}", SampleServer.Sessions[0]);
        Assert.Equal(0, session.Send(OpCode.SetData, "/app", "", 3).Error);
    }

    private static QuorateOptions Importing(TestMembers members, int id = 1, string list = "")
    {
        var options = members.Options($"{id}/quorate", id, list);
        options.Compatibility.DataDir = options.Compatibility.DataLogDir = members.PathOf($"{id}");
        options.Compatibility.Import = true;
        return options;
    }

    /// <summary>Restarts without ZooKeeper's configuration, so that anonymous clients may administer the cluster.</summary>
    private static async Task<QuorateMember> ImportAndRestartAsync(TestMembers members, QuorateOptions options)
    {
        await using (var member = members.Start(options))
            await members.UntilAsync(() => member.IsReady);
        (options.Compatibility.Import, options.Compatibility.DataDir) = (false, "");
        return members.Start(options);
    }

    private static async Task<int> CreateOnceAsync(TestMembers members, QuorateOptions options)
    {
        await using var member = members.Start(options);
        await members.UntilAsync(() => member.IsReady);
        return SampleData.CreateZnode(member.ZooKeeper).Error;
    }

    private static void AssertRefused(TestMembers members, string reason, Action<QuorateOptions>? change = null)
    {
        var options = Importing(members);
        change?.Invoke(options);
        var refusal = Assert.Throws<QuorateConfigurationException>(() => members.Start(options));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }
}
