using System.Globalization;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>Members that do not belong: of another cluster, with an id that is taken, and strangers on the peers' port.</summary>
public sealed class StrangersTests
{
    private static void Serves(ClusterMember m)
    {
        using var s = new RawSession(m.Port);
        var r = s.Must(Op.Create, Op.CreateBody("/ok-", [], Acl.Open, 2));
        _ = s.Must(Op.Exists, Op.PathWatch(new JuteReader(r.Body).String(), false));
        s.Close();
    }

    private static string Words(ClusterMember m) => m.Process.Output + m.Process.Error;

    /// <summary>It has ended with exit code 2, or it runs and serves nobody.</summary>
    private static void NeverServes(ChildProcess c, int port, double seconds)
    {
        for (var end = DateTime.UtcNow.AddSeconds(seconds); DateTime.UtcNow < end; Thread.Sleep(100))
        {
            if (c.HasExited)
            {
                Assert.Equal(2, c.ExitCode);
                return;
            }
            using var s = new System.Net.Sockets.Socket(
                System.Net.Sockets.AddressFamily.InterNetwork,
                System.Net.Sockets.SocketType.Stream,
                System.Net.Sockets.ProtocolType.Tcp
            );
            try
            {
                s.Connect("127.0.0.1", port);
            }
            catch (System.Net.Sockets.SocketException)
            {
                continue;
            }
            using var r = new RawConnection(port);
            r.Send(new Hello().ToFrame());
            byte[]? answer = null;
            try
            {
                answer = r.ReadFrame(1);
            }
            catch (TimeoutException)
            {
                // Not answered is not served.
            }
            Assert.Null(answer);
        }
    }

    [Fact]
    public void A_member_of_another_cluster()
    {
        using var ours = ProcessCluster.Start(3);
        using var theirs = ProcessCluster.Start(3);
        Serves(ours[0]);
        Serves(theirs[0]);
        var (mine, other) = (ours[2], theirs[2]);
        mine.Kill();
        foreach (var m in theirs.Members)
            m.Kill(); // else it would find them, and serve with them
        // Their third member, with their data, is told to join our two.
        var port = Ports.Free();
        using var stranger = ChildProcess.Start([
            TestedCommand.Path,
            "serve",
            "--id",
            "3",
            "--data",
            other.Data,
            "--zookeeper",
            "127.0.0.1:" + port.ToString(CultureInfo.InvariantCulture),
            "--http",
            "none",
            "--members",
            string.Join(',', ours.Members.Select(m => $"{m.Id}=127.0.0.1:{m.PeerPort}")),
        ]);
        NeverServes(stranger, port, 6);
        Assert.Contains("cluster", stranger.Output + stranger.Error + Words(ours[0]) + Words(ours[1]), StringComparison.OrdinalIgnoreCase);
        Serves(ours[0]);
        Serves(ours[1]);
        stranger.Dispose();
        mine.Start();
        ours.WaitUntilAllServe();
        Serves(mine);
    }

    [Fact]
    public void An_id_that_is_taken()
    {
        using var e = ProcessCluster.Start(3);
        var twin = e[1];
        var port = Ports.Free();
        var peer = Ports.Free();
        // Same id, empty directory, beside the living member.
        using var child = ChildProcess.Start([
            TestedCommand.Path,
            "serve",
            "--id",
            "2",
            "--data",
            Path.Combine(Scratch.NewDirectory(), "data"),
            "--zookeeper",
            "127.0.0.1:" + port.ToString(CultureInfo.InvariantCulture),
            "--http",
            "none",
            "--peer",
            "127.0.0.1:" + peer.ToString(CultureInfo.InvariantCulture),
            "--members",
            string.Join(',', e.Members.Select(m => $"{m.Id}=127.0.0.1:{(m == twin ? peer : m.PeerPort)}")),
        ]);
        NeverServes(child, port, 6);
        foreach (var m in e.Members)
        {
            Assert.True(m.IsRunning, "member " + m.Id + " ended\n" + m.Output());
            Serves(m);
        }
        Assert.Matches(
            "a second member 2, with a different data directory",
            child.Output + child.Error + string.Join('\n', e.Members.Select(Words))
        );
    }

    [Fact]
    public void Garbage_on_the_peers_port()
    {
        using var e = ProcessCluster.Start(3);
        var random = new Random(9);
        var leader = e.Leader();
        for (var i = 0; i < 100; i++)
        {
            using var c = new RawConnection(leader.PeerPort);
            var junk = new byte[random.Next(1, 20000)];
            random.NextBytes(junk);
            try
            {
                c.Send(i % 4 == 0 ? new Hello().ToFrame() : junk);
                if (i % 10 == 0)
                    _ = c.ReadToEnd(0.05);
            }
            catch (Exception x) when (x is System.Net.Sockets.SocketException or TimeoutException)
            {
                // Hung up on, as it should be.
            }
        }
        Assert.Equal(leader, e.Leader());
        foreach (var m in e.Members)
            Serves(m);
    }
}
