using Quorate.Client;

namespace Quorate;

/// <summary>Starts a real member in this process for unit tests and experiments.</summary>
/// <remarks>Each member stores its data in memory and listens on a free port, so tests can run in parallel.</remarks>
public static class QuorateInMemory
{
    /// <summary>
    /// Starts a member and returns a client for it. Disposing the client stops the member and discards the member's data.
    /// </summary>
    public static QuorateClient Start() => Start(out _);

    /// <summary>Starts a member, and returns a client for it and the member's connection string.</summary>
    /// <remarks>Use the connection string to create more clients, or as the value of <c>ConnectionStrings:quorate</c>.</remarks>
    public static QuorateClient Start(out string connectionString) => Start(static _ => { }, out connectionString);

    /// <summary>Starts a member with the specified settings, groups and custom primitives, and returns a client for it.</summary>
    /// <remarks>The method blocks until the configured groups are ready.</remarks>
    public static QuorateClient Start(Action<QuorateInMemoryOptions> configure) => Start(configure, out _);

    /// <summary>Starts a member with the specified options, and returns a client for it and the member's connection string.</summary>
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

    /// <summary>Simulates an outage by stopping the client's in-memory member. The client must come from <see cref="Start()"/>.</summary>
    public static Task StopMemberAsync(QuorateClient client) =>
        (client as ConnectedClient)?.Member?.DisposeAsync().AsTask()
        ?? throw new ArgumentException("This client was not returned by QuorateInMemory.Start.", nameof(client));

    /// <summary>Expires a client's sessions, to simulate an outage that is longer than the session timeout.</summary>
    /// <remarks>
    /// This method works with any client. The client loses its grants and opens new sessions. The task completes when other clients can
    /// acquire the grants that this client held.
    /// </remarks>
    public static Task ExpireSessionAsync(QuorateClient client, CancellationToken cancellationToken = default) =>
        (client as ConnectedClient)?.ExpireSessionsAsync(cancellationToken)
        ?? throw new ArgumentException("This client has no session, because Quorate did not create it.", nameof(client));
}
