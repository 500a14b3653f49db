using System.Threading.RateLimiting;
using Quorate.Client;
using Quorate.Wire;
using Quorate.Wire.Platform;

namespace Quorate.AspNetCore;

/// <summary>
/// The tokens that all instances have left, as an entry of a map (primitives.md §18). The entry expires when the bucket must be full, and
/// a missing entry is a full bucket.
/// </summary>
internal sealed class SharedBucket(QuorateMap<string, byte[]> map, string name, TokenBucketRateLimiterOptions options)
{
    /// <summary>How long compare-and-set is used after the members have refused <see cref="DataOperation.TakeTokens"/>.</summary>
    private const long FallbackMicros = 30_000_000;

    private static readonly TimeSpan s_maxRefillTime = TimeSpan.FromDays(365);
    private readonly TokenBucket _bucket = new(options.TokenLimit, options.TokensPerPeriod, options.ReplenishmentPeriod.Ticks);
    private volatile Entry<string, byte[]>? _known;
    private long _knownAt;
    private long _fallsBackUntil;
    private long _clockOrigin = DateTimeOffset.UtcNow.UtcTicks - MonotonicTicks;

    /// <summary>Gets the tokens as of the last answer of the cluster, with those that were added since.</summary>
    public long Tokens => TokensAt(BootClock.Micros());

    /// <summary>Gets the time since the cluster last answered.</summary>
    public TimeSpan Age => TimeSpan.FromMicroseconds(BootClock.Micros() - Volatile.Read(ref _knownAt));

    private static long MonotonicTicks => BootClock.Micros() * TimeSpan.TicksPerMicrosecond;

    /// <summary>Gets the bucket's time. It starts at the wall clock, runs monotonically, and catches up with other instances.</summary>
    private long Now => TicksAt(BootClock.Micros());

    /// <summary>Gets the time of an in-memory cluster's fake clock, which then is the bucket's time, or null.</summary>
    public DateTimeOffset? TestTime => (map as ConnectedMap<string, byte[]>)?.Client.TestClock?.Now;

    private TimeSpan TimeToLive => TimeToAdd(_bucket.Limit);

    /// <summary>Gets the tokens as of the last answer, with those that are added until a time of the <see cref="BootClock"/>.</summary>
    public long TokensAt(long micros) => _bucket.Fill(StateOf(_known), TicksAt(micros)).Tokens;

    /// <summary>Gets the time until the bucket has this many tokens. It is negative if the bucket already has them.</summary>
    public TimeSpan TimeUntil(long tokens) =>
        StateOf(_known) is var (stored, filled)
            ? TimeSpan.FromTicks(Math.Min(filled + TimeToAdd(tokens - stored).Ticks - Now, TimeToLive.Ticks))
            : -Age;

    /// <summary>Takes tokens atomically, and returns their number.</summary>
    public async Task<long> TakeAsync(TokenRequest request)
    {
        bool hasOperation = BootClock.Micros() >= Volatile.Read(ref _fallsBackUntil);
        if (request.Needed != 0 && hasOperation && map is ConnectedMap<string, byte[]> connected)
        {
            try
            {
                return await TakeAtLeaderAsync(connected, request).ConfigureAwait(false);
            }
            catch (InvalidOperationException refused) when (refused is not ObjectDisposedException)
            {
                // A member runs an older release. Any other reason also refuses the conditional write, which reports it.
                Volatile.Write(ref _fallsBackUntil, BootClock.Micros() + FallbackMicros);
            }
        }
        return await CompareAndSetAsync(request).ConfigureAwait(false);
    }

    private long TicksAt(long micros) => TestTime?.UtcTicks ?? Volatile.Read(ref _clockOrigin) + (micros * TimeSpan.TicksPerMicrosecond);

    private static BucketState? StateOf(Entry<string, byte[]>? entry) => BucketState.Read(entry?.Value);

    private async Task<long> TakeAtLeaderAsync(ConnectedMap<string, byte[]> connected, TokenRequest request)
    {
        var call = connected.Rows.Begin();
        call.Change(
            new DataChange
            {
                Action = DataAction.Set,
                Version = connected.Family.Code,
                Key = connected.FindKey(name),
                TtlMillis = TimesToLive.Millis(TimeToLive),
            }
        );
        _bucket.Write(call.Arguments);
        call.Arguments.Int64(Now);
        request.Write(call.Arguments);
        await connected.Rows.RunAsync(call, DataOperation.TakeTokens, "take_tokens", CancellationToken.None).ConfigureAwait(false);
        var r = new ByteReader(call.Bytes.Written);
        long taken = r.Int64();
        Remember(new(name, r.Sized().ToArray(), call.EndWithVersion()));
        return taken;
    }

    /// <summary>Takes tokens as release 0.2.0 does. A distant instance can lose every race, and then times out.</summary>
    private async Task<long> CompareAndSetAsync(TokenRequest request)
    {
        long until = BootClock.Micros() + (long)BlockingMap.DefaultTimeout.TotalMicroseconds;
        var entry = _known; // the write fails if this is outdated
        for (bool isFresh = false; ; isFresh = true)
        {
            var (taken, after) = _bucket.Take(StateOf(entry), Now, request);
            if (taken == 0 ? isFresh : await TryWriteAsync(entry, after.ToBytes()).ConfigureAwait(false))
                return taken;
            if (isFresh && BootClock.Micros() > until)
                throw new QuorateUnavailableException(
                    $"The rate limiter \"{name}\" timed out, because too many instances are taking tokens at once. "
                        + "Try again, and upgrade all members."
                );
            entry = await map.GetAsync(name).ConfigureAwait(false);
            Remember(entry);
        }
    }

    private TimeSpan TimeToAdd(long tokens) =>
        TimeSpan.FromTicks(
            (long)Math.Min(s_maxRefillTime.Ticks, Math.Ceiling(Math.Max(tokens, 0) / (double)_bucket.TokensPerPeriod) * _bucket.PeriodTicks)
        );

    private async Task<bool> TryWriteAsync(Entry<string, byte[]>? before, byte[] row)
    {
        var writing =
            before is null ? map.TryAddAsync(name, row, TimeToLive)
            : map is ConnectedMap<string, byte[]> connected ? connected.TryUpdateAsync(name, row, before.Version, TimeToLive)
            : map.TryUpdateAsync(name, row, before.Version);
        if (await writing.ConfigureAwait(false) is not { } version)
            return false;
        Remember(new(name, row, version));
        return true;
    }

    private void Remember(Entry<string, byte[]>? entry)
    {
        if (StateOf(entry) is { FilledTicks: var filled } && filled > Now)
            Volatile.Write(ref _clockOrigin, filled - MonotonicTicks);
        _known = entry;
        Volatile.Write(ref _knownAt, BootClock.Micros());
    }
}
