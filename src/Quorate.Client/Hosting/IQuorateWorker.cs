namespace Quorate;

/// <summary>Processes the items of a work queue in a host. Register the class with <c>services.AddQuorateWorker</c>.</summary>
/// <typeparam name="T">The type of the items' values.</typeparam>
public interface IQuorateWorker<T>
{
    /// <summary>Processes one item. Returning completes the item, and throwing retries it later.</summary>
    /// <param name="item">The item. It may be delivered more than once, so use <see cref="WorkItem{T}.Id"/> as an idempotency key.</param>
    /// <param name="cancellationToken">A token that is canceled when this instance no longer holds the item, or the host stops.</param>
    Task RunAsync(WorkItem<T> item, CancellationToken cancellationToken);
}
