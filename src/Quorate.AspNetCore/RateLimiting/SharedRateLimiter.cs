using System.Threading.RateLimiting;
using Quorate.Client;
using Quorate.Wire.Platform;

namespace Quorate.AspNetCore;

/// <summary>Implements the contract of .NET's token bucket over a shared one. The queue of waiting requests is local.</summary>
internal sealed class SharedRateLimiter : RateLimiter
{
    /// <summary>How often a queue looks for tokens that other instances have returned.</summary>
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly TokenBucketRateLimiterOptions _options;
    private readonly RateLimiterOutage _outage;
    private readonly SharedBucket _bucket;
    private readonly TokenSupply _supply;

    /// <summary>The waiting requests, in the order in which they are served.</summary>
    private readonly LinkedList<Waiter> _queue = [];

    private readonly long _createdAt = BootClock.Micros();
    private long _queued;
    private long _granted;
    private long _rejected;
    private int _running;
    private bool _isServingQueue;
    private volatile bool _isDisposed;

    public SharedRateLimiter(QuorateMap<string, byte[]> map, string name, TokenBucketRateLimiterOptions options, RateLimiterOutage outage)
    {
        _options = options;
        _outage = outage;
        _bucket = new SharedBucket(map, name, options);
        _supply = new TokenSupply(_bucket, options);
    }

    /// <summary>Gets for how long the bucket has been full, as far as this instance knows.</summary>
    public override TimeSpan? IdleDuration
    {
        get
        {
            var full = -_bucket.TimeUntil(_options.TokenLimit);
            var age = TimeSpan.FromMicroseconds(BootClock.Micros() - _createdAt);
            bool isUsed = Volatile.Read(ref _queued) + Volatile.Read(ref _running) + _supply.Held > 0;
            return isUsed || full < TimeSpan.Zero ? null
                : full < age ? full
                : age;
        }
    }

    /// <summary>Gets this instance's statistics. The available permits are those of the cluster's last answer.</summary>
    public override RateLimiterStatistics? GetStatistics() =>
        new()
        {
            CurrentAvailablePermits = Math.Min(_supply.Held + _bucket.Tokens, _options.TokenLimit),
            CurrentQueuedCount = Volatile.Read(ref _queued),
            TotalSuccessfulLeases = Volatile.Read(ref _granted),
            TotalFailedLeases = Volatile.Read(ref _rejected),
        };

    /// <summary>Blocks for a round trip if it must. An attempt never throws for an outage: the middleware then asks again.</summary>
    protected override RateLimitLease AttemptAcquireCore(int permitCount)
    {
        Check(permitCount);
        var outage = _outage == RateLimiterOutage.Throw ? RateLimiterOutage.Reject : _outage;
        var lease = MustQueue(permitCount) ? null : Blocking.Run(() => TakeAsync(permitCount, outage));
        return Count(lease ?? Rejection(permitCount));
    }

    protected override ValueTask<RateLimitLease> AcquireAsyncCore(int permitCount, CancellationToken cancellationToken)
    {
        Check(permitCount);
        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<RateLimitLease>(cancellationToken)
            : new(TakeOrWaitAsync(permitCount, cancellationToken));
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _ = EndAsync();
        base.Dispose(disposing);
    }

    protected override async ValueTask DisposeAsyncCore()
    {
        await EndAsync().ConfigureAwait(false);
        await base.DisposeAsyncCore().ConfigureAwait(false);
    }

    private Task EndAsync()
    {
        lock (_gate)
        {
            _isDisposed = true;
            while (_queue.First is { } first)
                TryAnswer(first, new SharedLease(null));
        }
        return _supply.ReturnAsync();
    }

