using System.Text.Json;
using Quorate.Backups;
using Quorate.Cli.Tests.Import;
using Quorate.Hosting;
using Quorate.Recovery;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Joining;
using Quorate.Storage.FileSystem;

namespace Quorate.Cli.Tests.Damage;

/// <summary>Runs each command that writes a data directory.</summary>
/// <param name="program">The <c>quorate</c> command, which may be that of an earlier release.</param>
/// <param name="server">The command of the cluster whose data they take, if it is another one.</param>
internal sealed class DirectoryWriters(string program, string? server = null) : IDisposable
{
    private static readonly string s_segments = $"segmentBytes={WrittenCluster.SegmentBytes}";

    private readonly TemporaryDirectory _directory = new();
    private ProcessCluster? _source;

    /// <summary>Gets a replacement for the way in which <c>restore</c> and <c>recover</c> are run.</summary>
    public Action<string[]>? Runner { get; init; }

    private ProcessCluster Source => _source!;

    private string Backup => _directory.PathOf("backup");

    private string Restored => _directory.PathOf("restored");

    private string[] SourceData => [.. Source.Members.Select(static member => member.Data)];

    public async Task<WrittenCluster> WriteAsync(string command) =>
        command switch
        {
            "serve" => Stop(await ServeAsync()),
            "serve, killed" => Stop(await ServeAsync(), kill: true),
            "serve --storage mapped" => Stop(await ServeAsync(storage: "mapped")),
            "serve --members" => Stop(await ServeAsync(count: 3)),
            "serve --join" => Stop(await ServeAsync(joins: true)),
            "serve --import" => await ImportAsync(),
            "restore" => Restore(await ServeAsync()),
            "restore --members" => Restore(await ServeAsync(), EmbeddedCluster.MemberList(1, 2, 3)),
            "restore, serve --join" => Restore(await ServeAsync()) with { Joins = true },
            "restore, serve" => await ServeRestoredAsync(Restore(await ServeAsync())),
            "recover --data" => Recover(await ServeAsync()),
            "recover --data, one of three" => await RecoverSurvivorAsync(await ServeAsync(count: 3, backsUp: false)),
            "recover --data, serve --join" => Recover(await ServeAsync()) with { Joins = true },
            "recover --group" => await RecoverGroupAsync(await ServeAsync(count: 3, diskReplicas: 2)),
            "recover --use copies" => RecoverInstance(await ServeAsync(joins: true), RecoverySource.Copies),
            "recover --use backup" => RecoverInstance(await ServeAsync(joins: true), RecoverySource.Backup),
            "recover --use empty" => RecoverInstance(await ServeAsync(joins: true), RecoverySource.Empty),
            _ => throw new ArgumentException(command),
        };

    public void Dispose()
    {
        _source?.Dispose();
        _directory.Dispose();
    }

    private void Run(params string[] arguments) => (Runner ?? (given => ChildProcess.Run([program, .. given]).AssertSuccess()))(arguments);

    private async Task<WrittenCluster> ServeAsync(
        int count = 1,
        bool joins = false,
        string storage = "disk",
        int diskReplicas = 0,
        bool backsUp = true
    )
    {
        int session = count == 1 ? 2_000 : 4_000;
        string[] settings = [s_segments, $"storage={storage}", $"minSessionTimeout={session}", $"maxSessionTimeout={session}"];
        if (joins)
            settings = [.. settings, "formingDelayMs=1000"];
        _source = ProcessCluster.Create(
            count,
            new()
            {
                Program = server ?? program,
                ElectionTimeoutMs = session / 8,
                Settings = settings,
            }
        );
        if (joins)
            Source[0].Arguments =
            [
                "--join",
                $"127.0.0.1:{Source[0].PeerPort}",
                "--voters",
                "1",
                "--cluster-name",
                WrittenCluster.ClusterName,
            ];
        await Source.StartAllAsync();
        await using var client = QuorateClient.Create(Source.Servers);
        var written = await WrittenCluster.WriteAsync(client, diskReplicas);
        if (backsUp)
        {
            await using var file = File.Create(Backup);
            await client.BackupAsync(file);
        }
        string members = count == 1 ? "" : string.Join(',', Source.Members.Select(static m => $"{m.Id}=127.0.0.1:{m.PeerPort}"));
        return written with { Members = members, Joins = joins, Storage = storage };
    }

    private WrittenCluster Stop(WrittenCluster written, bool kill = false)
    {
        foreach (var member in Source.Members.Where(static member => member.IsRunning))
        {
            if (kill)
                member.Kill();
            else
                Assert.Equal(0, member.Stop(Wait.Seconds));
        }
        return written.Restarted.In(SourceData);
    }

    private WrittenCluster Restore(WrittenCluster written, string members = "")
    {
        Source[0].Kill();
        Run(["restore", Backup, "--data", Restored, "--set", s_segments, .. members.Length > 0 ? ["--members", members] : (string[])[]]);
        return members.Length > 0 ? written.In(Restored, null, null) with { Members = members } : written.In(Restored);
    }

