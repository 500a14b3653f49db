using Quorate.Client;

namespace Quorate;

/// <summary>
/// Starts a real member in this process, with in-memory storage and a free port, for unit tests and experiments. Instances share nothing,
/// so tests can run in parallel.
/// </summary>
public static class QuorateInMemory
{
    /// <summary>Starts a member and returns its client. Disposing the client stops the member and discards its data.</summary>
    public static QuorateClient Start() => Start(out _);

    /// <summary>Starts a member, and also returns the connection string for further clients or for "ConnectionStrings:quorate".</summary>
    public static QuorateClient Start(out string connectionString) => Start(static _ => { }, out connectionString);

    /// <summary>Starts a member with settings, groups or primitives of your own. It returns when the groups serve.</summary>
    public static QuorateClient Start(Action<QuorateInMemoryOptions> configure) => Start(configure, out _);

    /// <summary>Starts a configured member, and also returns the connection string for further clients.</summary>
    public static QuorateClient Start(Action<QuorateInMemoryOptions> configure, out string connectionString)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = new QuorateInMemoryOptions();
        configure(options);
        var member = options.CreateMember(new() { ZooKeeper = "127.0.0.1:0" });
        member.Start();
        IAsyncDisposable started = member;
        try
        {
            var given = options.Configure(new() { ConnectionString = connectionString = member.ZooKeeper });
            var client = new ConnectedClient(ConnectionString.Apply(given)) { Member = member };
            started = client;
            QuorateInMemoryOptions.WaitForGroupsAsync(member, client, default).GetAwaiter().GetResult();
            return client;
        }
        catch
        {
            started.DisposeAsync().AsTask().GetAwaiter().GetResult();
            throw;
        }
    }

    /// <summary>Stops the member of a client that <see cref="Start()"/> returned. Its clients are in an outage from then on.</summary>
    public static Task StopMemberAsync(QuorateClient client) => (client as ConnectedClient)?.Member?.DisposeAsync().AsTask()
        ?? throw new ArgumentException("This client was not returned by QuorateInMemory.Start.", nameof(client));

    /// <summary>
    /// Expires the sessions of any client, as an outage longer than the session timeout would: it loses its grants, and continues in new
    /// sessions. The task completes when other clients can acquire what it held.
    /// </summary>
    public static Task ExpireSessionAsync(QuorateClient client, CancellationToken cancellationToken = default) =>
        (client as ConnectedClient)?.ExpireSessionsAsync(cancellationToken)
        ?? throw new ArgumentException("This client has no session, because Quorate did not create it.", nameof(client));
}
