using System.Security.Cryptography.X509Certificates;
using Quorate.Transport.Sockets;
using Quorate.Wire.Tls;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>Uses the stores that keytool wrote (tests/KeyStores/generate), and ZooKeeper's TLS rules, in real handshakes.</summary>
[Trait("Platform", "Linux")]
[Trait("Tier", "Slow")]
public sealed class KeyStoreTests : IDisposable
{
    private const string Password = "secret",
        Aes128 = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
    private static readonly TlsRules s_zooKeeper = new()
    {
        TrustsAsJava = true,
        ServerName = ServerNameCheck.HostOrAddress,
        ChecksClientName = true,
        UsesReverseDns = true,
    };

    private readonly Authority _authority = new();

    public void Dispose() => _authority.Dispose();

    [Theory]
    [InlineData("chain.jks", "root.jks"), InlineData("chain.p12", "root.p12"), InlineData("chain.p12", "open.p12")]
    [InlineData("several.jks", "root.p12"), InlineData("several.p12", "root.jks")]
    [InlineData("both.jks", "both.jks"), InlineData("both.p12", "both.p12"), InlineData("java8.p12", "java8.p12")]
    [InlineData("servers.jks", "servers.jks"), InlineData("servers.p12", "servers.p12"), InlineData("second.jks", "second.jks")]
    public void Members_connect_with_the_stores_of_keytool(string keys, string trust) => Assert.True(Connects(Files(keys, trust)));

    [Theory]
    [InlineData("chain.jks", "CN=leaf"), InlineData("chain.p12", "CN=leaf")]
    [InlineData("both.jks", "CN=Root CN=leaf"), InlineData("both.p12", "CN=Root CN=leaf"), InlineData("java8.p12", "CN=Root CN=leaf")]
    public void The_chain_of_a_key_entry_is_not_trusted(string store, string trusted) =>
        Assert.Equal(
            trusted.Split(' '),
            TlsIdentity.Read(Files(store, store)).Authorities!.Select(c => c.Subject).Order(StringComparer.Ordinal)
        );

    [Theory, InlineData("chain.p12", 2), InlineData("both.p12", 0)]
    public void Only_authorities_without_a_trusted_issuer_are_reported(string store, int ignored) =>
        Assert.Equal(ignored, TlsIdentity.Read(Files(store, store)).IgnoredAuthorities.Count);

    [Theory, InlineData("root.jks"), InlineData("open.p12")]
    public void An_unencrypted_trust_store_needs_no_password(string store) =>
        Assert.Single(TlsIdentity.Read(new TlsFiles("", Authority: Store(store))).Authorities!);

    [Theory, InlineData("jks"), InlineData("p12")]
    public void Only_the_listed_self_signed_servers_are_trusted(string type)
    {
        var (first, expired) = (Files("first.jks", "servers." + type), Files("second." + type, "servers." + type));
        var stranger = first with { Certificate = Store("stranger.jks") };
        Assert.True(Connects(first, expired) && Connects(expired, first));
        Assert.False(Connects(first, stranger) || Connects(stranger, first));
        Assert.False(Connects(first with { Rules = new() }, expired));
    }

    [Fact]
    public void Host_names_are_checked_at_the_configured_ends()
    {
        TlsFiles Of(string host, TlsRules rules) => new(_authority.Issue(host, host), Authority: _authority.File) { Rules = rules };
        var (near, far) = (Of("127.0.0.1", s_zooKeeper), Of("far.test", new() { ServerName = ServerNameCheck.None }));
        Assert.True(Connects(near) && Connects(far) && Connects(near with { Rules = new() }, far));
        Assert.False(Connects(near, far) || Connects(far, near));
        Assert.False(Connects(Files("first.jks", "servers.jks"), far)); // without names, the issuer still counts
        Assert.True(Connects(Of("localhost", s_zooKeeper)));
        Assert.False(Connects(Of("localhost", s_zooKeeper with { UsesReverseDns = false })));
    }

    [Theory]
    [InlineData("zk-1.Example.test", true), InlineData("zk-1.a.example.test", false), InlineData("db-1.example.test", false)]
    [InlineData("zk-", false), InlineData("common", false)]
    public void A_wildcard_matches_within_one_label(string host, bool matches)
    {
        using var certificate = X509Certificate2.CreateFromPemFile(_authority.Issue("common", "zk-*.example.test"));
        Assert.Equal(matches, HostVerifier.Names(certificate, host));
    }