    private async Task<WrittenCluster> ServeRestoredAsync(WrittenCluster written)
    {
        Source[0].Data = Restored;
        await Source.StartAllAsync();
        await using (var client = QuorateClient.Create(Source.Servers))
            foreach (string group in written.Restarted.Versions.Keys)
                written.Versions[group] = await WrittenCluster.MapOf(client, group).SetAsync(0, written.Values[0]);
        return Stop(written);
    }

    private WrittenCluster Recover(WrittenCluster written)
    {
        written = Stop(written);
        Run("recover", "--data", Source[0].Data, "--yes");
        return written.In(SourceData);
    }

    /// <summary>Works in every release. The oldest ones have no backups, and refuse to recover a sole voter.</summary>
    private async Task<WrittenCluster> RecoverSurvivorAsync(WrittenCluster written)
    {
        // Without the third member, a write is acknowledged only when the survivor has it and all earlier ones.
        Source[2].Kill();
        await using (var client = QuorateClient.Create(Source.Servers))
            foreach (string group in written.Restarted.Versions.Keys)
                await client.GetGroup(group).GetCounter("last").IncrementAsync();
        return Recover(written).In(Source[0].Data) with { Members = $"1=127.0.0.1:{Source[0].PeerPort}" };
    }

    /// <summary>Empties one of the two members that hold a partition, and recovers the partition at the other.</summary>
    private async Task<WrittenCluster> RecoverGroupAsync(WrittenCluster written)
    {
        using var http = Source[0].CreateHttpClient();
        using var listed = JsonDocument.Parse(await http.GetStringAsync(new Uri("/api/groups", UriKind.Relative)));
        var group = listed.RootElement.GetProperty("groups").EnumerateArray().Single(static g => g.GetProperty("name").ValueEquals("disk"));
        var holders = group.GetProperty("members").EnumerateArray().Select(id => Source[id.GetInt32() - 1]).ToArray();
        holders[1].Kill();
        Directory.Delete(holders[1].Data, recursive: true);
        holders[1].Start();
        await Source.WaitUntilAllServeAsync();
        await using (var client = QuorateClient.Create(Source.Servers))
            holders[0].WaitUntilApplied(await client.GetMap<int, string>("later").SetAsync(0, ""));
        Assert.Equal(0, holders[0].Stop(Wait.Seconds));
        Run("recover", "--data", holders[0].Data, "--group", "disk", "--yes");
        written.Versions.Remove(WrittenCluster.Mapped); // the emptied member may not have its vote back
        return Stop(written) with { Target = holders[0].Id };
    }

    /// <summary>Takes the steps of <see cref="ClusterCreation"/>, because a running instance would start on the result at once.</summary>
    private WrittenCluster RecoverInstance(WrittenCluster written, RecoverySource source)
    {
        var stopped = Stop(written);
        var directory = new RecoveryDirectory(Source[0].Data, new EventLogQueue());
        BootstrapRecord Formed() => BootstrapRecord.Decode(directory.ReadIdentity()!.BootstrapState.Span)!;
        var lost = Formed();
        if (source == RecoverySource.Copies)
            Run("recover", "--data", directory.Data, "--yes");
        else
            RestoreInstance(directory, source, lost, written.Versions.Values.Max());
        directory.Adopt(ClusterSighting.Of(Formed()) with { Stage = ClusterStage.HasLog, IsConfirmed = true, GivenUp = [lost.ClusterId] });
        var expected = source switch
        {
            RecoverySource.Copies => stopped,
            RecoverySource.Backup => written,
            _ => written with
            {
                Versions = new() { [WrittenCluster.Root] = written.Versions.Values.Max() },
                Values = [],
            },
        };
        return expected.In(SourceData);
    }

    private void RestoreInstance(RecoveryDirectory directory, RecoverySource source, BootstrapRecord lost, long above)
    {
        var settings = new QuorateOptions { Data = directory.Staged, Members = $"1=127.0.0.1:{Source[0].PeerPort}" };
        settings.SegmentBytes = WrittenCluster.SegmentBytes;
        var restore = new ClusterRestore(settings) { Above = above };
        if (source == RecoverySource.Backup)
            restore.Run(() => File.OpenRead(Backup));
        else
            restore.BeginEmpty(ClusterOrigin.Of(lost.ClusterId, lost.Configuration));
        using var disk = new FileDisk(static () => { });
        directory.Commit(disk);
    }

    private async Task<WrittenCluster> ImportAsync()
    {
        await using var cluster = new EmbeddedCluster { Configure = new WrittenCluster([], []).Configure };
        var importing = cluster.Options("imported");
        importing.Compatibility.DataDir = importing.Compatibility.DataLogDir = _directory.PathOf("zookeeper");
        importing.Compatibility.Import = true;
        SampleServer.Write(importing.Compatibility.DataDir, sessions: []);
        await using (var first = cluster.Start(importing))
            await cluster.WaitUntilReadyAsync(first);

        // Without ZooKeeper's configuration, anonymous clients may create groups.
        WrittenCluster written;
        await using (var member = cluster.Start(cluster.Options("imported")))
        await using (var client = await cluster.ConnectAsync(member))
            written = await WrittenCluster.WriteAsync(client);
        return written.Restarted.In(importing.Data);
    }
}
