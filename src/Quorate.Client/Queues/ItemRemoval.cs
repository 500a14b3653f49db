using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Exchanges a consumer's claim for the oldest item of a queue (primitives.md §9). It is not cancelable, because no other consumer can get
/// the item once the command is sent.
/// </summary>
internal sealed class ItemRemoval<T>(DataRows rows, HeldItem<T> claim)
{
    /// <returns>The item, or <see langword="null"/> if the consumer must wait again. An unreadable item stays in the queue.</returns>
    public async Task<Decoded<T>?> RunAsync()
    {
        var claimed = claim.Read();
        if (claimed.Error is not null)
        {
            await claim.RetryAsync(TimeSpan.FromMilliseconds(QueueLimits.UnreadableDelayMillis)).ConfigureAwait(false);
            return claimed;
        }
        var call = Begin(rows, claim.Waiter.JoinNumber);
        call.Arguments.Int64(claim.Waiter.Token);
        byte[]? answer;
        try
        {
            answer = await SendAsync(rows, call, QueueOperation.Dequeue, "complete").ConfigureAwait(false);
        }
        catch (InvalidOperationException)
        {
            // Members below Since.OrderedDequeue reject the command without any effect. They can only remove the claimed item.
            await claim.CompleteAsync().ConfigureAwait(false);
            return claimed;
        }
        if (answer is null)
            return null;
        if (answer.Length > 0)
            return await ReceiveOtherAsync(answer).ConfigureAwait(false);
        claim.Waiter.Drop();
        return claimed;
    }

    /// <summary>Reads a removed item other than the claimed one, and restores it if that fails.</summary>
    private async Task<Decoded<T>> ReceiveOtherAsync(byte[] answer)
    {
        long id = new ByteReader(answer).Int64();
        try
        {
            byte[] sized = answer.Length > sizeof(long) ? answer[sizeof(long)..] : await FetchAsync(id).ConfigureAwait(false);
            var value = rows.Values.Read<T, long>(sized.AsSpan(sizeof(int)), rows, "item", id).Value;
            await claim.Waiter.ReleaseAsync().ConfigureAwait(false);
            return new(value);
        }
        catch (Exception failure)
        {
            await claim.Waiter.Fail().ConfigureAwait(false);
            if (claim.Waiter.IsLeaveConfirmed)
                throw;
            throw new QuorateOutcomeUnknownException(
                $"Item {id} of {rows} was dequeued but could not be read, and no member confirmed its return. It may be gone.",
                failure
            );
        }
    }

    /// <summary>Fetches a value without the view's fence, which passed when the item was removed.</summary>
    private async Task<byte[]> FetchAsync(long id)
    {
        var view = new DataRows(rows.Client, rows.Kind, rows.Name).WithoutTimeout().WithReads(ReadConsistency.Session);
        return await SendAsync(view, Begin(view, id), QueueOperation.Get, "get").ConfigureAwait(false)
            ?? throw new QuorateLostException($"The session was lost before item {id} of {rows} was read.");
    }

    private DataCall Begin(DataRows view, long firstArgument)
    {
        var call = view.Begin();
        call.Generation = claim.Waiter.GrantedIn;
        call.Arguments.Int64(firstArgument);
        return call;
    }

    /// <returns>The fields of the answer, or <see langword="null"/> if the answer is No.</returns>
    private static async Task<byte[]?> SendAsync(DataRows view, DataCall call, QueueOperation operation, string verb)
    {
        bool isDone = await view.RunAsync(call, (DataOperation)operation, verb, CancellationToken.None).ConfigureAwait(false);
        byte[]? answer = isDone ? call.Bytes.Written.ToArray() : null;
        call.Recycle();
        return answer;
    }
}
