using System.Text;
using Quorate.ZooKeeper.Tests.Ground;

namespace Quorate.ZooKeeper.Tests;

/// <summary>
/// Whoever is disconnected for a reason that is not his own wish has a line in the log that says why; many at once have one together.
/// </summary>
public sealed class ClosingTests
{
    private static string Said(FaceWorld world)
    {
        world.Turn();
        string line = Assert.Single(world.Closings);
        world.Closings.Clear();
        world.Pass(60_000);
        world.Turn();
        return line;
    }

    [Fact]
    public void Each_reason_has_its_line()
    {
        var world = new FaceWorld();
        var client = world.Connect("10.0.0.9:1234");
        client.Send([0x00, 0x1e, 0x84, 0x80, 1, 2]);
        Assert.Equal(
            "2 client 10.0.0.9:1234 (session 0x100000000000001) was disconnected: its request is larger than jute.maxbuffer allows: "
                + "2,000,000 bytes; the limit is 1,048,575. Raise jute.maxbuffer at every member and at the client",
            Said(world)
        );

        world.Accept("10.0.0.9:1235").Send("GET / HTTP/1.1\r\n"u8);
        const string web = "2 client 10.0.0.9:1235 was disconnected: it does not speak ZooKeeper's protocol: it sent 'GET / HTTP/1.1'";
        Assert.Equal(web, Said(world));

        world.Accept("10.0.0.9:1236").Send([0x16, 0x03, 0x01, 0x02, 0x00]);
        Assert.EndsWith("it sent a TLS handshake, but this port does not use TLS", Said(world), StringComparison.Ordinal);

        var silent = world.Accept("[::1]:1237");
        world.Turn();
        world.Pass(12_001);
        world.Turn();
        Assert.True(silent.Over);
        Assert.Equal("1 client [0:0:0:0:0:0:0:1]:1237 was disconnected: it did not open a session in time", Said(world));

        client = world.Connect("10.0.0.9:1238");
        client.Post(77, _ => { });
        client.Turn();
        Assert.EndsWith("it requested an unknown operation: 77", Said(world), StringComparison.Ordinal);

        client = world.Connect("10.0.0.9:1239");
        client.Post(OpCode.Auth, w =>
        {
            w.JuteInt(0);
            w.JuteString("kerberos");
            w.JuteBuffer(default);
        });
        client.Turn();
        Assert.EndsWith("its authentication failed: there is no scheme kerberos", Said(world), StringComparison.Ordinal);

        client = world.Connect("10.0.0.9:1240");
        world.Sessions.Expire(client.Session);
        Assert.EndsWith("was disconnected: expired", Said(world), StringComparison.Ordinal);

        client = world.Connect("10.0.0.9:1241");
        client.Connection.Owner!.OnClosed(client.Connection, "Connection reset by peer");
        Assert.EndsWith("it disconnected without closing its session: Connection reset by peer", Said(world), StringComparison.Ordinal);

        world.Accept("10.0.0.9:1242").Send(RawClient.ConnectFrame(session: 99));
        Assert.EndsWith("its session is unknown: it expired or was closed", Said(world), StringComparison.Ordinal);

        world.Sessions.HasDiskSpace = false;
        world.Accept("10.0.0.9:1243").Send(RawClient.ConnectFrame());
        Assert.EndsWith("the disk is full: new sessions are refused until space is freed", Said(world), StringComparison.Ordinal);

        world.Sessions.Serving = false;
        world.Accept("10.0.0.9:1244").Send(RawClient.ConnectFrame());
        Assert.EndsWith("this member is not serving", Said(world), StringComparison.Ordinal);
    }

    [Fact]
    public void A_clients_own_wish_is_no_news()
    {
        var world = new FaceWorld();
        var client = world.Connect();
        client.Ask(OpCode.CloseSession, _ => { });
        world.Accept().Send("ruok"u8);
        var probe = world.Accept();
        probe.Connection.Owner!.OnClosed(probe.Connection, "the other end closed");
        world.Turn();
        Assert.Empty(world.Closings);
    }

    [Fact]
    public void Many_at_once_are_one_line_and_more_of_them_later_another()
    {
        var world = new FaceWorld();
        for (int i = 0; i < 1204; i++)
            world.Connect($"10.0.0.{i % 3}:{1000 + i}");
        world.Face.DisconnectAll("this member is not serving");
        Assert.Equal(
            "1 1,204 clients were disconnected: this member is not serving: 10.0.0.0:1000 (session 0x100000000000001), "
                + "10.0.0.1:1001 (session 0x100000000000002), 10.0.0.2:1002 (session 0x100000000000003) and 1,201 more",
            Assert.Single(world.Closings)
        );
        world.Closings.Clear();

        // They come back every 100 ms: one line in ten seconds.
        world.Sessions.Serving = false;
        for (int i = 0; i < 300; i++)
        {
            world.Accept("10.0.0.7:" + i).Send(RawClient.ConnectFrame());
            world.Pass(100);
        }
        Assert.Equal(2, world.Closings.Count);
        const string hundred = "1 100 clients were disconnected: this member is not serving: 10.0.0.7:0, ";
        Assert.StartsWith(hundred, world.Closings[0], StringComparison.Ordinal);

        // Other reasons are other matters.
        world.Accept("10.0.0.8:1").Send("GET /"u8);
        world.Turn();
        string other = Assert.Single(world.Closings, l => l.Contains("10.0.0.8", StringComparison.Ordinal));
        Assert.EndsWith("it sent 'GET /'", other, StringComparison.Ordinal);
    }

    /// <summary>One that fails again and again, each time in a turn of its own.</summary>
    [Fact]
    public void One_client_that_fails_again_and_again_does_not_fill_the_log()
    {
        var world = new FaceWorld();
        for (int i = 0; i < 1000; i++)
        {
            world.Accept("10.0.0.7:" + (1000 + i)).Send(Encoding.ASCII.GetBytes("GET /"));
            world.Pass(20);
        }
        Assert.InRange(world.Closings.Count, 5, 6); // three alone, one for the rest of each span
    }
}
