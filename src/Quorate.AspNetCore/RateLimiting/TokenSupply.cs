using System.Diagnostics.CodeAnalysis;
using System.Threading.RateLimiting;
using Quorate.Client;
using Quorate.Wire;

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

    private readonly LinkedList<int> _wanted = [];
    private readonly bool _refillsFast = options.TokensPerPeriod / options.ReplenishmentPeriod.TotalSeconds > ExactReserve;
    private long _held;
    private long _prefetch;
    private long _fetchedAt;
    private bool _isReturning;

    public long Held => Volatile.Read(ref _held);

    /// <summary>Takes tokens. A request for 0 tokens checks whether any are available.</summary>
    public async Task<bool> TryTakeAsync(int tokens)
    {
        if (TryDecide(tokens) is { } known)
            return known;
        var turn = Blocking.IsActive ? _blockingTurn : _awaitingTurn;
        LinkedListNode<int> wanted;
        lock (_gate)
            wanted = _wanted.AddLast(tokens);
        if (Blocking.IsActive)
            turn.Wait();
        else
            await turn.WaitAsync().ConfigureAwait(false);
        try
        {
            lock (_gate)
                _wanted.Remove(wanted);
            return TryDecide(tokens) ?? await FetchAsync(tokens).ConfigureAwait(false);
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
            if (_held < needed)
                return _held + bucket.Tokens < needed && bucket.Age < PrefetchLifetime ? false : null;
            _held -= tokens;
            return true;
        }
    }

    private async Task<bool> FetchAsync(int tokens)
    {
        long own;
        long ahead;
        long now = ClientClock.Micros();
        int[] others;
        lock (_gate)
        {
            _prefetch =
                now - _fetchedAt < PrefetchLifetime.TotalMicroseconds / 2 ? Math.Min(2 * _prefetch + 1, options.TokenLimit) : _prefetch / 4;
            own = _held;
            _held = 0;
            ahead = _prefetch;
            others = [.. _wanted.Take(TokenRequest.MaxOthers)];
            _fetchedAt = now;
        }
        try
        {
            var request = new TokenRequest(Math.Max(tokens - own, 0), others, (int)ahead, _refillsFast ? 0 : ExactReserve);
            own += await bucket.TakeAsync(request).ConfigureAwait(false);
            if (own < tokens)
                return false;
            own -= tokens;
            return tokens > 0 || own + bucket.Tokens > 0;
        }
        finally
        {
            Keep(own);
        }
    }

    private async Task ReturnLaterAsync()
    {
        await Task.Delay(PrefetchLifetime).ConfigureAwait(false);
        await ReturnAsync().ConfigureAwait(false);
    }
}
