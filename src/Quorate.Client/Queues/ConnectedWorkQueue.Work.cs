using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Runs workers, and completes or retries their items.</summary>
internal sealed partial class ConnectedWorkQueue<T>
{
    private const int MaxPauseMillis = 10_000;

    public override async Task RunAsync(
        int parallelism, Func<WorkItem<T>, CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(parallelism);
        ArgumentNullException.ThrowIfNull(work);
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var workers = new Task[parallelism + 1];
        for (int i = 0; i < parallelism; i++) workers[i] = WithoutTimeout.WorkAsync(work, stopping);
        workers[parallelism] = StopWithFenceAsync(stopping);
        try
        {
            await Task.WhenAll(workers).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested(); // the caller's own token, and not the one that is linked to it
            throw;
        }
    }

    /// <summary>
    /// Completes an item idempotently. If the session ends before the answer, the item's id and token remain valid in the next one.
    /// </summary>
    public async Task CompleteAsync(ItemWaiter place, CancellationToken cancellationToken)
    {
        if (place.IsDone) return;
        bool wasSent = place.MayBeCompleted, done;
        place.MayBeCompleted = true;
        try
        {
            done = await SendItemCommandAsync(place, QueueOperation.Complete, "complete", cancellationToken).ConfigureAwait(false);
        }
        catch (QuorateOutcomeUnknownException unknown) when (rows.Timeout is null)
        {
            wasSent = true;
            done = await CompleteAgainAsync(place, unknown, cancellationToken).ConfigureAwait(false);
        }
        place.IsDone = done;
        if (done)
        {
            place.Drop();
            return;
        }
        await place.ReleaseAsync().ConfigureAwait(false);
        if (!wasSent) throw Lost(place);
        throw new QuorateOutcomeUnknownException(
            $"Item {place.Id} of {rows} was removed or taken by another worker. An earlier request to complete it was not answered, "
                + "and may have succeeded.");
    }

    /// <summary>Repeats a completion whose answer was lost. If it cannot be sent, the outcome of the first one stays unknown.</summary>
    private async Task<bool> CompleteAgainAsync(ItemWaiter place, QuorateOutcomeUnknownException first, CancellationToken cancellationToken)
    {
        try
        {
            return await SendItemCommandAsync(place, QueueOperation.Complete, "complete", cancellationToken).ConfigureAwait(false);
        }
        catch (QuorateException again) when (again is QuorateUnavailableException or QuorateClusterReplacedException)
        {
            throw new QuorateOutcomeUnknownException(first.Message, again);
        }
    }

    public async Task RetryAsync(ItemWaiter place, TimeSpan delay, CancellationToken cancellationToken)
    {
        long millis = Queues.Delay(delay, nameof(delay));
        bool done = !place.IsDone
            && await SendItemCommandAsync(place, QueueOperation.Retry, "retry", cancellationToken, millis).ConfigureAwait(false);
        if (!done) throw Lost(place);
        LogIfDeadLetter(place);
        place.IsDone = true;
        place.Drop();
    }

    private async Task WorkAsync(Func<WorkItem<T>, CancellationToken, Task> work, CancellationTokenSource stopping)
    {
        try
        {
            while (true) await WorkOnceAsync(work, stopping.Token).ConfigureAwait(false);
        }
        catch
        {
            await stopping.CancelAsync().ConfigureAwait(false); // stops the other workers too
            throw;
        }
    }

    /// <summary>Stops all workers when the grant of the view's fence is over, because they could not complete their items.</summary>
    private async Task StopWithFenceAsync(CancellationTokenSource stopping)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using (rows.FenceEnded.UnsafeRegister(_ => ended.TrySetResult(), null))
            await ended.Task.WaitAsync(stopping.Token).ConfigureAwait(false);
        await stopping.CancelAsync().ConfigureAwait(false);
        throw rows.FenceLost();
    }

    /// <summary>Waits for the next item, and retries while the cluster cannot hand one out.</summary>
    private async Task<HeldItem<T>> TakeNextAsync(CancellationToken stopping)
    {
        for (int pause = 100; ; pause = Math.Min(pause * 2, MaxPauseMillis))
        {
            try
            {
                return await TakeItemAsync(stopping).ConfigureAwait(false);
            }
            catch (QuorateUnavailableException full)
            {
                client.LogWorkDelayed($"a worker of {rows} cannot take an item", full);
                await Task.Delay(pause, stopping).ConfigureAwait(false);
            }
        }
    }

    private async Task WorkOnceAsync(Func<WorkItem<T>, CancellationToken, Task> work, CancellationToken stopping)
    {
        var item = await TakeNextAsync(stopping).ConfigureAwait(false);
        await using var given = item.ConfigureAwait(false);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, item.Lost);
        try
        {
            await work(item, either.Token).ConfigureAwait(false);
            if (item.Waiter.IsDone) return;
            if (item.Waiter.IsLost || either.IsCancellationRequested)
            {
                client.LogWork(2,
                    $"the work on item {item.Id} of {rows} returned after its token was canceled, so the item is not completed");
                stopping.ThrowIfCancellationRequested();
                return;
            }
            await item.CompleteAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            await item.PutBackAsync().ConfigureAwait(false);
            throw;
        }
        catch (Exception failed)
        {
            string what = item.IsHeld ? "failed" : "was lost";
            client.LogWork(2, $"attempt {item.Attempt} at item {item.Id} of {rows} {what}: {failed}");
        }
    }

    /// <summary>Logs that an item becomes a dead letter, if this was its last attempt. The members do not report that.</summary>
    public void LogIfDeadLetter(ItemWaiter place)
    {
        if (part == QueuePart.DeadLetters || place.Attempt < options.MaxAttempts) return;
        client.LogWork(2, $"item {place.Id} of {rows} is a dead letter now: attempt {place.Attempt} was its last");
    }

    private QuorateLostException Lost(ItemWaiter place) => new(
        $"Item {place.Id} of {rows} is no longer held. Either it was removed, or MaxDuration or the session expired and it is retried.");
}
