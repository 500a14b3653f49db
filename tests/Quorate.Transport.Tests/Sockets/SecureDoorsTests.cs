using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Quorate.Transport.Sockets;
using Quorate.Wire.Tls;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>
/// TLS in front of the strand: with good certificates bytes pass as on a plain socket, and everybody else is refused with a reason.
/// </summary>
public sealed class SecureDoorsTests : IDisposable
{
    private readonly Authority _authority = new(),
        _foreign = new();

    public void Dispose()
    {
        _authority.Dispose();
        _foreign.Dispose();
    }

    private static TlsNetwork Doors(Stage stage, TlsFiles files, ClientCertificatePolicy asked = ClientCertificatePolicy.None) =>
        new(
            stage.Network,
            new Certificates(files, (_, text) => stage.Notes.Log(LogEvent.Setting, 2, text)),
            asked,
            new HandshakeFailureLog(stage.Notes, areMembers: false)
        );

    private static SslStream Connect(string address, string authority, string? own = null)
    {
        var stream = new SslStream(new NetworkStream(Stage.Client(address), ownsSocket: true));
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(authority);
        var options = new SslClientAuthenticationOptions { TargetHost = "127.0.0.1", CertificateChainPolicy = policy };
        if (own is not null)
            options.ClientCertificateContext = SslStreamCertificateContext.Create(
                X509Certificate2.CreateFromPemFile(own, own),
                null,
                offline: true
            );
        try
        {
            stream.AuthenticateAsClient(options);
            return stream;
        }
        catch
        {
            stream.Dispose();
            throw;
        }
    }

    /// <summary>Closed with bytes that nobody read, a socket resets.</summary>
    private static bool IsHungUp(Socket socket)
    {
        try
        {
            return socket.Receive(new byte[1]) == 0;
        }
        catch (SocketException reset) when (reset.SocketErrorCode == SocketError.ConnectionReset)
        {
            return true;
        }
    }

    private static bool Echoes(SslStream stream, byte[] bytes)
    {
        stream.Write(bytes);
        byte[] back = new byte[bytes.Length];
        stream.ReadExactly(back);
        return back.AsSpan().SequenceEqual(bytes);
    }

    [Theory]
    [MemberData(nameof(Stage.Kinds), MemberType = typeof(Stage))]
    public void A_shared_port_serves_both_kinds_and_limits_only_real_handshakes(string kind)
    {
        using var stage = new Stage(kind);
        stage.Strand.Start();
        var tls = new TlsNetwork(
            stage.Network,
            new Certificates(new(_authority.Give("server"), Authority: _authority.File), (_, _) => { }),
            ClientCertificatePolicy.Need,
            new HandshakeFailureLog(stage.Notes, areMembers: false)
        )
        {
            SharesPorts = true,
        };
        string address = stage.Listen(_ => Owner.Echo());
        stage.Ask(() => tls.Listen(address, connection => connection.Certificate == "client" ? Owner.Echo() : null));
        var silent = Enumerable.Range(0, TlsNetwork.MaxPendingHandshakes + 1).Select(_ => Stage.Client(address)).ToList();
        using var secure = Connect(address, _authority.File, _authority.Give("client"));
        Assert.True(Echoes(secure, [1, 2, 3]));

        foreach (var socket in silent)
            socket.Send([TlsHandshake.HandshakeRecordType]);
        Stage.Until(() => stage.Ask(() => stage.Network.Count) == 1, "all sockets are handed over");
        Assert.Contains(stage.Notes.Texts, text => text.EndsWith("256 other handshakes are in progress", StringComparison.Ordinal));
        using var plain = Stage.Client(address);
        foreach (byte next in new byte[] { 0, TlsHandshake.HandshakeRecordType })
        {
            plain.Send([next]);
            Assert.Equal([next], Stage.ReadAll(plain, 1));
        }
        Assert.True(Echoes(secure, [4]));
        silent.ForEach(socket => socket.Dispose());
    }

    [Theory]
    [MemberData(nameof(Stage.Kinds), MemberType = typeof(Stage))]
    public async Task Bytes_pass_both_ways_however_many(string kind)
    {
        using var stage = new Stage(kind);
        stage.Strand.Start();
        var doors = Doors(stage, new TlsFiles(_authority.Give("server")));
        string address = stage.Ask(() => doors.Listen("127.0.0.1:0", _ => Owner.Echo()));
        using var stream = Connect(address, _authority.File);
        Assert.True(Echoes(stream, [1, 2, 3]));
        byte[] large = new byte[3_000_000];
        new Random(1).NextBytes(large);
        var sending = Task.Run(() => stream.Write(large));
        byte[] back = new byte[large.Length];
        stream.ReadExactly(back);
        Assert.Equal(large, back);
        await sending.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(1, stage.Ask(() => stage.Network.Count));
        stream.Dispose();
        Stage.Until(() => stage.Ask(() => stage.Network.Count) == 0, "the connection is still open");
    }

