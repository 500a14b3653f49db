using System.Text;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Tests that the log gives the reason for each involuntary disconnect, and summarizes many disconnects in one line.</summary>
public sealed class ClosingTests
{
    private static string TakeLogLine(TestServer server)
    {
        server.Turn();
        string line = Assert.Single(server.DisconnectLines);
        server.DisconnectLines.Clear();
        server.Advance(60_000);
        server.Turn();
        return line;
    }

    [Fact]
    public void Each_reason_has_its_own_log_line()
    {
        var server = new TestServer();
        var client = server.Connect("10.0.0.9:1234");
        client.Send([0x00, 0x1e, 0x84, 0x80, 1, 2]);
        Assert.Equal(
            "2 client 10.0.0.9:1234 (session 0x100000000000001) was disconnected: its request is larger than jute.maxbuffer allows: "
                + "2,000,000 bytes; the limit is 1,048,575. Raise jute.maxbuffer at every member and at the client",
            TakeLogLine(server)
        );

        server.Accept("10.0.0.9:1235").Send("GET / HTTP/1.1\r\n"u8);
        const string web = "2 client 10.0.0.9:1235 was disconnected: it does not speak ZooKeeper's protocol: it sent 'GET / HTTP/1.1'";
        Assert.Equal(web, TakeLogLine(server));

        server.Accept("10.0.0.9:1236").Send([0x16, 0x03, 0x01, 0x02, 0x00]);
        Assert.EndsWith("it sent a TLS handshake, but this port does not use TLS", TakeLogLine(server), StringComparison.Ordinal);

        var silent = server.Accept("[::1]:1237");
        server.Turn();
        server.Advance(12_001);
        server.Turn();
        Assert.True(silent.IsClosed);
        Assert.Equal("1 client [0:0:0:0:0:0:0:1]:1237 was disconnected: it did not open a session in time", TakeLogLine(server));

        client = server.Connect("10.0.0.9:1238");
        client.Post(77, _ => { });
        client.Turn();
        Assert.EndsWith("it requested an unknown operation: 77", TakeLogLine(server), StringComparison.Ordinal);

        client = server.Connect("10.0.0.9:1239");
        client.Post(OpCode.Auth, w =>
        {
            w.JuteInt(0);
            w.JuteString("kerberos");
            w.JuteBuffer(default);
        });
        client.Turn();
        Assert.EndsWith("its authentication failed: there is no scheme kerberos", TakeLogLine(server), StringComparison.Ordinal);

        client = server.Connect("10.0.0.9:1240");
        server.Sessions.Expire(client.Session);
        Assert.EndsWith("was disconnected: expired", TakeLogLine(server), StringComparison.Ordinal);

        client = server.Connect("10.0.0.9:1241");
        client.Connection.Owner!.OnClosed(client.Connection, CloseReason.Other("Connection reset by peer"));
        Assert.EndsWith(
            "it disconnected without closing its session: Connection reset by peer",
            TakeLogLine(server),
            StringComparison.Ordinal
        );

        server.Accept("10.0.0.9:1242").Send(RawClient.ConnectFrame(session: 99));
        Assert.EndsWith("its session is unknown: it expired or was closed", TakeLogLine(server), StringComparison.Ordinal);

        server.Sessions.HasDiskSpace = false;
        server.Accept("10.0.0.9:1243").Send(RawClient.ConnectFrame());
        Assert.EndsWith("the disk is full: new sessions are refused until space is freed", TakeLogLine(server), StringComparison.Ordinal);

        server.Sessions.Serving = false;
        server.Accept("10.0.0.9:1244").Send(RawClient.ConnectFrame());
        Assert.EndsWith("this member is not serving", TakeLogLine(server), StringComparison.Ordinal);
    }

    [Fact]
    public void A_voluntary_disconnect_is_not_logged()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Ask(OpCode.CloseSession, _ => { });
        server.Accept().Send("ruok"u8);
        var probe = server.Accept();
        probe.Connection.Owner!.OnClosed(probe.Connection, CloseReason.Closed);
        server.Turn();
        Assert.Empty(server.DisconnectLines);
    }

    [Fact]
    public void Many_disconnects_at_once_are_one_line_and_later_ones_another()
    {
        var server = new TestServer();
        for (int i = 0; i < 1204; i++)
            server.Connect($"10.0.0.{i % 3}:{1000 + i}");
        server.Frontend.DisconnectAll("this member is not serving");
        Assert.Equal(
            "1 1,204 clients were disconnected: this member is not serving: 10.0.0.0:1000 (session 0x100000000000001), "
                + "10.0.0.1:1001 (session 0x100000000000002), 10.0.0.2:1002 (session 0x100000000000003) and 1,201 more",
            Assert.Single(server.DisconnectLines)
        );
        server.DisconnectLines.Clear();

        // The clients return every 100 ms, which gives one line per ten seconds.
        server.Sessions.Serving = false;
        for (int i = 0; i < 300; i++)
        {
            server.Accept("10.0.0.7:" + i).Send(RawClient.ConnectFrame());
            server.Advance(100);
        }
        Assert.Equal(2, server.DisconnectLines.Count);
        const string hundred = "1 100 clients were disconnected: this member is not serving: 10.0.0.7:0, ";
        Assert.StartsWith(hundred, server.DisconnectLines[0], StringComparison.Ordinal);

        // Other reasons are logged separately.
        server.Accept("10.0.0.8:1").Send("GET /"u8);
        server.Turn();
        string other = Assert.Single(server.DisconnectLines, l => l.Contains("10.0.0.8", StringComparison.Ordinal));
        Assert.EndsWith("it sent 'GET /'", other, StringComparison.Ordinal);
    }

    /// <summary>Each failure happens in a separate turn.</summary>
    [Fact]
    public void A_client_that_keeps_failing_does_not_fill_the_log()
    {
        var server = new TestServer();
        for (int i = 0; i < 1000; i++)
        {
            server.Accept("10.0.0.7:" + (1000 + i)).Send(Encoding.ASCII.GetBytes("GET /"));
            server.Advance(20);
        }
        Assert.InRange(server.DisconnectLines.Count, 5, 6); // three separate lines, and then one per period
    }
}
