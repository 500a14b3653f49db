using Quorate.Primitives.Tree;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Tests how connections wait for their Kerberos logins (access.md §8).</summary>
public sealed class KerberosLoginTests : IKerberos
{
    private readonly List<long> _begun = [];
    private readonly List<long> _ended = [];
    private readonly TestServer _server;
    private KerberosStep? _outcome;

    public KerberosLoginTests() =>
        _server = new(
            new()
            {
                MaxClientCnxns = 0,
                Authentication = new() { Kerberos = this },
            },
            new() { Schemes = AclSchemes.All }
        );

    void IKerberos.Begin(long exchange, ReadOnlySpan<byte> token) => _begun.Add(exchange);

    KerberosStep? IKerberos.Take(long exchange) => _outcome;

    void IKerberos.End(long exchange) => _ended.Add(exchange);

    [Fact]
    public void A_pending_login_delays_only_the_requests_behind_it()
    {
        var client = BeginLogin();
        client.PostCreate("/own", acls: [new(31, "auth", "")]);
        Assert.Equal(0, _server.Connect().Create("/other").Error);
        Assert.Empty(client.TakeFrames());
        Complete(new(User: "app"));
        Assert.Equal([0, 0], client.TakeFrames().Select(static frame => frame.Error));
        Assert.Equal(Assert.Single(_begun), Assert.Single(_ended));
    }

    [Fact]
    public void Logins_above_the_limit_wait_and_then_succeed()
    {
        var clients = Enumerable.Range(0, 3 * KerberosLogins.MaxRunning).Select(_ => BeginLogin()).ToList();
        Assert.Equal(KerberosLogins.MaxRunning, _begun.Count);
        Complete(new(User: "app"));
        Assert.All(clients, static client => Assert.Equal(0, Assert.Single(client.TakeFrames()).Error));
    }

    [Fact]
    public void A_closed_connection_releases_its_exchange()
    {
        for (int i = 0; i <= KerberosLogins.MaxRunning; i++)
            BeginLogin();
        _server.Frontend.DisconnectAll("the test ends");
        Complete(new(Reply: "AAAA"));
        Assert.Equal(_begun, _ended);
    }

    [Fact]
    public void An_oversized_token_does_not_reach_the_library()
    {
        var client = BeginLogin(KerberosToken.MaxBytes + 1);
        Assert.Equal(ErrorCode.AuthFailed, Assert.Single(client.TakeFrames()).Error);
        Assert.Empty(_begun);
    }

    private RawClient BeginLogin(int tokenBytes = 1)
    {
        var client = _server.Connect();
        client.Post(OpCode.Sasl, w => w.JuteBuffer(new byte[tokenBytes]));
        _server.Turn();
        return client;
    }

    private void Complete(KerberosStep outcome)
    {
        _outcome = outcome;
        for (int i = 0; i < 10; i++)
            _server.Turn();
    }
}
