using System.Diagnostics.CodeAnalysis;
using System.Threading.RateLimiting;
using Quorate.Client;
using Quorate.Wire;
using Quorate.Wire.Platform;

namespace Quorate.AspNetCore;

/// <summary>
/// Takes tokens from the shared bucket for one instance. A request gets all of its tokens or none, and concurrent requests share a round
/// trip. A busy instance prefetches tokens while the bucket has plenty, and returns unused ones after <see cref="PrefetchLifetime"/>.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Its semaphores have no wait handle.")]
internal sealed class TokenSupply(SharedBucket bucket, TokenBucketRateLimiterOptions options)
{
    /// <summary>How long prefetched tokens are kept, and how long a response of "too few tokens" is trusted.</summary>
    public static readonly TimeSpan PrefetchLifetime = TimeSpan.FromMilliseconds(100);

    /// <summary>The number of tokens that are never prefetched, unless more than that are added per second.</summary>
    private const int ExactReserve = 1_000;

    private readonly Lock _gate = new();

    // Blocking callers have their own semaphore, so that they never wait for a caller that needs the thread pool.
    private readonly SemaphoreSlim _blockingTurn = new(1);
    private readonly SemaphoreSlim _awaitingTurn = new(1);

    private readonly LinkedList<Wanted> _wanted = [];
    private readonly bool _refillsFast = options.TokensPerPeriod / options.ReplenishmentPeriod.TotalSeconds > ExactReserve;
    private long _held;
    private long _prefetch;
    private long _fetchedAt;
    private long _roundTripMicros;
    private bool _isReturning;

    public long Held => Volatile.Read(ref _held);

    /// <summary>Takes tokens. A request for 0 tokens checks whether any are available.</summary>
    public async Task<bool> TryTakeAsync(int tokens)
    {
        if (TryDecide(tokens) is { } known)
            return known;
        var turn = Blocking.IsActive ? _blockingTurn : _awaitingTurn;
        LinkedListNode<Wanted> wanted;
        lock (_gate)
            wanted = _wanted.AddLast(new Wanted(tokens));
        if (Blocking.IsActive)
            turn.Wait();
        else
            await turn.WaitAsync().ConfigureAwait(false);
        try
        {
            lock (_gate)
                if (wanted.List is not null)
                    _wanted.Remove(wanted);
            return wanted.Value.Answer ?? TryDecide(tokens) ?? await FetchAsync(tokens).ConfigureAwait(false);
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>Keeps tokens that were taken and not used, until another request needs them or they are returned.</summary>
    public void Keep(long tokens)
    {
        lock (_gate)
        {
            _held += tokens;
            if (_held == 0 || _isReturning)
                return;
            _isReturning = true;
        }
        _ = Task.Run(ReturnLaterAsync);
    }

    /// <summary>Returns the held tokens to the bucket. If that fails, the bucket regains them over time.</summary>
    public async Task ReturnAsync()
    {
        long held;
        lock (_gate)
        {
            held = _held;
            _held = 0;
            _isReturning = false;
        }
        if (held > 0)
            await ((Task)bucket.TakeAsync(new(-held, []))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Answers from the held tokens, or from a recent answer of the cluster. Returns null if the cluster must be asked.</summary>
    private bool? TryDecide(int tokens)
    {
        int needed = Math.Max(tokens, 1);
        lock (_gate)
        {
            if (_held >= needed)
            {
                _held -= tokens;
                return true;
            }
            // An answer is old when it reaches a distant instance, and the bucket gains tokens while the next request is on its way.
            bool isRecent = bucket.Age + TimeSpan.FromMicroseconds(_roundTripMicros) < PrefetchLifetime;
            return isRecent && _held + bucket.TokensAt(BootClock.Micros() + _roundTripMicros) < needed ? false : null;
        }
    }

    private async Task<bool> FetchAsync(int tokens)
    {
        long own;
        long ahead;
        long now = BootClock.Micros();
        List<LinkedListNode<Wanted>> others = [];
        lock (_gate)
        {
            _prefetch =
                now - _fetchedAt < PrefetchLifetime.TotalMicroseconds / 2 ? Math.Min(2 * _prefetch + 1, options.TokenLimit) : _prefetch / 4;
            own = _held;
            _held = 0;
            ahead = bucket.TestTime is null ? _prefetch : 0; // prefetched tokens expire in real time
            for (var next = _wanted.First; next is not null && others.Count < TokenRequest.MaxOthers; next = next.Next)
                others.Add(next);
            _fetchedAt = now;
        }
        try
        {
            int[] amounts = [.. others.Select(static other => other.Value.Tokens)];
            var request = new TokenRequest(Math.Max(tokens - own, 0), amounts, (int)ahead, _refillsFast ? 0 : ExactReserve);
            own += await bucket.TakeAsync(request).ConfigureAwait(false);
            bool isGranted = tokens > 0 ? own >= tokens : own + bucket.Tokens > 0;
            own = Distribute(isGranted ? own - tokens : own, others, askedAt: now);
            return isGranted;
        }
        finally
        {
            Keep(own);
        }
    }

    /// <summary>Answers the requests that shared a round trip, so that they need none of their own. Returns the remaining tokens.</summary>
    private long Distribute(long tokens, List<LinkedListNode<Wanted>> others, long askedAt)
    {
        long inBucket = bucket.TokensAt(askedAt);
        lock (_gate)
        {
            _roundTripMicros = BootClock.Micros() - askedAt;
            foreach (var other in others.Where(static other => other.List is not null))
            {
                int wanted = other.Value.Tokens;
                bool exist = tokens + _held + inBucket >= Math.Max(wanted, 1);
                if (exist && tokens < wanted)
                    continue; // the cluster has not taken them, because the first request did not fit
                tokens -= exist ? wanted : 0;
                other.Value.Answer = exist;
                _wanted.Remove(other);
            }
        }
        return tokens;
    }

    private async Task ReturnLaterAsync()
    {
        await Task.Delay(PrefetchLifetime).ConfigureAwait(false);
        await ReturnAsync().ConfigureAwait(false);
    }

    /// <summary>A request that waits for its turn, and its answer if another request's round trip has decided it.</summary>
    private sealed class Wanted(int tokens)
    {
        public int Tokens => tokens;

        public bool? Answer { get; set; }
    }
}
