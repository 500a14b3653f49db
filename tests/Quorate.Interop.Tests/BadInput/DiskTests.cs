using System.Text;
using System.Text.RegularExpressions;
using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>Checks a member whose disk is full or fails.</summary>
public sealed class DiskTests(ITestOutputHelper output)
{
    private const int Piece = 400_000;

    [NeedsFact(Needs.Root)]
    public void A_full_disk_refuses_writes_keeps_everything_and_recovers_by_itself()
    {
        using var disk = TinyDisk.Mount(400);
        using var e = ProcessCluster.Create(1, new ClusterOptions { Settings = ["segmentBytes=20971520", "snapshotDueBytes=33554432"] });
        e[0].Data = Path.Combine(disk.Path, "data");
        e[0].Start();
        e[0].WaitUntilServing(120);
        // A new member creates its two spare segments and its snapshot reserve in the background (storage.md §1.1, §3.3).
        e.WaitUntil(() => disk.Free <= 320 << 20, "three segments and the reserve use at least 20 MiB each");
        var ballast = disk.Fill(24 << 20);
        using var s = new RawSession(e[0].Port, 30000);
        var held = 0;
        var refused = 0;
        for (; held < 1500 && refused == 0; held++)
        {
            refused = s.Call(Op.Create, Op.CreateBody("/n" + held, new byte[Piece], Acl.Open, 0), 20).Err;
            if (refused != 0)
                break;
        }
        output.WriteLine($"{held} nodes of {Piece} bytes were accepted, then {refused}; {disk.Free} bytes free");
        Assert.True(refused < 0, "600 MB were written to a disk with 24 MB of free space.");
        Assert.True(e[0].IsRunning, "a full disk stopped the member\n" + e.Output());
        _ = s.CallOrThrow(Op.GetData, Op.PathWatch("/n0", false));
        _ = s.CallOrThrow(Op.Ping, []);
        // Deletions still succeed, because they use the first spare segment (sessions.md §4.4).
        Assert.Equal(0, s.Call(Op.Delete, Op.PathVersion("/n0", -1)).Err);
        // A restart also works on the full disk, because the identity file has preallocated slots (storage.md §6.1).
        e[0].Kill();
        e[0].Start();
        e[0].WaitUntilServing();
        File.Delete(ballast);
        // No session can be opened until there is free space (sessions.md §4.4).
        using var again = Sessions.OpenWhenAdmitted(e[0], 30000);
        e.WaitUntil(
            () => again.Call(Op.Create, Op.CreateBody("/after", new byte[Piece], Acl.Open, 0), 20).Err == 0,
            "writes succeed again"
        );
        for (var i = 1; i < held; i++)
            Assert.True(again.Call(Op.Exists, Op.PathWatch("/n" + i, false)).Err == 0, "/n" + i + " was acknowledged and is lost");
    }

    /// <remarks>strace makes the system calls of the running process fail with EIO, which needs no faulty device.</remarks>
    [NeedsFact(Needs.Strace)]
    public void A_sync_that_fails_stops_the_member_and_loses_nothing()
    {
        Prerequisites.Require(Needs.Strace);
        using var e = ProcessCluster.Start(1);
        using var s = new RawSession(e[0].Port, 30000);
        for (var i = 0; i < 50; i++)
            _ = s.CallOrThrow(Op.Create, Op.CreateBody("/n" + i, Encoding.ASCII.GetBytes("x"), Acl.Open, 0));
        using var strace = InjectIntoSyncs(e[0], "error=EIO");
        var acknowledged = 50;
        try
        {
            for (; acknowledged < 400; acknowledged++)
                _ = s.CallOrThrow(Op.Create, Op.CreateBody("/n" + acknowledged, Encoding.ASCII.GetBytes("x"), Acl.Open, 0), 5);
        }
        catch (Exception x) when (x is IOException or TimeoutException or System.Net.Sockets.SocketException or InvalidDataException)
        {
            output.WriteLine($"after {acknowledged} acknowledged writes: {x.Message}");
        }
        Assert.True(acknowledged < 400, "no sync failed: strace did not reach the member, or its syncs are other calls");
        Assert.True(e[0].Process.WaitForExit(10), "a failed sync did not stop the member\n" + e.Output());
        Assert.NotEqual(0, e[0].Process.ExitCode);
        Assert.Matches("(segment|reserve).*Input/output error", e[0].Process.Error); // preallocation may be the first to sync
        e[0].Start();
        e[0].WaitUntilServing();
        using var again = new RawSession(e[0].Port);
        for (var i = 0; i < acknowledged; i++)
            Assert.True(again.Call(Op.Exists, Op.PathWatch("/n" + i, false)).Err == 0, "/n" + i + " was acknowledged and is lost");
    }

    /// <remarks>The disk is in memory, so that the stall follows many fast syncs.</remarks>
    [NeedsFact(Needs.Root | Needs.Strace)]
    public async Task A_member_answers_reads_while_a_sync_is_stalled()
    {
        using var disk = TinyDisk.Mount(400);
        using var cluster = ProcessCluster.Create(
            1,
            new ClusterOptions { Settings = ["segmentBytes=20971520", "snapshotDueBytes=33554432"] }
        );
        cluster[0].Data = Path.Combine(disk.Path, "data");
        cluster[0].Start();
        cluster[0].WaitUntilServing(120);
        using var writer = new RawSession(cluster[0].Port, 30000);
        using var reader = new RawSession(cluster[0].Port, 30000);
        for (int i = 0; i < 200; i++)
            writer.CallOrThrow(Op.Create, Op.CreateBody("/n" + i, [], Acl.Open, 0));

        using (InjectIntoSyncs(cluster[0], "delay_enter=600s"))
        {
            writer.Connection.Send(RawConnection.Request(1_000, Op.Create, Op.CreateBody("/stalled", [], Acl.Open, 0)));
            using var http = cluster[0].CreateHttpClient();
            await Wait.UntilAsync(async () =>
                Regex.IsMatch(
                    await http.GetStringAsync(new Uri("/metrics", UriKind.Relative)),
                    @"quorate_fsync_pending_seconds\S* [1-9]\d*\.\d+\n"
                )
            );

            Assert.Equal(0, reader.Call(Op.Exists, Op.PathWatch("/", false)).Err);
            Assert.False(writer.Connection.WaitForData(TimeSpan.Zero));
        }
        Assert.Equal(0, writer.Read(1_000).Err);
    }

    /// <summary>Attaches strace to all threads of a member, and applies a fault to each sync until it is disposed.</summary>
    private static ChildProcess InjectIntoSyncs(ClusterMember member, string fault)
    {
        const string Syncs = "fsync,fdatasync,pwritev2";
        int pid = member.Process.Pid;
        var strace = ChildProcess.Start([
            "/usr/bin/strace",
            "-f",
            "-o",
            "/dev/null",
            "-e",
            $"trace={Syncs}",
            "-e",
            $"inject={Syncs}:{fault}",
            "-p",
            $"{pid}",
        ]);
        strace.WaitUntil(() => strace.Error.Contains("attached with", StringComparison.Ordinal), "strace has attached to all threads");
        return strace;
    }
}
