using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Quorate.Hosting;
using Quorate.Wire.Tls;
using static Quorate.Cli.Tests.Secrets.TestSecrets;

namespace Quorate.Cli.Tests.Secrets;

/// <summary>Tests every port of member processes that have only QUORATE_SECRET (secret.md §1).</summary>
[Trait("Tier", "Slow")]
public sealed class SecretProcessTests(SecretProcessTests.Pair pair) : IClassFixture<SecretProcessTests.Pair>
{
    private readonly ProcessCluster _cluster = pair.Cluster;

    [Fact]
    public async Task Commands_need_only_the_secret_and_clients_only_the_key()
    {
        string key = Run("client-key").AssertSuccess().Trim();
        await using var client = QuorateClient.Create($"{_cluster[0].Address};clientKey={key}");
        await client.Groups.CreateAsync("orders", new QuorateGroupOptions { Partitions = 2, Replicas = 1 });
        for (int i = 0; i < 8; i++)
            Assert.Equal(1, await client.GetGroup("orders").GetCounter($"c{i}").IncrementAsync());

        Run("backup", Path.Join(_cluster.Directory, "backup"), "--servers", _cluster[0].Address).AssertSuccess();
        Run("export", "-", "--path", "/", "--servers", _cluster[0].Address).AssertSuccess();
        Assert.DoesNotContain(Own, _cluster[0].Process.Output);
    }

    [Fact]
    public async Task The_client_port_serves_nothing_without_the_key_even_on_loopback()
    {
        await using var client = QuorateClient.Create(_cluster.Servers);

        var write = await Assert.ThrowsAsync<QuorateNotAllowedException>(async () => await client.GetCounter("a").IncrementAsync());
        var backup = await Assert.ThrowsAsync<QuorateNotAllowedException>(() => client.BackupAsync(Stream.Null));

        Assert.All([write, backup], static refusal => Assert.Contains("clientKey=", refusal.Message));
        Assert.Equal("", await AskAsync(_cluster[0].Port, null));
        await AssertRefusedAsync($"{_cluster.Servers};clientKey={KeyOf(Other)}", Endorsements.Mismatch);
    }

    [Fact]
    public async Task The_client_port_needs_an_endorsement_of_the_callers_own_key()
    {
        var key = ClientKey.Parse(KeyOf(Own))!;
        using var genuine = Endorsements.CreateCertificate([key.Signer]);
        using var foreign = Endorsements.CreateCertificate([ClientKey.Parse(KeyOf(Other))!.Signer]);
        using var otherKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(genuine.Subject, otherKey, HashAlgorithmName.SHA256)
        {
            CertificateExtensions = { genuine.Extensions[0] },
        };
        using var copied = request.CreateSelfSigned(Endorsements.NotBefore, Endorsements.NotAfter);
        TlsFileOptions With(X509Certificate2 own) => new(new Certificates(new TlsIdentity(own, null) { Endorsers = [key.Members] }));
        var without = new SslClientAuthenticationOptions
        {
            RemoteCertificateValidationCallback = With(genuine).RemoteCertificateValidationCallback,
        };

        Assert.Equal("imok", await AskAsync(_cluster[0].Port, With(genuine)));
        foreach (var refused in new[] { With(foreign), With(copied), without })
            Assert.Equal("", await AskAsync(_cluster[0].Port, refused));
    }

    [Fact]
    public async Task A_client_key_is_trusted_as_a_member_neither_by_members_nor_by_clients()
    {
        var holder = ClientKey.IdentityOf([ClientKey.Parse(KeyOf(Own))!]);

        await AskAsync(_cluster[1].PeerPort, new TlsFileOptions(new Certificates(holder)));

        await _cluster[1]
            .Process.WaitUntilAsync(() =>
                _cluster[1]
                    .Process.Output.Split('\n')
                    .Any(static line => line.Contains("TLS: member") && line.Contains(Endorsements.Mismatch))
            );
        Assert.Equal(Endorsements.Mismatch, TlsTrust.Validate(SslPolicyErrors.None, holder.Certificate, null, "", holder));
    }

