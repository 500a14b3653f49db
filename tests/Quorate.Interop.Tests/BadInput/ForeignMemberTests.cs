using System.Globalization;
using System.Net.Sockets;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>Checks that a cluster rejects a member of another cluster, a duplicate member ID, and invalid input on the peer port.</summary>
public sealed class ForeignMemberTests
{
    private static void AssertServes(ClusterMember m)
    {
        using var s = new RawSession(m.Port);
        var r = s.CallOrThrow(Op.Create, Op.CreateBody("/ok-", [], Acl.Open, 2));
        _ = s.CallOrThrow(Op.Exists, Op.PathWatch(new JuteReader(r.Body).String(), false));
        s.Close();
    }

    private static string LogOf(ClusterMember m) => m.Process.Output + m.Process.Error;

    /// <summary>Asserts that the process exits with code 2, or serves no client for the specified time.</summary>
    private static void AssertNeverServes(ChildProcess c, int port, double seconds)
    {
        for (var end = DateTime.UtcNow.AddSeconds(seconds); DateTime.UtcNow < end; Thread.Sleep(100))
        {
            if (c.HasExited)
            {
                Assert.Equal(2, c.ExitCode);
                return;
            }
            using var s = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                s.Connect("127.0.0.1", port);
            }
            catch (SocketException)
            {
                continue;
            }
            using var r = new RawConnection(port);
            r.Send(new HandshakeRequest().ToFrame());
            byte[]? answer = null;
            try
            {
                answer = r.ReadFrame(1);
            }
            catch (TimeoutException)
            {
                // A server that does not respond does not serve.
            }
            Assert.Null(answer);
        }
    }

    [Fact]
    public void A_member_of_another_cluster_never_serves()
    {
        using var ours = ProcessCluster.Start(3);
        using var theirs = ProcessCluster.Start(3);
        AssertServes(ours[0]);
        AssertServes(theirs[0]);
        var (mine, other) = (ours[2], theirs[2]);
        mine.Kill();
        foreach (var m in theirs.Members)
            m.Kill(); // otherwise their third member would rejoin them
        // Start the third member of the other cluster, with its data, as a member of the first cluster.
        var port = Ports.Free();
        using var foreign = ChildProcess.Start([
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
            "--set",
            ClusterOptions.SmallSegments,
            "--members",
            string.Join(',', ours.Members.Select(m => $"{m.Id}=127.0.0.1:{m.PeerPort}")),
        ]);
        AssertNeverServes(foreign, port, 6);
        ours.WaitUntil(() =>
            (foreign.Output + foreign.Error + LogOf(ours[0]) + LogOf(ours[1])).Contains("cluster", StringComparison.OrdinalIgnoreCase)
        );
        AssertServes(ours[0]);
        AssertServes(ours[1]);
        foreign.Dispose();
        mine.Start();
        ours.WaitUntilAllServe();
        AssertServes(mine);
    }

    [Fact]
    public void A_second_member_with_the_same_id_never_serves()
    {
        using var e = ProcessCluster.Start(3);
        var twin = e[1];
        var port = Ports.Free();
        var peer = Ports.Free();
        // Start a second member 2 with an empty directory while the first one is running.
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
            "--set",
            ClusterOptions.SmallSegments,
            "--peer",
            "127.0.0.1:" + peer.ToString(CultureInfo.InvariantCulture),
            "--members",
            string.Join(',', e.Members.Select(m => $"{m.Id}=127.0.0.1:{(m == twin ? peer : m.PeerPort)}")),
        ]);
        AssertNeverServes(child, port, 6);
        foreach (var m in e.Members)
        {
            Assert.True(m.IsRunning, "member " + m.Id + " ended\n" + m.Output());
            AssertServes(m);
        }
        e.WaitUntil(() =>
            e
                .Members.Select(LogOf)
                .Append(child.Output + child.Error)
                .Any(log => log.Contains("a second member 2, with a different data directory"))
        );
    }

    [Fact]
    public void Random_bytes_on_the_peer_port_do_not_disturb_the_cluster()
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
                c.Send(i % 4 == 0 ? new HandshakeRequest().ToFrame() : junk);
                if (i % 10 == 0)
                    _ = c.ReadToEnd(0.05);
            }
            catch (Exception x) when (x is SocketException or TimeoutException)
            {
                // The member has disconnected, or is waiting for more input.
            }
        }
        Assert.Equal(leader, e.Leader());
        foreach (var m in e.Members)
            AssertServes(m);
    }
}
