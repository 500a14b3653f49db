using System.Text;
using Quorate.Runtime.Frontends;
using Quorate.Simulation;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Tests the sessions of read-only mode (zookeeper.md §2.9).</summary>
public sealed class ReadOnlyTests : IReadOnlyMode, IAudit
{
    private readonly List<string> _audited = [];
    private readonly TestServer _server;
    private readonly RawClient _replicated;

    public ReadOnlyTests()
    {
        _server = new TestServer(new FrontendOptions { FourLetterWords = "srvr", MaxClientCnxns = 3 }, audit: this, readOnly: this);
        _replicated = _server.Connect();
        _replicated.Create("/a");
        _server.Frontend.DisconnectAll("no quorum");
        (_server.Sessions.Serving, _server.Sessions.WindowSize, _server.Sessions.HasDiskSpace) = (false, 0, false);
        _server.Sessions.Touched.Clear();
    }

    bool IReadOnlyMode.IsActive => !_server.Sessions.Serving;
    IRandomSource IReadOnlyMode.Seed { get; } = new SimSeed(1);

    void IAudit.Changed(in AuditedChange change) => _audited.Add($"{change.What} {change.Name} {change.Outcome}");

    [Fact]
    public void Reads_work_and_writes_are_refused_and_audited_without_the_session_layer()
    {
        var client = Connect(out byte[] reply);
        Assert.Equal(1, reply[^1]);
        foreach (int op in new[] { 1, 2, 7, 9, 13, 14, 15, 16, 19, 20, 21, 5 })
            Assert.Equal(ErrorCode.NotReadOnly, client.Ask(op, RawClient.Path("/a")).Error);
        Assert.Equal("setData /a refused: the member is in read-only mode", _audited[^1]);
        Assert.Equal(ErrorCode.Ok, client.GetData("/a").Error);
        Assert.Equal(ErrorCode.Ok, client.Ask(OpCode.CloseSession, static _ => { }).Error);
        Assert.True(client.IsClosed);
        AssertExpired(client.Session, client.Password);
        Assert.Empty(_server.Sessions.Touched);
    }

    [Theory, InlineData(0, 0), InlineData(1, 0), InlineData(1, long.MaxValue)]
    public void A_replicated_session_gets_no_answer_even_if_it_is_unknown(int offset, long seen)
    {
        Assert.True(Connect(out byte[] reply, _replicated.Session + offset, _replicated.Password, seen).IsClosed);
        Assert.Empty(reply);
    }

    [Fact]
    public void A_client_that_needs_a_quorum_or_has_seen_newer_data_gets_no_answer()
    {
        Assert.True(_server.Connect() is { IsClosed: true, Session: 0 });
        Assert.True(Connect(out byte[] reply, seen: _server.Sessions.LastZxid + 1).IsClosed);
        Assert.Empty(reply);
        Assert.False(Connect(out _, seen: _server.Sessions.LastZxid).IsClosed);
    }

    [Fact]
    public void A_session_resumes_with_its_password_and_expires_when_it_is_idle()
    {
        var first = Connect(out _);
        AssertExpired(first.Session, new byte[16]);
        Assert.False(first.IsClosed);
        var second = Connect(out _, first.Session, first.Password);
        Assert.True(first.IsClosed);
        for (int i = 0; i < 3; i++)
        {
            _server.Advance(second.Timeout - 1);
            Assert.Equal(ErrorCode.Ok, second.Exists("/a").Error);
        }
        _server.Advance(second.Timeout);
        _server.Turn();
        Assert.True(second.IsClosed);
        AssertExpired(first.Session, first.Password);
    }

    [Fact]
    public void Sessions_and_their_watches_end_with_the_mode()
    {
        var client = Connect(out _);
        client.GetData("/a", watch: true);
        Assert.Equal((1, "ro"), (_server.Frontend.WatchCount, AskIsro()));
        (_server.Sessions.Serving, _server.Sessions.WindowSize) = (true, 10);
        _server.Turn();
        Assert.Equal((true, 0, "rw"), (client.IsClosed, _server.Frontend.WatchCount, AskIsro()));
        AssertExpired(client.Session, client.Password);
    }

    [Fact]
    public void Connections_and_abandoned_sessions_are_limited()
    {
        for (int i = 0; i < ReadOnlySessions.MaxDetached + 5; i++)
        {
            var connection = Connect(out _).Connection;
            connection.Owner!.OnClosed(connection, CloseReason.Reset);
        }
        Assert.Equal(ReadOnlySessions.MaxDetached, _server.Frontend.ReadOnly!.Count);
        Assert.Equal([false, false, false, true], Enumerable.Range(0, 4).Select(i => Connect(out _).IsClosed).ToArray());
    }

    private RawClient Connect(out byte[] reply, long session = 0, byte[]? password = null, long seen = 0)
    {
        var client = _server.Accept();
        client.Send(RawClient.ConnectFrame(session: session, password: password, seen: seen, allowsReadOnly: true));
        reply = client.TakeHandshake();
        return client;
    }

    private void AssertExpired(long session, byte[] password)
    {
        Assert.True(Connect(out byte[] reply, session, password) is { IsClosed: true, Timeout: 0 });
        Assert.NotEmpty(reply);
    }

    private string AskIsro()
    {
        var client = _server.Accept();
        client.Send("isro"u8);
        return Encoding.UTF8.GetString(client.TakeBytes());
    }
}
