using System.Collections.Concurrent;

namespace Quorate.Client;

/// <summary>Keeps the clients that a container has created, so that an embedded member can let them leave before it stops.</summary>
internal sealed class HostedClients
{
    private readonly ConcurrentQueue<ConnectedClient> _created = new();

    public IEnumerable<string> Problems => _created.SelectMany(static client => client.Context.Problems);

    public QuorateClient Create(QuorateClientOptions options)
    {
        var client = new ConnectedClient(ConnectionString.Apply(options));
        _created.Enqueue(client);
        return client;
    }

    /// <summary>Disposes the clients that use this cluster.</summary>
    public Task DisposeClientsOfAsync(ulong cluster) =>
        Task.WhenAll(_created.Where(client => client.Identity.Id == cluster).Select(static client => client.DisposeAsync().AsTask()));
}
