using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Implements a queue as a work queue whose items are removed before the caller receives them. A consumer waits for a claim, which it can
/// give up at any time, and then exchanges the claim for the oldest item.
/// </summary>
internal sealed class ConnectedQueue<T>(PartitionClient client, DataRows rows, int capacity) : QuorateQueue<T>
{
    private const int MaxBytes = Limits.LargestRequestBytes - 1024;

    private static readonly WorkQueueOptions s_options = new()
    {
        MaxAttempts = int.MaxValue,
        RetryDelay = TimeSpan.Zero,
        MaxDuration = Timeout.InfiniteTimeSpan,
    };

    private readonly ConnectedWorkQueue<T> _items = new(client, rows, QueuePart.Items, s_options);

    public override string Name => rows.Name;

    public override QuorateQueue<T> FencedBy(Fence fence) => new ConnectedQueue<T>(client, rows.FencedBy(fence), capacity);

    public override QuorateQueue<T> WithReads(ReadConsistency consistency) =>
        new ConnectedQueue<T>(client, rows.WithReads(consistency), capacity);

    public override QuorateQueue<T> WithTimeout(TimeSpan timeout) => new ConnectedQueue<T>(client, rows.WithTimeout(timeout), capacity);

    public override Task DeleteAsync(CancellationToken cancellationToken = default) => _items.DeleteAsync(cancellationToken);

    public override Task<long> CountAsync(CancellationToken cancellationToken = default) => _items.CountAsync(cancellationToken);

    public override async Task EnqueueAsync(T item, CancellationToken cancellationToken = default)
    {
        client.Group.Deliveries.Sending(Delivery.Queue, Name);
        byte[] value = rows.Values.BytesOf(item);
        if (value.Length > MaxBytes)
            throw new ArgumentException($"The item has {value.Length} bytes. The limit is {MaxBytes}.", nameof(item));
        await rows.WithoutTimeout().RegisterFenceAsync(cancellationToken).ConfigureAwait(false);
        var waiter = new EnqueueWaiter(client, rows, capacity, value)
        {
            View = rows,
            CreateGrant = static put => new SharedGrant(put),
            IsUnrepeatable = true,
            WaitsIndefinitely = cancellationToken.CanBeCanceled,
        };
        var room = await waiter.EnterAsync(rows.OperationName("enqueue"), cancellationToken).ConfigureAwait(false);
        if (room is null)
            return; // the item was added just before its wait was ended
        if (!waiter.HasWaited)
            waiter.Drop();
        _ = room.DisposeAsync().AsTask(); // removes the waiter's row; this never throws, and the caller need not wait for it
    }

    public override async Task<T> DequeueAsync(CancellationToken cancellationToken = default)
    {
        client.Group.Deliveries.Receiving(Delivery.Queue, Name);
        while (true)
        {
            var item = await _items.WithoutTimeout.TakeItemAsync(cancellationToken).ConfigureAwait(false);
            await using var given = item.ConfigureAwait(false);
            try
            {
                var removal = new ItemRemoval<T>(rows.WithoutTimeout(), item);
                if (await removal.RunAsync().ConfigureAwait(false) is { } removed)
                    return removed.Value;
            }
            catch (QuorateLostException)
            {
                cancellationToken.ThrowIfCancellationRequested(); // another consumer has this item, so take the next one
            }
        }
    }
}

/// <summary>A producer that waits for capacity in a queue, with its item.</summary>
internal sealed class EnqueueWaiter(PartitionClient client, DataRows rows, int capacity, byte[] value)
    : GrantWaiter(client, rows.Kind, rows.Name)
{
    /// <summary>Whether the item had been added when the waiter left, or null if that is unknown.</summary>
    private bool? _wasAdded;

    /// <summary>Why the waiter is leaving. The caller receives it only if the item was not added in the meantime.</summary>
    private Exception? _refusal;

    /// <summary>Gets whether the producer had to wait, so that it has a row that must be removed.</summary>
    public bool HasWaited { get; private set; }

    protected internal override byte JoinOperation => (byte)QueueOperation.Put;

    protected internal override void WriteJoin(ByteWriter into, string client)
    {
        rows.WriteFence(into);
        into.Int32(capacity);
        into.Sized(value);
    }

    protected internal override void WriteLeave(ByteWriter into, long number)
    {
        into.Int64(number);
        into.Bool(false);
    }

    protected internal override void ReadEntry(long token, ref ByteReader rest) => HasWaited = rest.Remaining > 0;

    protected internal override void ReadLeaveAnswer(AnswerCode code, ref ByteReader rest) =>
        _wasAdded =
            code == AnswerCode.NotHeld ? false
            : code == AnswerCode.Done && !rest.AtEnd ? rest.Bool()
            : null;

    /// <summary>The item may be added at any moment, so the caller waits until the members have removed the waiter.</summary>
    protected override void OnFenceEnded() => Withdraw();

    protected override void OnRefused(Exception refusal)
    {
        if (State == WaiterState.Leaving)
            _refusal = refusal;
        else
            EndWait(refusal);
    }

    protected internal override void OnLeft()
    {
        base.OnLeft();
        if ((_refusal ?? (HasFenceEnded ? rows.FenceLost() : null)) is not { } reason)
            return;
        EndWait(
            _wasAdded == true ? null
            : _wasAdded == false ? reason
            : new QuorateOutcomeUnknownException(
                $"The wait for capacity in the queue \"{NameText}\" was interrupted. The item was added once or not at all; "
                    + "check before you retry.",
                reason
            )
        );
    }

    protected override Exception LostWhileWaiting(string reason) =>
        new QuorateOutcomeUnknownException(
            $"{SessionLost(reason)} while an item waited for capacity in the queue \"{NameText}\". The item was added once or not at all; "
                + "check before you retry."
        );
}