    [Fact]
    public async Task HTTP_serves_probes_to_all_and_data_only_with_the_operators_key()
    {
        using var http = _cluster[0].CreateHttpClient();
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("health/live")).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync("api/counters/a")).StatusCode);

        http.DefaultRequestHeaders.Add("Quorate-Key", (await File.ReadAllTextAsync(Path.Join(_cluster[0].Data, "operator.key"))).Trim());

        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("api/counters/a")).StatusCode);
    }

    [Fact]
    public async Task A_remote_command_changes_the_cluster_with_the_secret()
    {
        string[] remote = ["members", "remove", "9", "--header", "X-Forwarded-For:192.0.2.1"]; // the member then names no key file

        Assert.Contains("operator's key", TestedCommand.Run([.. remote, "--http", _cluster[0].HttpAddress]).Error);
        await Wait.UntilAsync(() => Run(["transfer-leadership", .. remote[^2..], "--servers", _cluster.Servers]).Code == 0);
        Assert.DoesNotContain("operator's key", Run([.. remote, "--http", _cluster[0].HttpAddress]).Error);
    }

    [Fact]
    public async Task Users_apply_to_the_holders_of_a_key_in_both_protocols()
    {
        using var directory = new TemporaryDirectory();
        string users = directory.PathOf("users");
        await File.WriteAllTextAsync(users, $"reader {QuickSecret.Of("word")} read=*\nadmin certificate read=* write=*\n");
        await using var cluster = await StartAsync(1, new ClusterOptions { Settings = [$"users={users}"], SuperUser = true });
        await using var reader = QuorateClient.Create($"{cluster.Servers};clientKey={KeyOf(Own)};user=reader;password=word");
        await using var named = QuorateClient.Create(
            new QuorateClientOptions { ConnectionString = cluster.Servers, Tls = Named("CN=admin") }
        );
        string[] export = ["export", "-", "--path", "/", "--servers", cluster.Servers + ";user=reader;password=word"];

        Assert.Equal(0, await reader.GetCounter("a").GetAsync());
        foreach (var client in new[] { reader, named })
            await Assert.ThrowsAsync<QuorateNotAllowedException>(async () => await client.GetCounter("a").IncrementAsync());
        Assert.Contains("super user", Run(export).Error);
        Run([.. export, "--auth", "super:" + ClusterOptions.SuperPassword]).AssertSuccess();
    }

    [Fact]
    public async Task Registers_are_not_readable_without_a_credential()
    {
        await using var cluster = await StartAsync(1, new ClusterOptions { Protocol = "caspaxos" });
        using var http = cluster[0].CreateHttpClient();

        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync("registers/a")).StatusCode);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_ring_is_readable_only_with_the_operators_key()
    {
        await using var cluster = await StartAsync(
            1,
            new ClusterOptions { Protocol = "totem", Settings = ["totem=agreed", "storage=memory"] }
        );
        using var http = cluster[0].CreateHttpClient();
        using var command = TestedCommand.Start("ring", "--http", cluster[0].HttpAddress);

        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync("ring", HttpCompletionOption.ResponseHeadersRead)).StatusCode);
        command.WriteLine("hello");
        await command.WaitForOutputAsync("1: hello");
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_member_with_a_secret_is_replayed()
    {
        await using var cluster = await StartAsync(1, new ClusterOptions { Record = true });
        Run("map", "put", "m", "k", "v", "--servers", cluster.Servers).AssertSuccess();
        await AskAsync(cluster[0].Port, null);
        cluster[0].Stop();

        ChildProcess.Run([TestedCommand.Managed, "replay", cluster[0].RecordDirectory]).AssertSuccess();
    }

    /// <summary>Returns a validly endorsed certificate with a name of the client's choice.</summary>
    private static TlsFileOptions Named(string subject)
    {
        var key = SecretKeys.Of(new QuorateOptions { Secret = Own })[0].Client;
        using var genuine = Endorsements.CreateCertificate([key.Signer]);
        using var own = genuine.GetECDsaPrivateKey()!;
        var request = new CertificateRequest(subject, own, HashAlgorithmName.SHA256) { CertificateExtensions = { genuine.Extensions[0] } };
        var renamed = request.CreateSelfSigned(Endorsements.NotBefore, Endorsements.NotAfter);
        return new(new Certificates(new TlsIdentity(renamed, null) { Endorsers = [key.Members] }));
    }

    private static async Task<string> AskAsync(int port, SslClientAuthenticationOptions? tls)
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        var (stream, _) = await ClientStreams.ConnectAsync("127.0.0.1", port, tls, timeout.Token);
        using var reader = new StreamReader(stream);
        try
        {
            await stream.WriteAsync("ruok"u8.ToArray(), timeout.Token);
            return await reader.ReadToEndAsync(timeout.Token);
        }
        catch (IOException)
        {
            return ""; // a refusal can arrive as a reset
        }
    }

    private static async Task<ProcessCluster> StartAsync(int count, ClusterOptions options)
    {
        var cluster = ProcessCluster.Create(count, options with { Environment = InEnvironment.Environment });
        foreach (var member in cluster.Members)
            member.Start();
        await Task.WhenAll(cluster.Members.Select(static member => member.Process.WaitForOutputAsync("ready: ")));
        return cluster;
    }

    public sealed class Pair : IAsyncLifetime
    {
        public ProcessCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync() => Cluster = await StartAsync(2, new ClusterOptions());

        public async Task DisposeAsync() => await Cluster.DisposeAsync();
    }
}
