using Microsoft.Extensions.Logging;
using Quorate.Shell;

namespace Quorate.Client.Tests.Tls;

/// <summary>Connects typed clients with valid and invalid certificates to the TLS port of a real member.</summary>
public sealed class TlsTests : IAsyncLifetime, ILogger
{
    private readonly Authority _authority = new();
    private readonly List<string> _log = [];
    private QuorateMember _member = null!;

    public async Task InitializeAsync()
    {
        var options = new QuorateOptions
        {
            Data = Path.Join(_authority.Directory, "data"),
            Storage = "memory",
            ZooKeeper = "127.0.0.1:0",
            SecureClientPort = "0",
            TlsCertificate = _authority.Give("member"),
            TlsAuthority = _authority.File,
        };
        _member = new QuorateMember(options, this);
        _member.Start();
        await _member.Serving.WaitAsync(TimeSpan.FromSeconds(30));
    }

    public async Task DisposeAsync()
    {
        await _member.DisposeAsync();
        _authority.Dispose();
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        lock (_log)
            _log.Add(formatter(state, exception));
    }

    private string To(string certificate) =>
        $"{_member.SecureClients};tls=true;tlsAuthority={_authority.File};tlsCertificate={certificate}";

    [Fact]
    public async Task A_client_with_a_certificate_of_the_authority_can_transfer_large_values_and_backups()
    {
        await using var client = QuorateClient.Create(To(_authority.AsPkcs12(_authority.Give("client"), "s3") + ";tlsPassword=s3"));
        var map = client.GetMap<string, string>("m");
        string large = new('x', 400_000);
        await map.SetAsync("k", large);
        Assert.Equal(large, (await map.GetAsync("k"))!.Value);
        Assert.Equal(1, (await client.BackupAsync(Stream.Null)).Partitions);
    }

    [Fact]
    public async Task A_client_without_a_certificate_is_refused_and_the_log_gives_the_reason()
    {
        await using var client = QuorateClient.Create($"{_member.SecureClients};tlsAuthority={_authority.File}");
        using var cancellation = new CancellationTokenSource();
        var connecting = client.ConnectAsync(cancellation.Token);
        while (!Log().Any(l => l.Contains(": the peer presented no certificate", StringComparison.Ordinal)))
            await Task.Delay(5);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting);
    }

    [Fact]
    public async Task A_client_uses_a_renewed_certificate_for_its_next_connection()
    {
        await using var client = QuorateClient.Create(To(_authority.Give("client", days: -2)));
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var connecting = client.ConnectAsync(timeout.Token);
        while (!Log().Any(l => l.Contains("certificate expired on", StringComparison.Ordinal)))
            await Task.Delay(5, timeout.Token);
        _authority.Give("client");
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

    private string[] Log()
    {
        lock (_log)
            return [.. _log];
    }
}
