using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Time.Testing;
using Quorate.Cli.Serve;
using Quorate.Commands;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Http.Overview;
using Quorate.Wire.Tls;
using static Quorate.Cli.Tests.Secrets.TestSecrets;

namespace Quorate.Cli.Tests.Secrets;

/// <summary>Tests the settings, keys and proofs of the secret, without a member.</summary>
public sealed class SecretSettingsTests
{
    /// <summary>Computed with Python and OpenSSL. Keys are stored in applications, so the derivation must never change.</summary>
    private const string Key = "qk1_KnRyDqTD92qGpx7ke7gP2sPaH8lM_HslW9thWVKf_-3GxopNjJ0DY6F5E5KbBpmmyMiTznliBXDPjYMO7K10qTdI";
    private const string Secret = "secret=" + Own;
    private const string Join = "join=127.0.0.1:7101|clusterName=shop|";
    private const string Image = "zookeeper=0.0.0.0:2181|http=0.0.0.0:8080|";

    [Fact]
    public void The_derivation_is_stable() => Assert.Equal(Key, KeyOf(Own));

    [Theory]
    [InlineData("secret=123456789012345", "at least 16 characters"), InlineData("secret=" + Key, "this is a client key")]
    [InlineData("previousSecret=" + Own, "only together with 'secret'"), InlineData("openPorts=client", "only together with 'secret'")]
    [InlineData(Secret + "|openPorts=http", "see httpChanges"), InlineData(Secret + "|openPorts=none,peer", "is not allowed")]
    [InlineData(Secret + "|tlsCertificate=c|tlsOnClientPort=true", "secureClientPort")]
    [InlineData(Secret + "|tlsCertificate=c|tlsMembers=ca|tlsMembersClientAuth=want", "any caller as a member")]
    [InlineData(Join + Secret + "|clusterSecret=" + Other, "Set openPorts=client")]
    [InlineData(Join + Secret + "|openPorts=peer|clusterSecret=" + Other, "already have one")]
    public void A_mistake_is_refused_without_showing_the_secret(string settings, string reason)
    {
        string message = Assert.Throws<CommandException>(() => Read(settings)).Message;

        Assert.Contains(reason, message);
        Assert.DoesNotMatch("12345|qk1_|these tests", message);
    }

    [Theory, InlineData(16, 1), InlineData(31, 1), InlineData(32, 0)]
    public void A_short_secret_causes_a_warning(int length, int warnings) =>
        Assert.Equal(warnings, SecretSettings.Warnings(Read("secret=" + Own[^length..].Replace(' ', '-'))).Count());

    [Theory]
    [InlineData(Secret + "|openPorts=Client", "the client port"), InlineData(Secret + "|openPorts=peer", "the peer port")]
    [InlineData(Secret + "|httpChanges=anyone", "the HTTP port"), InlineData(Join + "clusterSecret=" + Own, "the client port")]
    [InlineData(Secret + "|secureClientPort=2281|tlsCertificate=c", "the TLS client port")]
    public void The_console_names_an_open_port(string settings, string port) =>
        Assert.Contains(port, Report(Read(Image + settings))!.Title);

    [Fact]
    public void Listen_addresses_open_nothing() => Assert.Null(Report(Read(Image + Secret)));

    [Theory, InlineData("none", "operator"), InlineData("client", "users")]
    public void A_password_is_enough_over_HTTP_only_if_it_is_enough_at_the_client_port(string openPorts, string admitted) =>
        Assert.Equal(
            admitted,
            AuthenticationSettings.DefaultHttpChanges(
                new()
                {
                    Secret = Own,
                    Users = "users",
                    OpenPorts = openPorts,
                }
            )
        );

    [Fact]
    public void A_blank_secret_does_not_leave_a_port_open()
    {
        var bound = new QuorateOptions();
        new ConfigurationBuilder().AddInMemoryCollection([new("Data", "d")]).Build().Bind(bound);

        Assert.Null(Report(bound));
        foreach (
            var blank in new[]
            {
                new QuorateOptions { Secret = null },
                ServeSettings.Read(null, [new("QUORATE_SECRET", "")], [], []),
            }
        )
            Assert.StartsWith("secret: the value is empty", Assert.Throws<QuorateConfigurationException>(() => Report(blank)).Message);
    }

    [Fact]
    public void Instances_cannot_open_their_peer_port_to_the_network()
    {
        var options = Read(Join + Secret + "|openPorts=peer|peer=0.0.0.0:7101");

        Assert.Contains("Remove 'peer'", Assert.Throws<QuorateConfigurationException>(() => new JoinHost(options)).Message);
    }

    [Theory]
    [
        InlineData("clientKey=", "not valid"),
        InlineData("clientKey=" + Own, "not the secret"),
        InlineData("clientKey=" + Key + "A", "not valid")
    ]
    [InlineData("tls=false;clientKey=" + Key, "cannot be combined"), InlineData("user=a,clientKey=" + Key, "needs a semicolon")]
    public void A_mistake_in_a_connection_string_is_refused_without_showing_the_key(string options, string reason)
    {
        string message = Assert.Throws<QuorateConfigurationException>(() => QuorateClient.Create("127.0.0.1:1;" + options)).Message;

        Assert.Contains(reason, message);
        Assert.DoesNotMatch("qk1_|these tests", message);
    }

    [Fact]
    public void A_proof_is_valid_once_for_one_request_at_one_member_for_a_minute()
    {
        const string Request = "/api/members/remove?id=2";
        var time = new FakeTimeProvider();
        var options = new QuorateOptions { Secret = Own };
        var member = new SecretChallenges(options, time);
        string proof = SecretChallenges.Prove(new() { Secret = Other, PreviousSecret = Own }, member.Issue(), Request);
        string late = SecretChallenges.Prove(options, member.Issue(), Request);
        time.Advance(TimeSpan.FromMinutes(1));

        Assert.False(member.TryRedeem(SecretChallenges.Prove(new() { Secret = Other }, member.Issue(), Request), Request, out _));
        Assert.False(member.TryRedeem(member.Issue(), Request, out _));
        Assert.False(member.TryRedeem(proof, "/api/members/remove?id=3", out _));
        Assert.False(new SecretChallenges(options, time).TryRedeem(proof, Request, out _));
        Assert.True(member.TryRedeem(proof, Request, out _));
        Assert.False(member.TryRedeem(proof, Request, out _));
        time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.False(member.TryRedeem(late, Request, out _));
    }

    [Fact]
    public void Without_a_user_profile_the_key_is_stored_for_the_machine()
    {
        Assert.True(
            KeyStores.Store(static flags => flags == X509KeyStorageFlags.MachineKeySet ? true : throw new CryptographicException())
        );
        Assert.Contains(
            "Load User Profile",
            Assert.Throws<TlsException>(() => KeyStores.Store<bool>(static _ => throw new CryptographicException())).Message
        );
    }

    private static QuorateOptions Read(string settings) => ServeSettings.Read(null, [], settings.Split('|'), []);

    private static Advice? Report(QuorateOptions options) =>
        OpenPorts.Report(options, "0.0.0.0:7101", hasClientPort: true, new EventLogQueue());
}
