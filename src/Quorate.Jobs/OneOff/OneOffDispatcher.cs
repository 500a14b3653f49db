using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>Moves the delayed jobs of one name into their queue when they are due. One instance at a time does that, and also sweeps.</summary>
internal sealed class OneOffDispatcher(OneOffStore store, JobInstance instance, JobClock clock, ThreadPoolWatch pool)
{
    private const int MaxAtOnce = 500;

    /// <summary>Timers do not follow changes of the clock. A step reads no job that is due later than this.</summary>
    private static readonly TimeSpan s_maxSleep = TimeSpan.FromSeconds(5);

    /// <summary>Every enqueued job wakes the dispatcher, so this limits its reads.</summary>
    private static readonly TimeSpan s_minSleep = TimeSpan.FromMilliseconds(25);

    private readonly ChangeSignal _enqueued = new();
    private readonly OneOffSweeper _sweeper = new(store);

    public async Task RunAsync(CancellationToken stopping)
    {
        for (var changed = instance.JobsChanged.Next; instance.Others is null; changed = instance.JobsChanged.Next)
            await changed.WaitAsync(stopping).ConfigureAwait(false); // the clock needs the votes of the others
        using var usable = CancellationTokenSource.CreateLinkedTokenSource(stopping, pool.Stalled);
        try
        {
            var acquiring = store.Scope.Client.GetLock(store.Queue.Name).AcquireAsync(usable.Token);
            await instance.Problems.RecoverDuringAsync(this, acquiring).ConfigureAwait(false);
            var grant = await acquiring.ConfigureAwait(false);
            await using var released = grant.ConfigureAwait(false);
            using var withoutPool = usable.Token.Register(() => _ = grant.DisposeAsync().AsTask());
            using var held = CancellationTokenSource.CreateLinkedTokenSource(usable.Token, grant.Lost);
            await Task.WhenAll(
                    RepeatAsync(_enqueued, "follow", FollowAsync, held.Token),
                    RepeatAsync(store, "dispatch", DispatchAsync, held.Token),
                    RepeatAsync(_sweeper, "clean up", SweepAsync, held.Token)
                )
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (usable.IsCancellationRequested)
        {
            return; // the next step requests the lock again
        }
    }

    private async Task RepeatAsync(object source, string verb, Func<CancellationToken, Task> step, CancellationToken held)
    {
        await instance.Problems.RepeatAsync(source, $"{verb} the jobs {store.Name}", step, held).ConfigureAwait(false);
        instance.Problems.Recovered(source);
    }

    private async Task FollowAsync(CancellationToken held)
    {
        await foreach (var entry in store.Scope.OneOffNames.FollowAsync(store.Name, held).ConfigureAwait(false))
        {
            if (entry is null)
                await store.Scope.OneOffNames.SetAsync(store.Name, [], held).ConfigureAwait(false);
            instance.Problems.Recovered(_enqueued);
            _enqueued.Raise();
        }
    }

    private async Task DispatchAsync(CancellationToken held)
    {
        var enqueued = _enqueued.Next;
        long now = (await clock.ReadAsync(isInDoubt: false, held).ConfigureAwait(false)).Now.UtcTicks;
        var keys = await store.ReadIndexAsync(now + s_maxSleep.Ticks, MaxAtOnce, held).ConfigureAwait(false);
        if (keys.FindAll(key => key.Position <= now) is [_, ..] due)
            await EnqueueAsync(due, held).ConfigureAwait(false);
        instance.Problems.Recovered(store);
        await Task.Delay(s_minSleep, held).ConfigureAwait(false);
        await SleepAsync(enqueued, keys is [var first, ..] ? first.Position : now + s_maxSleep.Ticks, held).ConfigureAwait(false);
    }

    /// <summary>A job needs more memory in the queue. Only a short queue may grow into the headroom, so that a backlog can still shrink.</summary>
    private async Task EnqueueAsync(List<(long Position, string Id)> due, CancellationToken held)
    {
        bool isLong = await store.Queue.CountAsync(held).ConfigureAwait(false) >= MaxAtOnce;
        await store.ChangeAsync(due, Enqueue, held).ConfigureAwait(false);

        void Enqueue(QuorateTransaction transaction, string id, JobTicket ticket)
        {
            store.Move(transaction, id, ticket, JobTicket.Queued);
            if (isLong)
                store.LeaveHeadroom(transaction);
        }
    }

    private async Task SweepAsync(CancellationToken held)
    {
        long next = (clock.Now + s_maxSleep).UtcTicks;
        await _sweeper.SweepAsync(held).ConfigureAwait(false);
        instance.Problems.Recovered(_sweeper);
        await SleepAsync(new TaskCompletionSource().Task, next, held).ConfigureAwait(false);
    }

    /// <summary>Also limits the sleep in real time, because a test may have advanced its clock before the timer existed.</summary>
    private async Task SleepAsync(Task woken, long until, CancellationToken held)
    {
        using var limit = new TimeLimit(s_maxSleep, held);
        if (Math.Min(until - clock.Now.UtcTicks, s_maxSleep.Ticks) is > 0 and var ticks)
            await TimeLimit.WaitAsync(woken, TimeSpan.FromTicks(ticks), limit.Token, clock.Local).ConfigureAwait(false);
    }
}
