using Quorate.Client;

namespace Quorate;

/// <summary>Represents a lock, permit, leadership or work item that this client holds. Dispose the grant to release it.</summary>
/// <remarks>
/// A grant needs no renewal. It is held until it is disposed or the client's session is lost. A leadership is also lost when it is
/// transferred or its candidate is evicted. If the garbage collector finds a grant that was not disposed, the client logs a warning,
/// cancels the <see cref="Lost"/> token and releases the grant.
/// </remarks>
public abstract class Grant : IAsyncDisposable
{
    /// <summary>Gets the name of the primitive that issued the grant.</summary>
    public virtual string Name => throw new NotSupportedException();

    /// <summary>Gets a value indicating whether the grant is still held. A grant that has ended is never held again.</summary>
    /// <remarks>This property checks the local clock, so it is correct even immediately after the machine resumes from sleep.</remarks>
    public virtual bool IsHeld => throw new NotSupportedException();

    /// <summary>Gets a token that is canceled when the grant is lost. Disposing the grant does not cancel the token.</summary>
    /// <remarks>
    /// The client detects the loss with its local clock, even if the cluster is unreachable. It cancels the token before another client can
    /// acquire the grant.
    /// </remarks>
    public virtual CancellationToken Lost => throw new NotSupportedException();

    /// <summary>
    /// Releases the grant, and waits up to one second for the cluster to confirm. This method never throws. If the cluster is unreachable,
    /// the grant is released when the session ends.
    /// </summary>
    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return default;
    }
}

/// <summary>Represents a grant that has only one holder at a time, and therefore has a fencing token.</summary>
public abstract class ExclusiveGrant : Grant
{
    /// <summary>
    /// Gets the grant's fence, which contains its fencing token. Send the token with your writes, so that a data store can reject writes
    /// from an earlier holder.
    /// </summary>
    public virtual Fence Fence => throw new NotSupportedException();

    /// <summary>Converts a grant to its fence.</summary>
    /// <param name="grant">The grant.</param>
    /// <exception cref="ArgumentNullException">
    /// <paramref name="grant"/> is <see langword="null"/>, for example because <c>TryAcquireAsync</c> did not acquire the lock.
    /// </exception>
    public static implicit operator Fence(ExclusiveGrant grant) => (grant ?? throw new ArgumentNullException(nameof(grant))).Fence;
}

/// <summary>Identifies one grant of a lock or election by its fencing token.</summary>
/// <remarks>
/// To let another process write on the holder's behalf, send the fence's name and token to that process, which can construct an equal fence
/// from them.
/// </remarks>
/// <param name="Name">The kind and name of the primitive, such as <c>lock/orders</c>.</param>
/// <param name="Token">
/// The fencing token. It is greater than the token of every earlier holder, even after a restart or a restore from backup. Store it as a
/// <c>bigint</c> in SQL.
/// </param>
public readonly record struct Fence(string Name, long Token)
{
    /// <summary>Gets the waiter that holds the grant, if this process holds it.</summary>
    internal GrantWaiter? Waiter { get; init; }

    /// <summary>Determines whether two fences have the same name and token.</summary>
    /// <param name="other">The fence to compare with.</param>
    public bool Equals(Fence other) => Name == other.Name && Token == other.Token;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Name, Token);
}

/// <summary>Describes the holder of a lock or the leader of an election.</summary>
/// <param name="Name">For a lock, the holder's client name. For an election, the leader's candidate name.</param>
/// <param name="Token">The holder's fencing token.</param>
/// <param name="Since">The time at which the holder acquired the lock or was elected, by the cluster's clock.</param>
public sealed record Holder(string Name, long Token, DateTimeOffset Since);
