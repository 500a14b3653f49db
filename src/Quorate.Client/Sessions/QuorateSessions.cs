namespace Quorate;

/// <summary>Lists and ends the sessions of all clients, and breaks locks. The user must be an administrator.</summary>
/// <remarks>A client has one session in each partition that it uses.</remarks>
public abstract class QuorateSessions
{
    /// <summary>Lists sessions by partition and id. They are read in pages, so the list is not a snapshot.</summary>
    /// <param name="group">The partition group, or <see langword="null"/> for all groups.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    public virtual IAsyncEnumerable<QuorateSessionInfo> ListAsync(string? group = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Gets a session, or <see langword="null"/> if it does not exist.</summary>
    /// <param name="id">A <see cref="QuorateSessionInfo.Id"/>, or only its part before the <c>@</c>, as logs print it.</param>
    /// <param name="group">The partition group to search, or <see langword="null"/> for all groups.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="ArgumentException">The id is malformed, or matches sessions in several partitions.</exception>
    public virtual Task<QuorateSessionInfo?> GetAsync(string id, string? group = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Lists everything that a session holds or waits for. The list is empty if the session does not exist.</summary>
    /// <param name="id">A complete <see cref="QuorateSessionInfo.Id"/>.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    public virtual IAsyncEnumerable<QuorateSessionResource> ListResourcesAsync(string id, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Revokes a session. What it holds is released after its timeout, when its client can no longer rely on it.</summary>
    /// <param name="id">A complete <see cref="QuorateSessionInfo.Id"/>.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The committed revocation, or <see langword="null"/> if the session does not exist.</returns>
    public virtual Task<QuorateRevocation?> EndAsync(string id, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Revokes the session that holds a lock with the specified token, and so everything else that this session holds. If the lock is
    /// leased over HTTP, the lease can no longer be renewed.
    /// </summary>
    /// <param name="kind">A lock, a reader-writer lock, a semaphore or an election.</param>
    /// <param name="name">The name of the lock.</param>
    /// <param name="token">The fencing token of the holder. A later holder is never affected.</param>
    /// <param name="group">The partition group of the lock, or <see langword="null"/> for the default group.</param>
    /// <param name="sessionId">The holder's session. It is required if several holders were granted together and share the token.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The committed revocation, or <see langword="null"/> if no holder matches.</returns>
    public virtual Task<QuorateRevocation?> BreakAsync(
        QuoratePrimitiveKind kind,
        string name,
        long token,
        string? group = null,
        string? sessionId = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();
}

/// <summary>Represents the committed revocation of a session or of an HTTP lease.</summary>
public abstract class QuorateRevocation
{
    /// <summary>Gets the id of the revoked session, or <see langword="null"/> for a lease.</summary>
    public abstract string? SessionId { get; }

    /// <summary>Gets an estimate of the time from the revocation to the release. A leader change starts that time again.</summary>
    public abstract TimeSpan ReleaseDelay { get; }

    /// <summary>Waits until the session or the lease has ended. Canceling the wait does not undo the revocation.</summary>
    public abstract Task WaitAsync(CancellationToken cancellationToken = default);
}

/// <summary>Describes a session. The properties of its client are empty unless the client is connected to a reachable member.</summary>
/// <param name="Id">The id, such as <c>0x100000000000005@0</c>, which includes the partition and is unique in the cluster.</param>
/// <param name="Group">The partition group.</param>
/// <param name="Partition">The number of the partition, which is 0 for the default group.</param>
/// <param name="Member">The member to which the client last connected, or 0 for a direct PBFT client.</param>
/// <param name="Timeout">The session timeout.</param>
/// <param name="IsRevoked">Whether an administrator has ended the session, so that it is about to expire.</param>
public sealed record QuorateSessionInfo(string Id, string Group, int Partition, int Member, TimeSpan Timeout, bool IsRevoked)
{
    /// <summary>Gets the client's protocol: <c>typed</c>, <c>zookeeper</c>, or <c>member</c> for a member's internal session.</summary>
    public string Protocol { get; init; } = "";

    /// <summary>Gets the <see cref="QuorateClientOptions.ClientName"/> of a typed client.</summary>
    public string ClientName { get; init; } = "";

    /// <summary>Gets the name of the program in which a .NET client runs. It is empty for clients before release 0.3.0.</summary>
    public string Application { get; init; } = "";

    /// <summary>Gets the id of the client's process, or 0 if <see cref="Application"/> is not known.</summary>
    public int ProcessId { get; init; }

    /// <summary>Gets the number that all sessions of this client share, or 0 if it is not known.</summary>
    internal ulong Instance { get; init; }

    /// <summary>Gets the client's user, as the audit log names it.</summary>
    public string User { get; init; } = "";

    /// <summary>Gets the address from which the client connects.</summary>
    public string Address { get; init; } = "";

    /// <summary>Gets which of its member's secrets the client uses: <c>current</c>, <c>previous</c>, <c>none</c> or <c>unknown</c>.</summary>
    /// <remarks>It is unknown if the client is not connected to a reachable member, or that member runs release 0.4.0 or an earlier one.</remarks>
    public string Credential { get; init; } = "unknown";

    /// <summary>Gets whether the session belongs to the client that requested this description.</summary>
    public bool IsOwn { get; init; }

    /// <summary>Gets up to three things that the session holds or waits for, locks first.</summary>
    public IReadOnlyList<QuorateSessionResource> Resources { get; init; } = [];

    /// <summary>Gets whether <see cref="QuorateSessions.ListResourcesAsync"/> lists more than <see cref="Resources"/>.</summary>
    public bool HasMoreResources { get; init; }
}

/// <summary>Describes something that a session holds or waits for.</summary>
/// <param name="Kind">The kind of primitive, such as <c>lock</c>, <c>map</c> or <c>work-queue</c>; or <c>znode</c>.</param>
/// <param name="Name">The name of the primitive, or the path of an ephemeral node.</param>
/// <param name="Key">The key of a registered entry (in hexadecimal unless it is text), or the id of a taken item; otherwise empty.</param>
/// <param name="IsWaiting">Whether the session still waits for it.</param>
/// <param name="Token">The fencing token of a held lock, semaphore or election; otherwise 0.</param>
public sealed record QuorateSessionResource(string Kind, string Name, string Key, bool IsWaiting, long Token);
