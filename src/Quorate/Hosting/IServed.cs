namespace Quorate.Shell;

/// <summary>
/// Represents a member that runs in this process: a <see cref="QuorateMember"/>, a <see cref="RegisterGroup"/> or a
/// <see cref="RingGroup"/>.
/// </summary>
public interface IServed : IAsyncDisposable
{
    /// <summary>Gets a task that completes when the member first serves clients.</summary>
    Task Serving { get; }

    /// <summary>Gets a task that completes when the member serves clients and has caught up in all of its groups.</summary>
    Task Ready => Serving;

    /// <summary>
    /// Gets a task that completes when the member has stopped. The task's result is the failure that stopped the member, or
    /// <see langword="null"/> after a requested stop.
    /// </summary>
    Task<Exception?> Ended { get; }

    /// <summary>Gets or sets the HOST:PORT of the member's HTTP API, or an empty string if the member has no HTTP API.</summary>
    /// <remarks>The address is advertised to the other members. Set it before you call <see cref="Start"/>.</remarks>
    string Http { get; set; }

    /// <summary>Gets the bound HOST:PORT of the client port, or <c>none</c> if this kind of member has no client port.</summary>
    string ZooKeeper { get; }

    /// <summary>Gets a value indicating whether the member's event loop is running and has not stalled.</summary>
    bool IsLive { get; }

    /// <summary>Gets a value indicating whether the member is in a quorum, is caught up and accepts clients.</summary>
    bool IsServing { get; }

    /// <summary>Gets a value indicating whether the member serves clients and has caught up after starting.</summary>
    bool IsReady => IsServing;

    /// <summary>Opens the data directory and the ports, and starts the member. If the start fails, nothing is left open.</summary>
    /// <exception cref="QuorateConfigurationException">An option is invalid, or a file or port cannot be used.</exception>
    void Start();

    /// <summary>Gets the member's view of itself and its cluster.</summary>
    /// <exception cref="QuorateException">The member is not running or did not respond in time.</exception>
    Task<MemberStatus> StatusAsync(CancellationToken cancellationToken = default);

    /// <summary>Flushes pending writes and stops the member. It is safe to call this method more than once.</summary>
    Task StopAsync();
}
