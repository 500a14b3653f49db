using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;
using Quorate.Client;
using Quorate.Wire.Platform;

namespace Quorate.AspNetCore;

/// <summary>Implements .NET's distributed cache interfaces over a map whose entries have a time to live.</summary>
internal sealed class QuorateCache(BlockingMap map, long? sizeLimit, TimeSpan timeout)
#if NET9_0_OR_GREATER
    : IBufferDistributedCache
#else
    : IDistributedCache
#endif
{
    private readonly RecentRenewals _renewals = new();
    private readonly TagReads _tagReads = new(timeout);

    private DateTimeOffset Now => map.TestTime ?? DateTimeOffset.UtcNow;

    public byte[]? Get(string key) => Blocking.Run(() => ReadAsync(key, null, isArray: true, default));

    public Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        _tagReads.Order(key, ReadAsync(key, null, isArray: true, token), token);

    public bool TryGet(string key, IBufferWriter<byte> destination)
    {
        ArgumentNullException.ThrowIfNull(destination);
        return Blocking.Run(() => ReadAsync(key, destination, isArray: false, default)) is not null;
    }

    public async ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        return await _tagReads.Order(key, ReadAsync(key, destination, isArray: false, token), token).ConfigureAwait(false) is not null;
    }

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        Blocking.Run(() => WriteAsync(key, AsSequence(value), options, default));

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        WriteAsync(key, AsSequence(value), options, token);

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        Blocking.Run(() => WriteAsync(key, value, options, default));

    public ValueTask SetAsync(
        string key,
        ReadOnlySequence<byte> value,
        DistributedCacheEntryOptions options,
        CancellationToken token = default
    ) => new(WriteAsync(key, value, options, token));

    public void Refresh(string key) => Blocking.Run(() => ReadAsync(key, null, isArray: false, default));

    public Task RefreshAsync(string key, CancellationToken token = default) => ReadAsync(key, null, isArray: false, token);

    public void Remove(string key) => Blocking.Run(() => map.RemoveAsync(key, default));

    public Task RemoveAsync(string key, CancellationToken token = default) => map.RemoveAsync(key, token);

    private static ReadOnlySequence<byte> AsSequence(byte[] value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return new ReadOnlySequence<byte>(value);
    }

    /// <summary>
    /// Reads an entry and renews its sliding expiration. Returns null if it is missing, and an empty array unless
    /// <paramref name="isArray"/> is set.
    /// </summary>
    private async Task<byte[]?> ReadAsync(string key, IBufferWriter<byte>? into, bool isArray, CancellationToken cancellationToken)
    {
        var found = await map.FindAsync(key, cancellationToken).ConfigureAwait(false);
        if (found is null)
            return null;
        var expiry = CacheExpiration.Read(BlockingMap.ValueOf(found, out long version), out var value)
            ?? throw new QuorateException(
                $"Cannot read the entry \"{key}\" of {map}: it is not a cache entry. Use a separate map for the cache."
            );
        bool isOver = expiry.IsExpired(Now, out long left);
        if (!isOver)
            into?.Write(value);
        byte[] array = isArray ? value.ToArray() : [];
        found.Recycle();
        if (isOver)
            return null;
        if (expiry.SlidingMillis > 0 && (map.TestTime is not null || _renewals.IsDue(key, expiry.GraceMillis)))
        {
            long askedAt = BootClock.Micros();
            await map.ExpireAfterAsync(key, version, left, cancellationToken).ConfigureAwait(false);
            _renewals.Add(key, askedAt);
        }
        return array;
    }

    private async Task<bool> WriteAsync(
        string key,
        ReadOnlySequence<byte> value,
        DistributedCacheEntryOptions options,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        var expiry = CacheExpiration.Of(options, Now, out long left);
        long askedAt = BootClock.Micros();
        for (bool isStored = false; !isStored; )
        {
            var call = map.Begin(key, out int keyLength);
            expiry.Write(call.Bytes);
            foreach (var part in value)
                call.Bytes.Bytes(part.Span);
            isStored = await (
                sizeLimit is { } limit
                    ? map.TrySetBoundedAsync(call, keyLength, left, limit, askedAt, cancellationToken)
                    : map.SetAsync(call, keyLength, left, condition: default, cancellationToken)
            ).ConfigureAwait(false);
        }
        if (expiry.SlidingMillis > 0)
            _renewals.Add(key, askedAt);
        return true;
    }
}
