using System.Buffers.Binary;
using System.Threading.RateLimiting;
using Quorate.Client;

namespace Quorate.AspNetCore;

/// <summary>
/// The tokens that all instances have left, as an entry of a map: their number, and the time up to which the bucket was filled. That time
/// only moves forward, so each period counts once whichever instance's clock reports it first. The entry expires when the bucket must be
/// full, and a missing entry is a full bucket, so a wrong clock can block it for no longer than that.
/// </summary>
internal sealed class SharedBucket(QuorateMap<string, byte[]> map, string name, TokenBucketRateLimiterOptions options)
{
    private const int Length = 2 * sizeof(long);
    private static readonly TimeSpan s_maxRefillTime = TimeSpan.FromDays(365);
    private readonly long _periodTicks = options.ReplenishmentPeriod.Ticks;
    private volatile Entry<string, byte[]>? _known;
    private long _knownAt;

    /// <summary>Gets the tokens as of the last answer of the cluster, with those that were added since.</summary>
    public long Tokens => Fill(_known, Now).Tokens;

    /// <summary>Gets the time since the cluster last answered.</summary>
    public TimeSpan Age => TimeSpan.FromMicroseconds(ClientClock.Micros() - Volatile.Read(ref _knownAt));

    private static long Now => DateTimeOffset.UtcNow.UtcTicks;

    /// <summary>Gets the time until the bucket has this many tokens. It is negative if the bucket already has them.</summary>
    public TimeSpan TimeUntil(long tokens)
    {
        if (_known is not { Value.Length: Length } entry)
            return -Age;
        var (stored, filled) = Decode(entry.Value);
        return TimeSpan.FromTicks(Math.Min(filled + TimeToAdd(tokens - stored).Ticks - Now, TimeToAdd(options.TokenLimit).Ticks));
    }

    /// <summary>Takes tokens atomically.</summary>
    /// <param name="choose">Returns how many to take of those that there are; a negative number returns tokens. It may run again.</param>
    /// <returns>The number that was taken.</returns>
    public async Task<long> TakeAsync(Func<long, long> choose)
    {
        long until = ClientClock.Micros() + (long)BlockingMap.DefaultTimeout.TotalMicroseconds;
        var entry = _known; // the write fails if this is outdated
        for (bool isFresh = false; ; isFresh = true)
        {
            var (tokens, filled) = Fill(entry, Now);
            long taken = choose(tokens);
            if (taken == 0 ? isFresh : await TryWriteAsync(entry, tokens - taken, filled).ConfigureAwait(false))
                return taken;
            if (isFresh && ClientClock.Micros() > until)
                throw new QuorateUnavailableException(
                    $"The rate limiter \"{name}\" timed out, because too many instances are taking tokens at once. Try again."
                );
            entry = await map.GetAsync(name).ConfigureAwait(false);
            Remember(entry);
        }
    }

    private static (long Tokens, long Filled) Decode(byte[] row) =>
        (BinaryPrimitives.ReadInt64LittleEndian(row), BinaryPrimitives.ReadInt64LittleEndian(row.AsSpan(sizeof(long))));

    private TimeSpan TimeToAdd(long tokens) =>
        TimeSpan.FromTicks(
            (long)Math.Min(s_maxRefillTime.Ticks, Math.Ceiling(Math.Max(tokens, 0) / (double)options.TokensPerPeriod) * _periodTicks)
        );

    private async Task<bool> TryWriteAsync(Entry<string, byte[]>? before, long tokens, long filled)
    {
        byte[] row = new byte[Length];
        BinaryPrimitives.WriteInt64LittleEndian(row, Math.Min(tokens, options.TokenLimit));
        BinaryPrimitives.WriteInt64LittleEndian(row.AsSpan(sizeof(long)), filled);
        var ttl = TimeToAdd(options.TokenLimit);
        var writing =
            before is null ? map.TryAddAsync(name, row, ttl)
            : map is ConnectedMap<string, byte[]> connected ? connected.TryUpdateAsync(name, row, before.Version, ttl)
            : map.TryUpdateAsync(name, row, before.Version);
        if (await writing.ConfigureAwait(false) is not { } version)
            return false;
        Remember(new(name, row, version));
        return true;
    }

    private void Remember(Entry<string, byte[]>? entry)
    {
        _known = entry;
        Volatile.Write(ref _knownAt, ClientClock.Micros());
    }

    private (long Tokens, long Filled) Fill(Entry<string, byte[]>? entry, long now)
    {
        if (entry is not { Value.Length: Length })
            return (options.TokenLimit, now);
        var (tokens, filled) = Decode(entry.Value);
        long periods = Math.Max(0, (now - filled) / _periodTicks);
        long more = periods >= options.TokenLimit ? options.TokenLimit : periods * options.TokensPerPeriod;
        return (Math.Min(options.TokenLimit, tokens + more), filled + periods * _periodTicks);
    }
}
