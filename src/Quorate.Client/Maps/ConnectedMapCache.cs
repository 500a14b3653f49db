using System.Diagnostics.CodeAnalysis;
using Quorate.Client.Core;
using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>
/// Keeps the results of linearizable reads until they are too old or their keys are marked as changed (primitives.md §19). No guarantee
/// depends on the watch, which only makes the changes of other clients visible sooner.
/// </summary>
internal sealed class ConnectedMapCache<TKey, TValue> : QuorateMapCache<TKey, TValue>
    where TKey : notnull
{
    private static readonly Task<Entry<TKey, TValue>?> s_absent = Task.FromResult<Entry<TKey, TValue>?>(null);

    [ThreadStatic]
    private static ByteWriter? t_key;

    private readonly ConnectedMap<TKey, TValue> _map;
    private readonly KeyFormat<TKey> _keys;
    private readonly KeyRange _range;
    private readonly TimeSpan _maxStaleness;
    private readonly ChangeMarks _marks;
    private readonly int _mapHash;
    private readonly Task _watching;

    [SuppressMessage("Usage", "CA2213", Justification = "It has no timer, and a second disposal must be able to cancel it.")]
    private readonly CancellationTokenSource _disposed = new();

    /// <param name="map">A view with linearizable reads.</param>
    public ConnectedMapCache(ConnectedMap<TKey, TValue> map, KeyFormat<TKey> keys, KeyRange range, MapCacheOptions options)
    {
        if (!DataRows.IsTimeout(options.MaxStaleness) || options.MaxBytes <= 0)
            throw new ArgumentOutOfRangeException(nameof(options), "MaxStaleness must be from 1 ms to 1 day, and MaxBytes positive.");
        if (map.Rows.IsFenced)
            throw new InvalidOperationException($"A fenced view of {map.Rows} cannot be cached, because only members check its fence.");
        (_map, _keys, _range, _maxStaleness) = (map, keys, range, options.MaxStaleness);
        (_marks, _mapHash) = (map.Rows.Client.StartChangeMarks(), ChangeMarks.HashOf(map.Name));
        Reads = new(options.MaxBytes);
        _watching = ClientShortage.RunAsync(map.Rows.Client, () => WatchAsync(_disposed.Token), CancellationToken.None);
    }

    public CachedReads<Entry<TKey, TValue>?> Reads { get; }

    public override Task<Entry<TKey, TValue>?> GetAsync(TKey key, CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(_disposed.IsCancellationRequested, this);
        if (cancellationToken.IsCancellationRequested)
            return Task.FromCanceled<Entry<TKey, TValue>?>(cancellationToken);
        var bytes = Encode(key);
        if (!_range.Contains(bytes))
            return s_absent;
        CallbackScope.Current?.OnRead(_map.Rows, bytes);
        int hash = ChangeMarks.HashOf(_mapHash, bytes);
        long mark = _marks.Of(_mapHash, hash);
        long now = BootClock.Micros();
        if (Reads.Find(hash) is not { } read || !read.Answers(bytes, mark, now))
        {
            var added = new CachedRead<Entry<TKey, TValue>?>(bytes.ToArray(), mark, now + (long)_maxStaleness.TotalMicroseconds);
            if (ReferenceEquals(read = Reads.Add(hash, added, now), added))
                _ = LoadAsync(key, hash, added);
        }
        return read.Result.Task.WaitAsync(cancellationToken);
    }

    public override async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync().ConfigureAwait(false);
        await _watching.ConfigureAwait(false);
        Reads.Clear();
    }

    /// <summary>Encodes a key into a buffer that is valid until this thread encodes the next one.</summary>
    private ReadOnlySpan<byte> Encode(TKey key)
    {
        var buffer = t_key ??= new ByteWriter();
        buffer.Trim(4 * 1024);
        buffer.Clear();
        _keys.Write(key, buffer);
        return buffer.Written;
    }

    /// <summary>Reads for all callers that wait for the key, so the token of one of them must not cancel it.</summary>
    private async Task LoadAsync(TKey key, int hash, CachedRead<Entry<TKey, TValue>?> read)
    {
        try
        {
            var (entry, bytes) = await _map.GetWithSizeAsync(key, read.Key).ConfigureAwait(false);
            Reads.AddValue(hash, read, bytes);
            read.Result.SetResult(entry);
        }
        catch (Exception failure)
        {
            read.Result.SetException(failure);
        }
    }

    private async Task WatchAsync(CancellationToken cancellationToken)
    {
        string? lastFailure = null;
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                using var follow = await _map.Rows.FollowAsync(_range, cancellationToken, isListed: false).ConfigureAwait(false);
                while (true)
                    MarkChanges(await follow.TakeAsync(cancellationToken).ConfigureAwait(false));
            }
            catch (Exception ended) when (ended is QuorateException or InvalidOperationException or OperationCanceledException)
            {
                // The next reads go to the cluster, and report a lasting cause, such as a revoked permission, to their callers.
                _marks.Advance(_mapHash);
                if (ended is ObjectDisposedException or OperationCanceledException)
                    return;
                if (lastFailure != ended.Message)
                    _map.Rows.Client.LogWork(
                        Severity.Warning,
                        $"the cache of {_map.Rows} cannot watch for changes, and will retry: {ended.Message}"
                    );
                lastFailure = ended.Message;
            }
            await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void MarkChanges(ByteWriter events)
    {
        for (var r = new ByteReader(events.Written); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            if (one.Kind is RowEventKind.Present or RowEventKind.Removed)
                _marks.Advance(ChangeMarks.HashOf(_mapHash, one.Key));
            else if (one.Kind == RowEventKind.Missed) // the watch has begun, or has skipped changes
                _marks.Advance(_mapHash);
        }
    }
}
