using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>
/// First in, first out; what was taken is gone, whatever becomes of the taker. For work that must be done take a work queue.
/// </summary>
[Experimental("QUORATE001")]
public abstract class QuorateQueue<T> : QuorateData<QuorateQueue<T>>
{
    /// <summary>
    /// Waits while it is full. Throws <see cref="QuorateOutcomeUnknownException"/> when the session is lost meanwhile.
    /// </summary>
    public virtual Task EnqueueAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Waits while it is empty. Cancelled, it has taken nothing.</summary>
    public virtual Task<T> DequeueAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public virtual Task<long> CountAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