    [Fact]
    public void What_was_sent_before_a_close_arrives()
    {
        using var stage = new Stage("managed");
        stage.Strand.Start();
        var doors = Doors(stage, new TlsFiles(_authority.Give("server")));
        string address = stage.Ask(() => doors.Listen("127.0.0.1:0", _ => new Owner
            {
                Bytes = (connection, bytes) =>
                {
                    connection.Output.Bytes(new byte[500_000]);
                    connection.Close();
                    return bytes.Length;
                },
            }));
        using var stream = Connect(address, _authority.File);
        stream.Write([1]);
        using var all = new MemoryStream();
        stream.CopyTo(all);
        Assert.Equal(500_000, all.Length);
    }

    [Fact]
    public void An_owner_that_reads_nothing_for_a_while_gets_everything_later()
    {
        using var stage = new Stage("epoll");
        stage.Strand.Start();
        var doors = Doors(stage, new TlsFiles(_authority.Give("server")));
        Connection? held = null;
        int got = 0;
        string address = stage.Ask(() => doors.Listen("127.0.0.1:0", connection =>
            {
                held = connection;
                connection.Reading = false;
                return new Owner
                {
                    Bytes = (_, bytes) =>
                    {
                        Interlocked.Add(ref got, bytes.Length);
                        return bytes.Length;
                    },
                };
            }));
        using var stream = Connect(address, _authority.File);
        stream.Write(new byte[100_000]);
        Stage.Until(() => Volatile.Read(ref held) is not null, "nobody was accepted");
        Assert.Equal(0, stage.Ask(() => got));
        stage.Ask(() => held!.Reading = true);
        Stage.Until(() => Volatile.Read(ref got) == 100_000, "it did not get everything");
    }

    [Fact]
    public void Who_has_to_show_a_certificate_is_told_apart_by_it()
    {
        using var stage = new Stage("epoll");
        stage.Strand.Start();
        var doors = Doors(stage, new TlsFiles(_authority.Give("server"), Authority: _authority.File), ClientCertificatePolicy.Need);
        string address = stage.Ask(() => doors.Listen("127.0.0.1:0", _ => Owner.Echo()));
        using (var good = Connect(address, _authority.File, _authority.Give("good")))
            Assert.True(Echoes(good, [1]));
        Refused(null, "the peer presented no certificate");
        Refused(_authority.Give("old", days: -3), "the peer's certificate expired on ");
        Refused(_foreign.Give("foreign"), "the peer's certificate was issued by an untrusted CA: CN=Test authority");

        void Refused(string? own, string reason)
        {
            Assert.ThrowsAny<Exception>(() =>
            {
                using var stream = Connect(address, _authority.File, own);
                Echoes(stream, [1]);
            });
            Stage.Until(() => stage.Notes.Texts.Any(t => t.Contains("was refused: " + reason, StringComparison.Ordinal)), reason);
        }
    }

    [Fact]
    public void Who_refuses_our_certificate_or_speaks_plainly_is_one_line_however_often()
    {
        using var stage = new Stage("epoll");
        stage.Strand.Start();
        var doors = Doors(stage, new TlsFiles(_authority.Give("server")));
        string address = stage.Ask(() => doors.Listen("127.0.0.1:0", _ => Owner.Echo()));
        Assert.Throws<AuthenticationException>(() => Connect(address, _foreign.File));
        for (int i = 0; i < 3; i++)
        {
            using var plain = Stage.Client(address);
            plain.Send("ruok"u8);
            Assert.True(IsHungUp(plain));
        }
        Stage.Until(() => stage.Notes.Texts.Length >= 2, string.Join(" | ", stage.Notes.Texts));
        string[] said = stage.Notes.Texts;
        Assert.Equal(2, said.Length);
        Assert.Contains(said, s => s.Contains("the peer connected without TLS", StringComparison.Ordinal));
        Assert.Contains(said, s => s.Contains("the local certificate", StringComparison.Ordinal));
    }

    [Fact]
    public void A_dial_stands_when_both_certificates_are_good_and_says_why_it_does_not()
    {
        using var stage = new Stage("epoll");
        stage.Strand.Start();
        var doors = Doors(stage, new TlsFiles(_authority.Give("member"), Authority: _authority.File), ClientCertificatePolicy.Need);
        string address = stage.Ask(() => doors.Listen("127.0.0.1:0", _ => Owner.Echo()));
        string got = "";
        stage.Ask(() =>
            doors.Connect(
                address,
                new Owner
                {
                    Connected = c =>
                    {
                        c.Output.Bytes("hello"u8);
                        c.Flush();
                    },
                    Bytes = (_, bytes) =>
                    {
                        Volatile.Write(ref got, System.Text.Encoding.ASCII.GetString(bytes));
                        return bytes.Length;
                    },
                }
            )
        );
        Stage.Until(() => Volatile.Read(ref got) == "hello", "no answer");

        var elsewhere = Doors(
            stage,
            new TlsFiles(_authority.Give("wrong", host: "other.example"), Authority: _authority.File),
            ClientCertificatePolicy.Need
        );
        string wrong = stage.Ask(() => elsewhere.Listen("127.0.0.1:0", _ => Owner.Echo())),
            reason = "";
        stage.Ask(() => doors.Connect(wrong, new Owner { Closed = (_, why) => Volatile.Write(ref reason, why) }));
        Stage.Until(() => Volatile.Read(ref reason).Length > 0, "the dial did not end");
        Assert.Equal("TLS: the peer's certificate is not for 127.0.0.1: it names other.example", reason);
    }
}
