namespace Quorate.Shell;

/// <summary>What `serve` runs: a member with ZooKeeper's face, or one of a group of registers.</summary>
public interface IServed : IAsyncDisposable
{
    /// <summary>Completes when clients are served for the first time.</summary>
    Task Serving { get; }

    /// <summary>Gets a task that completes when the member serves and has caught up in all of its groups.</summary>
    Task Ready => Serving;

    /// <summary>Completes when the member has stopped; with what stopped it, or null when it was asked to.</summary>
    Task<Exception?> Ended { get; }

    /// <summary>
    /// HOST:PORT where this member is asked over HTTP; the other members are told. Set it before <see cref="Start"/>; empty: nowhere.
    /// </summary>
    string Http { get; set; }

    /// <summary>HOST:PORT of the port for ZooKeeper's clients as bound; none when there is none.</summary>
    string ZooKeeper { get; }

    /// <summary>Its strand turns.</summary>
    bool IsLive { get; }

    /// <summary>In a quorum, and caught up.</summary>
    bool IsServing { get; }

    /// <summary>Gets a value indicating whether the member serves now and has caught up since it started.</summary>
    bool IsReady => IsServing;

    /// <summary>
    /// Opens everything and begins. Throws <see cref="QuorateConfigurationException"/> with one clear line; then nothing is left open.
    /// </summary>
    void Start();

    /// <summary>The member's own view.</summary>
    Task<MemberStatus> StatusAsync(CancellationToken cancellationToken = default);

    /// <summary>Flushes and ends. Safe to call again.</summary>
    Task StopAsync();
}
