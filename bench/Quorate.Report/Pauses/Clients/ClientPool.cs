using System.Collections.Concurrent;

namespace Quorate.Report.Pauses;

/// <summary>Opens the connections of one scenario, counts those that a server has closed, and closes the others at the end.</summary>
internal sealed class ClientPool(CancellationToken cancelled) : IDisposable
{
    private static readonly TimeSpan s_defaultTimeout = TimeSpan.FromSeconds(30);
    private readonly ConcurrentQueue<LeanConnection> _connections = new();

    public Task<ZooKeeperSession> ZooKeeperAsync(Address server, TimeSpan? timeout = null) =>
        OpenAsync(new ZooKeeperSession(server, timeout ?? s_defaultTimeout), static session => session.OpenAsync());

    public Task<ZooKeeperSession> ResumeAsync(ZooKeeperSession earlier, Address server) =>
        OpenAsync(new ZooKeeperSession(server, s_defaultTimeout), session => session.OpenAsync(earlier));

    public Task<TypedSession> TypedAsync(Address server, TimeSpan? timeout = null) =>
        OpenAsync(new TypedSession(server, timeout ?? s_defaultTimeout), static session => session.OpenAsync());

    public int CountLost(IReadOnlyList<Address> servers) => _connections.Count(c => c.IsLost && servers.Contains(c.Server));

    /// <summary>Ends the ZooKeeper sessions, so that their expiry cannot disturb the next scenario on the same servers.</summary>
    public Task CloseSessionsAsync() =>
        Task.WhenAll(_connections.OfType<ZooKeeperSession>().Where(static s => s.IsOpen).Select(static s => s.CloseAsync()))
            .WaitAsync(cancelled);

    public void Dispose()
    {
        while (_connections.TryDequeue(out var connection))
            connection.Dispose();
    }

    private async Task<T> OpenAsync<T>(T connection, Func<T, Task> open)
        where T : LeanConnection
    {
        _connections.Enqueue(connection);
        await open(connection).WaitAsync(cancelled);
        return connection;
    }
}
