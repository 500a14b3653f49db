using System.Collections.Concurrent;

namespace Quorate.AspNetCore;

/// <summary>
/// Makes the read of an entry complete after the reads of tag markers that began before it. <c>HybridCache</c> sends both at once, and
/// ignores a tag's invalidation if the entry arrives first, which happens when they are in different partitions.
/// </summary>
internal sealed class TagReads(TimeSpan timeout)
{
    private const string MarkerPrefix = "__MSFT_HCT__";

    private readonly ConcurrentDictionary<Task, bool> _pending = new();

    /// <summary>Returns a task with the result of a read that has just begun.</summary>
    public Task<T> Order<T>(string key, Task<T> read, CancellationToken cancellationToken) =>
        key?.StartsWith(MarkerPrefix, StringComparison.Ordinal) == true ? Track(read)
        : _pending.IsEmpty ? read
        : AfterMarkersAsync(read, cancellationToken);

    /// <summary>The wait is bounded, because it includes markers of unrelated tags. A cancellation also ends the read.</summary>
    private async Task<T> AfterMarkersAsync<T>(Task<T> read, CancellationToken cancellationToken)
    {
        await Task.WhenAll(_pending.Keys).WaitAsync(timeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await read.ConfigureAwait(false);
    }

    /// <summary>The caller's continuation runs inside <c>SetResult</c>, so the read stays pending until the caller has the marker.</summary>
    private Task<T> Track<T>(Task<T> read)
    {
        var finished = new TaskCompletionSource<Task<T>>();
        var result = finished.Task.Unwrap();
        var delivery = read.ContinueWith(finished.SetResult, TaskScheduler.Default);
        _pending[delivery] = true;
        _ = delivery.ContinueWith(done => _pending.TryRemove(done, out _), TaskScheduler.Default);
        return result;
    }
}
