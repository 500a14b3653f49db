using Quorate.Client;
using Quorate.Testing;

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
        var members = new TestMembers(options, count: 1);
        var member = members.Create(new() { ZooKeeper = "127.0.0.1:0" });
        member.Start();
        _ = member.Ended.ContinueWith(_ => members.Clock.Dispose(), TaskScheduler.Default);
        IAsyncDisposable started = member;
        try
        {
            members.UseTime(options.TimeProvider);
            var given = options.Configure(new() { ConnectionString = connectionString = member.ZooKeeper, TestClock = members.Clock });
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

    /// <summary>
    /// Runs a test many times, each time on a new cluster, and causes what is legal but rare: see <see cref="QuorateFaults"/>. It tries
    /// each fault at each call in turn, and then combinations of faults.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Create all objects of the test inside the callback. Prepare and check data through
    /// <see cref="QuorateInMemoryCluster.ConnectWithoutFaults"/>, and call the application through
    /// <see cref="QuorateInMemoryCluster.RetryAsync(Func{Task})"/>. A web application gets the cluster with
    /// <c>services.UseQuorateInMemory(cluster)</c>.
    /// </para>
    /// <para>
    /// Only the test's assertions can detect a wrong result. To find a race or an unfenced write, run two callers at once. To find work
    /// that is done twice, wait until the work queue is empty. If the application writes to another system, call
    /// <see cref="QuorateInMemoryCluster.FaultPointAsync"/> in its test double.
    /// </para>
    /// </remarks>
    /// <example>
    /// <code>
    /// await QuorateInMemory.RunWithFaultsAsync(async cluster =>
    /// {
    ///     var shop = new Shop(cluster.Connect());
    ///     await Task.WhenAll(cluster.RetryAsync(() => shop.OrderAsync("a")), cluster.RetryAsync(() => shop.OrderAsync("b")));
    ///     Assert.Equal(2, await cluster.ConnectWithoutFaults().GetCounter("sold").GetAsync());
    /// });
    /// </code>
    /// </example>
    /// <param name="test">The test. The clients that it gets from the cluster are disposed after each run.</param>
    /// <param name="configure">Selects the faults, configures the cluster, or repeats a failed run.</param>
    /// <param name="cancellationToken">A token that cancels the remaining runs.</param>
    /// <returns>The number of runs, and the faults that they had.</returns>
    /// <exception cref="QuorateFaultException">A run has failed. The message names the fault, the call, and how to repeat it.</exception>
    /// <exception cref="InvalidOperationException">No fault could be injected.</exception>
    public static async Task<QuorateFaultReport> RunWithFaultsAsync(
        Func<QuorateInMemoryCluster, Task> test,
        Action<QuorateFaultOptions>? configure = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(test);
        var options = new QuorateFaultOptions();
        configure?.Invoke(options);
        ArgumentOutOfRangeException.ThrowIfNegative(options.Combinations);
        if (options.RunTimeout != Timeout.InfiniteTimeSpan && !DataRows.IsTimeout(options.RunTimeout))
            throw new ArgumentOutOfRangeException(nameof(configure), options.RunTimeout, "RunTimeout must be from 1 ms to 1 day.");
        var clusters = new ClusterSupply(options.Cluster);
        await using (clusters.ConfigureAwait(false))
            return await new FaultSearch(test, options, clusters, cancellationToken).RunAsync().ConfigureAwait(false);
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