    [Fact]
    public void Versions_and_cipher_suites_restrict_both_ends()
    {
        static TlsFiles Of(string versions, string suites = "") => Files("chain.jks", "root.jks") with { Rules = new(versions, suites) };
        Assert.True(Connects(Of("TLSv1.1,TLSv1.2"), Of("")) && Connects(Of("TLSv1.3"), Of("")));
        Assert.False(Connects(Of("TLSv1.3"), Of("TLSv1.2")));
        foreach (var rules in new TlsRules[] { new("TLSv1.1"), new("TLS9"), new("", "4865"), new("TLSv1.3", Aes128), new("", ",") })
            Assert.Throws<TlsException>(() => rules.Resolve());
        Assert.True(Connects(Of("", Aes128), Of("")) && Connects(Of(""), Of("", "TLS_AES_256_GCM_SHA384")));
        Assert.False(Connects(Of("", Aes128), Of("", "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,TLS_AES_256_GCM_SHA384")));
    }

    [Theory]
    [InlineData("first.jks", "hunter", "password of this Java key store is wrong"), InlineData("first.jks", "", "specify its password")]
    [InlineData("keypass.jks", Password, "keytool -keypasswd"), InlineData("first.jceks", Password, "-srcstoretype JCEKS")]
    [InlineData("root.jks", Password, "no private key"), InlineData("root.p12", Password, "no private key")]
    public void An_unusable_store_is_explained(string store, string password, string reason) =>
        Assert.Contains(reason, Refusal(new TlsFiles(Store(store), Password: password)), StringComparison.Ordinal);

    [Fact]
    public void Damage_at_any_offset_is_refused()
    {
        byte[] whole = File.ReadAllBytes(Store("second.jks"));
        for (int i = 0; i < whole.Length; i++)
        {
            Refusal(Write(whole[..i]));
            var flipped = Write([.. whole[..i], (byte)~whole[i], .. whole[(i + 1)..]]);
            Refusal(flipped);
            Refusal(flipped with { Password = "" });
        }
        Assert.Contains("BCFKS", Refusal(Write(Convert.FromHexString("300f300d300b06092a864886f70d01050d"))), StringComparison.Ordinal);
    }

    [Fact]
    public void A_replaced_store_is_reloaded_whatever_its_type()
    {
        var certificates = new Certificates(Write(File.ReadAllBytes(Store("first.jks"))), static (_, _) => { });
        Write(File.ReadAllBytes(Store("several.p12")));
        Assert.Equal("CN=leaf", certificates.Refresh().Certificate!.Subject);
    }

    private TlsFiles Write(byte[] bytes)
    {
        string file = Path.Join(_authority.Directory, "store");
        File.Delete(file); // some file systems sync a file that is overwritten
        File.WriteAllBytes(file, bytes);
        return new TlsFiles(file, Password: Password);
    }

    private static string Refusal(TlsFiles files) => Assert.Throws<TlsException>(() => TlsIdentity.Read(files)).Message;

    private static string Store(string name) => Path.Join(AppContext.BaseDirectory, "KeyStores", name);

    private static TlsFiles Files(string keys, string trust) =>
        new(Store(keys), "", Password, Store(trust), Password) { Rules = s_zooKeeper };

    /// <summary>Returns whether a byte travels from the client to the server and back.</summary>
    private static bool Connects(TlsFiles server, TlsFiles? client = null)
    {
        using var host = new TestHost("managed");
        host.Loop.Start();
        TlsNetwork Of(TlsFiles files) =>
            new(
                host.Network,
                new Certificates(files, static (_, _) => { }),
                ClientCertificatePolicy.Need,
                new HandshakeFailureLog(host.EventLog, areMembers: true)
            );
        var (listening, dialing, echoed) = (Of(server), Of(client ?? server), new TaskCompletionSource<bool>());
        host.Invoke(() =>
            dialing.Connect(
                listening.Listen("127.0.0.1:0", _ => DelegateOwner.Echo()),
                new DelegateOwner
                {
                    Connected = connection =>
                    {
                        connection.Output.Byte(1);
                        connection.Flush();
                    },
                    Bytes = (_, _) => echoed.TrySetResult(true) ? 1 : 0,
                    Closed = (_, _) => echoed.TrySetResult(false),
                }
            )
        );
        Wait.Until(() => echoed.Task.IsCompleted, "the connection echoes or closes");
        return echoed.Task.Result;
    }
}
