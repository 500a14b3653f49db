namespace Quorate.Lab.Bench;

/// <summary>A list of clients that are disposed together.</summary>
internal sealed class BenchClients(int count, Func<int, string> connectionOf)
    : List<QuorateClient>(Enumerable.Range(0, count).Select(i => QuorateClient.Create(connectionOf(i)))),
        IAsyncDisposable
{
    public async ValueTask DisposeAsync() => await Task.WhenAll(this.Select(static client => client.DisposeAsync().AsTask()));
}