    private void Check(int permits)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (permits > _options.TokenLimit)
            throw new ArgumentOutOfRangeException(nameof(permits), permits, $"The request exceeds TokenLimit ({_options.TokenLimit}).");
    }

    private bool MustQueue(int permits) =>
        permits > 0 && Volatile.Read(ref _queued) > 0 && _options.QueueProcessingOrder == QueueProcessingOrder.OldestFirst;

    private SharedLease Rejection(int permits)
    {
        var wait = _bucket.TimeUntil(Math.Max(permits, 1) + Volatile.Read(ref _queued) - _supply.Held);
        return new SharedLease(wait > TimeSpan.Zero ? wait : _options.ReplenishmentPeriod);
    }

    private SharedLease Count(SharedLease lease)
    {
        Interlocked.Increment(ref lease.IsAcquired ? ref _granted : ref _rejected);
        return lease;
    }

    /// <returns>The answer, or <see langword="null"/> if the bucket has too few tokens.</returns>
    private async Task<SharedLease?> TakeAsync(int permits, RateLimiterOutage outage)
    {
        Interlocked.Increment(ref _running);
        try
        {
            return await _supply.TryTakeAsync(permits).ConfigureAwait(false) ? SharedLease.Granted : null;
        }
        catch (QuorateException failed)
            when (failed is QuorateUnavailableException or QuorateOutcomeUnknownException or QuorateClusterReplacedException)
        {
            if (outage != RateLimiterOutage.Throw)
                return new SharedLease(null, isAcquired: outage == RateLimiterOutage.Allow);
            throw failed as QuorateUnavailableException ?? new("The cluster did not answer, so no permits were granted.", failed);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private async Task<RateLimitLease> TakeOrWaitAsync(int permits, CancellationToken cancellationToken)
    {
        if (!MustQueue(permits) && await TakeAsync(permits, _outage).ConfigureAwait(false) is { } lease)
            return Count(lease);
        var waiting = new LinkedListNode<Waiter>(new Waiter(permits));
        if (!TryEnqueue(waiting))
            return Count(Rejection(permits));
        using var canceling = cancellationToken.UnsafeRegister(
            (_, token) =>
            {
                if (TryDequeue(waiting))
                    waiting.Value.TrySetCanceled(token);
            },
            null
        );
        return await waiting.Value.Task.ConfigureAwait(false);
    }

    /// <summary>Queues a request. If the newest go first, it displaces the oldest.</summary>
    private bool TryEnqueue(LinkedListNode<Waiter> waiting)
    {
        int weight = waiting.Value.Weight;
        bool isOldestFirst = _options.QueueProcessingOrder == QueueProcessingOrder.OldestFirst;
        lock (_gate)
        {
            if (_isDisposed || weight + (isOldestFirst ? _queued : 0) > _options.QueueLimit)
                return false;
            while (_queued + weight > _options.QueueLimit)
                TryAnswer(_queue.Last!, Rejection(_queue.Last!.Value.Permits));
            if (isOldestFirst)
                _queue.AddLast(waiting);
            else
                _queue.AddFirst(waiting);
            _queued += weight;
            if (!_isServingQueue)
                _ = Task.Run(ServeQueueAsync);
            return _isServingQueue = true;
        }
    }

    private bool TryDequeue(LinkedListNode<Waiter> waiting)
    {
        lock (_gate)
        {
            if (waiting.List is null)
                return false;
            _queue.Remove(waiting);
            _queued -= waiting.Value.Weight;
            return true;
        }
    }

    private bool TryAnswer(LinkedListNode<Waiter> waiting, SharedLease lease) =>
        TryDequeue(waiting) && waiting.Value.TrySetResult(Count(lease));

    private async Task ServeQueueAsync()
    {
        while (NextWaiting() is { } first)
        {
            int permits = first.Value.Permits;
            try
            {
                if (await TakeAsync(permits, _outage).ConfigureAwait(false) is not { } lease)
                {
                    double millis = _bucket.TestTime is null ? _bucket.TimeUntil(first.Value.Weight - _supply.Held).TotalMilliseconds : 0;
                    await Task.Delay((int)Math.Clamp(Math.Ceiling(millis), 1, s_maxPause.TotalMilliseconds)).ConfigureAwait(false);
                }
                else if (!TryAnswer(first, lease) && lease == SharedLease.Granted)
                    _supply.Keep(permits);
            }
            catch (Exception failed)
            {
                if (TryDequeue(first))
                    first.Value.TrySetException(failed);
            }
        }
    }

    private LinkedListNode<Waiter>? NextWaiting()
    {
        lock (_gate)
        {
            _isServingQueue = _queue.Count > 0;
            return _queue.First;
        }
    }

    private sealed class Waiter(int permits) : TaskCompletionSource<RateLimitLease>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public int Permits => permits;

        /// <summary>Gets its share of the queue's limit. A request for no tokens waits for one.</summary>
        public int Weight => Math.Max(permits, 1);
    }
}
