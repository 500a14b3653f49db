namespace Quorate;

/// <summary>Represents an ephemeral entry of a map, which exists until it is disposed or its client's session ends.</summary>
/// <typeparam name="TValue">The value type.</typeparam>
public abstract class QuorateRegistration<TValue> : IAsyncDisposable
{
    /// <summary>Replaces the entry's value. The entry stays ephemeral, and is restored with its latest value after a lost session.</summary>
    /// <remarks>
    /// The call completes when this value or a later one is stored. If the members refuse it, for example because their disks are full, the
    /// registration keeps its previous value.
    /// </remarks>
    /// <param name="value">The value to store.</param>
    /// <param name="cancellationToken">A token that cancels the wait. The client still stores the value.</param>
    /// <exception cref="QuorateOutcomeUnknownException">No member responded in time. The client stores the value when one does.</exception>
    /// <exception cref="QuorateLostException">The registration has ended, or its fence no longer passes.</exception>
    /// <exception cref="ObjectDisposedException">The registration or its client was disposed.</exception>
    public virtual Task UpdateAsync(TValue value, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Removes the entry, unless another write has replaced it. It does not wait for an unreachable cluster.</summary>
    public abstract ValueTask DisposeAsync();
}
