using Quorate.Cli.Serve;
using Quorate.Commands;
using Quorate.Hosting;

namespace Quorate.Cli.Tests;

/// <summary>Tests the warning about unsecured ports that other machines can reach.</summary>
public class OpenPortsTests
{
    private static string? Warning(string? peer, params string[] sets) => OpenPorts.Warning(ServeSettings.Read(null, [], sets, []), peer);

    [Fact]
    public void Loopback_ports_cause_no_warning()
    {
        Assert.Null(Warning("127.0.0.1:7101"));
        Assert.Null(Warning("[::1]:7101", "zookeeper=localhost:2181", "http=none"));
    }

    [Fact]
    public void All_open_ports_are_listed_in_one_line()
    {
        string message = Warning("10.0.0.1:7101", "zookeeper=0.0.0.0:2181", "http=0.0.0.0:8080")!;
        Assert.Equal(
            "other machines can reach unsecured ports: the client port (0.0.0.0:2181) lets any client read and write; "
                + "the peer port (10.0.0.1:7101) accepts any caller as a member; "
                + "the HTTP port (0.0.0.0:8080) lets any caller change the cluster. "
                + "See docs/run/security.md",
            message
        );
    }

    [Fact]
    public void Secured_ports_are_not_listed()
    {
        string[] secured =
        [
            "secureClientPort=0.0.0.0:2281",
            "tlsCertificate=/c",
            "tlsAuthority=/a",
            "tlsMembers=true",
            "http=https://0.0.0.0:8080",
            "httpChanges=operator",
        ];
        Assert.Null(Warning("10.0.0.1:7101", secured));
        Assert.Contains(
            "the client port (0.0.0.0:2181)",
            Warning("10.0.0.1:7101", [.. secured, "zookeeper=0.0.0.0:2181"]),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("tlsMembers=true", "tlsMembers: each member needs a certificate")]
    [InlineData("tlsKey=/k", "tlsKey: a key needs its certificate")]
    [InlineData("tlsClients=maybe", "tlsClients: 'maybe' is not allowed; it must be none, want or need")]
    [InlineData("secureClientPort=x", "secureClientPort: 'x' is not a port or HOST:PORT")]
    [InlineData("secureClientPortAddress=x", "write secureClientPort=HOST:PORT")]
    public void Inconsistent_TLS_settings_are_refused(string set, string message) =>
        Assert.Contains(message, Assert.Throws<CommandException>(() => Warning(null, set)).Message, StringComparison.Ordinal);

    [Fact]
    public void ZooKeepers_names_of_settings_mean_the_same()
    {
        var options = ServeSettings.Read(
            null,
            [],
            [
                "secureClientPort=2281",
                "ssl.keyStore.location=/k",
                "ssl.keyStore.password=p",
                "ssl.trustStore.location=/t",
                "ssl.clientAuth=want",
                "sslQuorum=true",
                "zookeeper=127.0.0.2:2181",
            ],
            []
        );
        Assert.Equal("127.0.0.2:2281", options.SecureAddress().ToString());
        Assert.Equal(
            ("/k", "p", "/t", "want", "true"),
            (options.TlsCertificate, options.TlsPassword, options.TlsAuthority, options.TlsClients, options.TlsMembers)
        );
        Assert.Empty(options.Notices);
    }
}
