using System.Diagnostics.CodeAnalysis;

namespace Quorate.Client;

/// <summary>A work item that this client has taken.</summary>
internal sealed class HeldItem<T>(ConnectedWorkQueue<T> queue, ItemWaiter place) : WorkItem<T>
{
    ~HeldItem() => place.FailUndisposed();

    public ItemWaiter Waiter => place;

    public override string Name => place.NameText;
    public override bool IsHeld => place.IsHeld;
    public override CancellationToken Lost => place.Lost;
    public override long Id => place.Id;
    public override int Attempt => place.Attempt;
    public override T Value => Read().Value;

    public Decoded<T> Read() => queue.Read(place);

    public override Task CompleteAsync(CancellationToken cancellationToken = default) => queue.CompleteAsync(place, cancellationToken);

    public override Task RetryAsync(TimeSpan delay, CancellationToken cancellationToken = default) =>
        queue.RetryAsync(place, delay, cancellationToken);

    public override async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (place.IsHeld) queue.LogIfDeadLetter(place);
        await base.DisposeAsync().ConfigureAwait(false);
        await place.Fail().ConfigureAwait(false);
    }

    /// <summary>Returns the item to the queue without counting an attempt.</summary>
    [SuppressMessage("Usage", "CA1816", Justification = "It takes the place of disposing.")]
    public Task PutBackAsync()
    {
        GC.SuppressFinalize(this);
        return place.ReleaseAsync();
    }
}
