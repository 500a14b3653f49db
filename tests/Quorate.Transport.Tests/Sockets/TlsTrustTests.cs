using System.Net;
using System.Net.Sockets;
using Quorate.Wire.Tls;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>Checks which certificates are trusted, with real handshakes over loopback.</summary>
[Trait("Platform", "Linux")]
[Trait("Tier", "Slow")]
public sealed class TlsTrustTests : IDisposable
{
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1",
        Unknown = "issued by an untrusted CA";
    private readonly Authority _root = new("Root"),
        _members,
        _clients;

    public TlsTrustTests() => (_members, _clients) = (new Authority("Members", _root), new Authority("Clients", _root));

    public void Dispose()
    {
        _clients.Dispose();
        _members.Dispose();
        _root.Dispose();
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_intermediate_authority_is_a_trust_anchor_for_its_own_certificates_only(bool sendsChain)
    {
        string Issue(Authority authority, string name) => sendsChain ? WithChain(authority.Issue(name), authority) : authority.Issue(name);
        string member = Issue(_members, "member");
        Assert.Equal(("", ""), await ShakeHandsAsync(member, Issue(_members, "other")));
        Assert.Contains(Unknown, (await ShakeHandsAsync(member, Issue(_clients, "client"))).Server, StringComparison.Ordinal);
        Assert.Contains(Unknown, (await ShakeHandsAsync(Issue(_clients, "client"), member)).Client, StringComparison.Ordinal);
        Assert.Contains(Unknown, (await ShakeHandsAsync(member, Issue(_root, "direct"))).Server, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_of_another_authority_with_the_same_name_is_refused()
    {
        using var namesake = new Authority("Members", _root);
        string member = _members.Issue("member"),
            stranger = namesake.Issue("stranger");
        Assert.NotEmpty((await ShakeHandsAsync(member, stranger)).Server);
        Assert.NotEmpty((await ShakeHandsAsync(stranger, member)).Client);
        Assert.NotEmpty((await ShakeHandsAsync(member, WithChain(stranger, _members))).Server);
    }

    [Fact]
    public async Task Validity_usage_and_name_are_still_checked_below_an_intermediate()
    {
        string member = _members.Issue("member"),
            serverOnly = _members.Issue("server", usage: ServerAuth);
        Assert.Contains("expired on", (await ShakeHandsAsync(member, _members.Issue("late", days: -2))).Server, StringComparison.Ordinal);
        Assert.Contains("needs clientAuth", (await ShakeHandsAsync(member, serverOnly)).Server, StringComparison.Ordinal);
        Assert.False(TlsIdentity.Read(new TlsFiles(serverOnly)).IsForServersAndClients);
        Assert.Contains(
            "is not for 127.0.0.1",
            (await ShakeHandsAsync(_members.Issue("far", "far.test"), member)).Client,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_address_in_the_common_name_does_not_count_beside_alternative_names()
    {
        var (_, client) = await ShakeHandsAsync(_root.Issue("127.0.0.1", "far.test"), _root.Issue("client"), _root.File);
        Assert.Equal("the peer's certificate is not for 127.0.0.1: it names far.test", client);
    }

    [Fact]
    public void A_file_with_an_intermediate_and_its_root_is_recognized()
    {
        string both = _root.Write("both.pem", File.ReadAllText(_members.File) + "\n" + File.ReadAllText(_root.File));
        Assert.True(TlsIdentity.Read(new TlsFiles("", Authority: both)).TrustsRootOfIntermediate);
        Assert.False(TlsIdentity.Read(new TlsFiles("", Authority: _members.File)).TrustsRootOfIntermediate);
    }

    [Fact]
    public void A_file_that_failed_is_read_again_although_its_size_and_time_stay_the_same()
    {
        string file = _root.Issue("first", file: "own.pem");
        var certificates = new Certificates(new TlsFiles(file), static (_, _) => { });
        string renewed = File.ReadAllText(_root.Issue("second"));
        var written = DateTime.UtcNow.AddHours(-1);
        foreach (string content in new[] { new string(' ', renewed.Length), renewed })
        {
            File.WriteAllText(file, content);
            File.SetLastWriteTimeUtc(file, written);
            certificates.CheckForChanges();
            certificates.CheckForChanges();
        }
        Assert.Equal("CN=second", certificates.Current.Certificate!.Subject);
    }

    private string WithChain(string file, Authority issuer)
    {
        File.AppendAllText(file, File.ReadAllText(issuer.File) + "\n" + File.ReadAllText(_root.File));
        return file;
    }

    /// <summary>Returns why each end failed, or an empty string. Both ends trust the members' authority, unless another is given.</summary>
    private async Task<(string Server, string Client)> ShakeHandsAsync(string server, string client, string? authority = null)
    {
        Certificates Of(string file) => new(new TlsFiles(file, Authority: authority ?? _members.File), static (_, _) => { });
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var dialing = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await dialing.ConnectAsync(listener.LocalEndpoint, timeout.Token);
        using var accepted = await listener.AcceptSocketAsync(timeout.Token);
        var accepting = FailureOfAsync(
            TlsHandshake.AcceptAsync(new NetworkStream(accepted, ownsSocket: true), Of(server), ClientCertificatePolicy.Need, timeout.Token)
        );
        var connecting = FailureOfAsync(TlsHandshake.ConnectAsync(dialing, "127.0.0.1", new TlsFileOptions(Of(client)), timeout.Token));
        return (await accepting, await connecting);
    }

    private static async Task<string> FailureOfAsync(Task handshake)
    {
        try
        {
            await handshake;
            return "";
        }
        catch (TlsException refused)
        {
            return refused.Message;
        }
    }
}
