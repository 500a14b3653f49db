using System.Net.Security;

namespace Quorate.Lab.Bench;

/// <summary>A list of clients that are disposed together.</summary>
internal sealed class BenchClients(int count, Func<int, string> connectionOf, SslClientAuthenticationOptions? tls = null)
    : List<QuorateClient>(
        Enumerable
            .Range(0, count)
            .Select(i => QuorateClient.Create(new QuorateClientOptions { ConnectionString = connectionOf(i), Tls = tls }))
    ),
        IAsyncDisposable
{
    public async ValueTask DisposeAsync() => await Task.WhenAll(this.Select(static client => client.DisposeAsync().AsTask()));
}
