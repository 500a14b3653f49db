namespace Quorate.Client.Tests.Tls;

/// <summary>Connects typed clients with valid and invalid certificates to the TLS port of a real member.</summary>
[Trait("Platform", "NotWine")]
public sealed class TlsTests : IAsyncLifetime
{
    private readonly Authority _authority = new();
    private EmbeddedCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await SecureMember.StartAsync(_authority);

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _authority.Dispose();
    }

    private string To(string certificate) =>
        $"{_cluster[1].SecureClients};tls=true;tlsAuthority={_authority.File};tlsCertificate={certificate}";

    [Fact]
    public async Task A_client_with_a_certificate_of_the_authority_can_transfer_large_values_and_backups()
    {
        await using var client = QuorateClient.Create(To(_authority.AsPkcs12(_authority.Issue("client"), "s3") + ";tlsPassword=s3"));
        var map = client.GetMap<string, string>("m");
        string large = new('x', 400_000);
        await map.SetAsync("k", large);
        Assert.Equal(large, (await map.GetAsync("k"))!.Value);
        Assert.Equal(1, (await client.BackupAsync(Stream.Null)).Partitions);
    }

    [Fact]
    public async Task A_client_without_a_certificate_is_refused_and_the_log_gives_the_reason()
    {
        await using var client = QuorateClient.Create($"{_cluster[1].SecureClients};tlsAuthority={_authority.File}");
        using var cancellation = new CancellationTokenSource();
        var connecting = client.ConnectAsync(cancellation.Token);
        await _cluster.WaitUntilAsync(() => _cluster.Log.Contains(": the peer presented no certificate"));
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting);
    }

    [Fact]
    public async Task A_client_uses_a_renewed_certificate_for_its_next_connection()
    {
        await using var client = QuorateClient.Create(To(_authority.Issue("client", days: -2)));
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var connecting = client.ConnectAsync(timeout.Token);
        await _cluster.WaitUntilAsync(() => _cluster.Log.Contains("certificate expired on"));
        _authority.Issue("client");
        await connecting;
    }

    [Fact]
    public void A_missing_or_unsuitable_file_is_refused_by_name()
    {
        var error = Assert.Throws<QuorateConfigurationException>(() => QuorateClient.Create("127.0.0.1:1;tlsAuthority=/nowhere"));
        Assert.Equal("TLS: there is no file /nowhere", error.Message);
        error = Assert.Throws<QuorateConfigurationException>(() => QuorateClient.Create("127.0.0.1:1;tlsCertificate=" + _authority.File));
        Assert.EndsWith("authority.pem has no private key: specify the key file", error.Message, StringComparison.Ordinal);
    }
}
