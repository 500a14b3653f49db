using System.Text;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Tests the handshake (zookeeper.md §7, rows 1 to 12).</summary>
public sealed class HandshakeTests
{
    private static string Hex(byte[] bytes) => Convert.ToHexString(bytes).ToLowerInvariant();

    [Theory]
    [InlineData(true, 37)]
    [InlineData(false, 36)]
    public void Row1And2_the_answer_has_the_read_only_byte_if_the_request_had_it(bool asked, int bytes)
    {
        var client = new TestServer().Accept();
        client.Send(RawClient.ConnectFrame(readOnlyByte: asked));
        byte[] answer = client.TakeHandshake();
        Assert.Equal(bytes, answer.Length);
        Assert.Equal(16, client.Password.Length);
        if (asked)
            Assert.Equal(0, answer[^1]);
        Assert.Equal(1, client.Session >> 56);
    }

    [Theory]
    [InlineData(1, 4000)]
    [InlineData(-5, 4000)]
    [InlineData(100_000, 40_000)]
    [InlineData(10_000, 10_000)]
    public void Row3_timeouts_are_negotiated(int asked, int given)
    {
        var client = new TestServer().Accept();
        client.Send(RawClient.ConnectFrame(asked));
        client.TakeHandshake();
        Assert.Equal(given, client.Timeout);
    }

    [Fact]
    public void Row4_the_protocol_version_is_ignored()
    {
        var client = new TestServer().Accept();
        client.Send(RawClient.ConnectFrame(version: 99));
        Assert.Equal("00000000", Hex(client.TakeHandshake())[..8]);
    }

    [Fact]
    public void Row5_a_new_session_needs_no_password()
    {
        foreach (byte[]? password in new[] { [], new byte[5], null })
        {
            var client = new TestServer().Accept();
            client.Send(RawClient.ConnectFrame(password: password, nullPassword: password is null));
            client.TakeHandshake();
            Assert.NotEqual(0, client.Session);
            Assert.Equal(16, client.Password.Length);
        }
    }

    [Fact]
    public void Row6_a_client_that_is_ahead_is_closed_without_a_byte()
    {
        var server = new TestServer();
        var client = server.Accept();
        client.Send(RawClient.ConnectFrame(seen: 100));
        Assert.True(client.IsClosed);
        Assert.Empty(client.TakeBytes());
        Assert.Equal(0, server.Frontend.ConnectionCount);
    }

    /// <summary>
    /// A member that lags behind a client syncs first. A client that is still ahead knows a different history. Its session is not renewed,
    /// so that it expires and its locks are released.
    /// </summary>
    [Fact]
    public void Row6_a_client_that_is_ahead_is_checked_after_a_sync_and_before_its_session_is_renewed()
    {
        var server = new TestServer();
        var first = server.Connect();
        server.Sessions.AppliesImmediately = false;
        var second = server.Accept();
        second.Send(RawClient.ConnectFrame(session: first.Session, password: first.Password, seen: 5));
        Assert.Equal((false, 0), (second.IsClosed, server.Sessions.InLog));
        server.Sessions.LastZxid = 5;
        server.Sessions.AnswerSyncs();
        Assert.Equal(1, server.Sessions.InLog);
        server.Sessions.ApplyAll();
        Assert.False(second.IsClosed);
        Assert.Equal(41, second.TakeBytes().Length);

        var third = server.Accept();
        third.Send(RawClient.ConnectFrame(session: first.Session, password: first.Password, seen: 6));
        server.Sessions.AnswerSyncs();
        Assert.Equal((true, 0), (third.IsClosed, server.Sessions.InLog));
        Assert.Empty(third.TakeBytes());
        Assert.False(second.IsClosed);

        // If the session no longer exists, the client is told so, or it would retry forever.
        var fourth = server.Accept();
        fourth.Send(RawClient.ConnectFrame(session: 77, seen: 6));
        server.Sessions.AnswerSyncs();
        fourth.TakeHandshake();
        Assert.Equal((true, 0, 0L), (fourth.IsClosed, fourth.Timeout, fourth.Session));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Row7_an_unknown_session_or_a_wrong_password_is_refused_with_zeros(bool readOnlyByte)
    {
        var server = new TestServer();
        var holder = server.Connect();
        foreach (var (session, password) in new[] { (77L, holder.Password), (holder.Session, new byte[16]) })
        {
            var client = server.Accept();
            client.Send(RawClient.ConnectFrame(session: session, password: password, readOnlyByte: readOnlyByte));
            Assert.Equal(
                "00000000" + "00000000" + "0000000000000000" + "00000010" + new string('0', 32) + (readOnlyByte ? "00" : ""),
                Hex(client.TakeHandshake())
            );
            Assert.True(client.Connection.Closed);
        }
        Assert.False(holder.IsClosed); // the password is checked before the older connection is closed
    }

    [Fact]
    public void Row8_a_session_moves_to_its_newest_connection()
    {
        var server = new TestServer();
        var first = server.Connect();
        var second = server.Accept();
        second.Send(RawClient.ConnectFrame(20_000, first.Session, first.Password));
        second.TakeHandshake();
        Assert.True(first.IsClosed);
        Assert.Equal(first.Session, second.Session);
        Assert.Equal(first.Password, second.Password);
        Assert.Equal(20_000, second.Timeout);
    }

    [Fact]
    public void Row9_a_closed_session_is_unknown()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Ask(OpCode.CloseSession, _ => { });
        Assert.True(client.Connection.Closed);
        var again = server.Accept();
        again.Send(RawClient.ConnectFrame(session: client.Session, password: client.Password));
        again.TakeHandshake();
        Assert.Equal(0, again.Timeout);
    }

    [Fact]
    public void Row10_a_malformed_handshake_closes_without_a_byte()
    {
        byte[] whole = RawClient.ConnectFrame();
        byte[] noPassword = [0, 0, 0, 24, .. whole[4..28]];
        byte[] longPassword = [0, 0, 0, 28, .. whole[4..28], 0, 0, 0, 99];
        foreach (
            byte[] bytes in new[]
            {
                [0, 0, 0, 3, 1, 2, 3],
                noPassword,
                longPassword,
                Encoding.ASCII.GetBytes("xxxx"),
                Encoding.ASCII.GetBytes("GET / HTTP/1.1\r\n"),
                Convert.FromHexString("7fffffff00"),
                Convert.FromHexString("ffffffff"),
            }
        )
        {
            var client = new TestServer().Accept();
            client.Send(bytes);
            Assert.True(client.IsClosed);
            Assert.Empty(client.TakeBytes());
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(20)]
    public void Row11_an_incomplete_handshake_is_closed_after_ten_to_twenty_seconds(int bytes)
    {
        var server = new TestServer();
        var client = server.Accept();
        client.Send(RawClient.ConnectFrame().AsSpan(0, bytes));
        server.Advance(10_000);
        server.Turn();
        Assert.False(client.IsClosed);
        Assert.InRange(server.Frontend.NextWake, server.Sessions.Now.Micros, server.Sessions.Now.Micros + 10_000_000);
        server.Advance(10_000);
        server.Turn();
        Assert.True(client.IsClosed);
        Assert.Empty(client.TakeBytes());
        Assert.Equal(Instant.Never, server.Frontend.NextWake);
    }

    [Fact]
    public void Row12_requests_pipelined_after_the_handshake_wait_and_are_answered_in_order()
    {
        var server = new TestServer(appliesImmediately: false);
        var client = server.Accept();
        byte[] exists = RawClient.RequestFrame(1, OpCode.Exists, RawClient.Body(RawClient.PathFlag("/")));
        byte[] ping = RawClient.RequestFrame(-2, OpCode.Ping, []);
        client.Send([.. RawClient.ConnectFrame(), .. exists, .. ping]);
        client.Turn();
        Assert.Empty(client.TakeBytes());
        Assert.Empty(server.Sessions.Touched); // requests after an unanswered handshake are not keep-alives
        server.Sessions.ApplyAll();
        client.Turn();
        byte[] bytes = client.TakeBytes();
        Assert.Equal(4 + 37 + 4 + 16 + 68 + 4 + 16, bytes.Length);
        Assert.Equal("0000001000000000fffffffe"[..8], Hex(bytes[^20..^16]));
        Assert.Equal(2, server.Sessions.Touched.Count);
        Assert.True(client.Connection.Reading);
    }

    [Fact]
    public void A_member_that_does_not_serve_or_has_a_full_disk_refuses_the_handshake()
    {
        var server = new TestServer();
        var holder = server.Connect();
        server.Sessions.HasDiskSpace = false;
        var opener = server.Accept();
        opener.Send(RawClient.ConnectFrame());
        Assert.True(opener.IsClosed);
        Assert.Empty(opener.TakeBytes());
        var attacher = server.Accept();
        attacher.Send(RawClient.ConnectFrame(session: holder.Session, password: holder.Password));
        Assert.Equal(37, attacher.TakeHandshake().Length);
        server.Sessions.Serving = false;
        var late = server.Accept();
        late.Send(RawClient.ConnectFrame());
        Assert.True(late.IsClosed);
        Assert.Empty(late.TakeBytes());
    }

    [Fact]
    public void The_session_layer_learns_of_a_client_that_leaves_while_its_handshake_is_in_the_log()
    {
        var server = new TestServer(appliesImmediately: false);
        var client = server.Accept();
        client.Send(RawClient.ConnectFrame());
        client.Connection.Owner!.OnClosed(client.Connection, CloseReason.Reset);
        Assert.Single(server.Sessions.Departed);
        server.Sessions.ApplyAll();
        Assert.Empty(client.TakeBytes());
        Assert.Equal(0, server.Frontend.ConnectionCount);
    }

    [Fact]
    public void Row144_a_connection_beyond_the_limit_per_address_is_closed_before_any_byte()
    {
        var server = new TestServer(new FrontendOptions { MaxClientCnxns = 2 });
        var a = server.Accept("10.0.0.1:1");
        server.Accept("10.0.0.1:2");
        Assert.True(server.Accept("10.0.0.1:3").IsClosed);
        Assert.False(server.Accept("10.0.0.2:1").IsClosed);
        a.Connection.Owner!.OnClosed(a.Connection, CloseReason.Other("gone"));
        Assert.False(server.Accept("10.0.0.1:4").IsClosed);
    }

    [Fact]
    public void No_log_line_contains_a_password()
    {
        var server = new TestServer(new FrontendOptions { MaxClientCnxns = 1 });
        var client = server.Connect();
        server.Accept();
        Assert.DoesNotContain(server.Lines, l => l.Contains(Convert.ToHexString(client.Password), StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>
    /// The window is full and there is no leader, so the member does not serve. Clients that connect meanwhile must not stay in the list of
    /// those that wait for the window.
    /// </summary>
    [Fact]
    public void A_member_that_does_not_serve_closes_new_connections_without_waiting_for_the_window()
    {
        var server = new TestServer(appliesImmediately: false);
        server.Sessions.WindowSize = 0;
        server.Sessions.Serving = false;
        for (int i = 0; i < 100; i++)
        {
            var client = server.Accept();
            client.Send(RawClient.ConnectFrame());
            Assert.True(client.Connection.Closed);
        }
        Assert.Equal(0, server.Frontend.Shares.AwaitingWindow);
    }

    [Fact]
    public void A_connection_that_closes_while_it_waits_for_the_window_leaves_the_list()
    {
        var server = new TestServer(appliesImmediately: false);
        server.Sessions.WindowSize = 0;
        var clients = Enumerable.Range(0, 10).Select(_ => server.Accept()).ToList();
        foreach (var client in clients)
            client.Send(RawClient.ConnectFrame());
        Assert.Equal(10, server.Frontend.Shares.AwaitingWindow);
        foreach (int i in new[] { 9, 0, 4 })
            ((IConnectionOwner)clients[i].Connection.Owner!).OnClosed(clients[i].Connection, CloseReason.Other("gone"));
        clients[5].Connection.Owner!.OnClosed(clients[5].Connection, CloseReason.Other("gone"));
        Assert.Equal(6, server.Frontend.Shares.AwaitingWindow);
        server.Sessions.WindowSize = 100;
        server.Frontend.WindowOpened();
        Assert.Equal(0, server.Frontend.Shares.AwaitingWindow);
        server.Turn();
        Assert.Equal(6, server.Sessions.InLog);
    }
}
