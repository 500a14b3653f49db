using System.Text;

namespace Quorate;

/// <summary>
/// Entries sorted by key: strings by their code points, which is the ordinal order but for characters outside the basic plane, anything
/// else by its value. Points in time come back as UTC, and a DateTime of unspecified kind counts as UTC.
/// </summary>
public abstract partial class QuorateMap<TKey, TValue> : QuorateData<QuorateMap<TKey, TValue>> where TKey : notnull
{
    /// <summary>Null: there is none.</summary>
    public virtual Task<Entry<TKey, TValue>?> GetAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public virtual async Task<TValue?> GetValueOrDefaultAsync(TKey key, CancellationToken cancellationToken = default) =>
        await GetAsync(key, cancellationToken).ConfigureAwait(false) is { } entry ? entry.Value : default;

    /// <summary>Answers with the new version. An entry that has a time to live keeps it, and it starts anew.</summary>
    public virtual Task<long> SetAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public virtual Task<long> SetAsync(TKey key, TValue value, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Null: there is one already.</summary>
    public virtual Task<long?> TryAddAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public virtual Task<long?> TryAddAsync(TKey key, TValue value, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Null: it has another version, or is gone.</summary>
    public virtual Task<long?> TryUpdateAsync(TKey key, TValue value, long version, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Reads, changes, writes, again until nobody came in between. The change may run several times; null: there is no entry yet.
    /// </summary>
    public virtual Task<Entry<TKey, TValue>> UpdateAsync(
        TKey key, Func<Entry<TKey, TValue>?, TValue> change, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Starts its time anew without sending the value; false: it is gone.</summary>
    public virtual Task<bool> ExpireAfterAsync(TKey key, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>False: there was none.</summary>
    public virtual Task<bool> RemoveAsync(TKey key, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>False: it has another version, or is gone.</summary>
    public virtual Task<bool> TryRemoveAsync(TKey key, long version, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>An entry that is there while this process lives, until disposed: after a lost session it comes back by itself.</summary>
    public virtual Task<IAsyncDisposable> RegisterAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>The view of the part that begins with this key. Through it nothing else is read, written or removed.</summary>
    public virtual QuorateMap<TKey, TValue> From(TKey first) => throw new NotSupportedException();

    /// <summary>The view of the part before this key, which is not in it.</summary>
    public virtual QuorateMap<TKey, TValue> Until(TKey last) => throw new NotSupportedException();

    /// <summary>The view that is read from its last entry backwards.</summary>
    public virtual QuorateMap<TKey, TValue> Descending() => throw new NotSupportedException();

    /// <summary>In pages, in order. LINQ does the rest: FirstOrDefaultAsync, Take, ToDictionaryAsync.</summary>
    public virtual IAsyncEnumerable<Entry<TKey, TValue>> ReadAllAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public virtual Task<long> CountAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

public static class QuorateMapExtensions
{
    /// <summary>The view of every key that begins so.</summary>
    public static QuorateMap<string, TValue> StartingWith<TValue>(this QuorateMap<string, TValue> map, string prefix)
    {
        ArgumentNullException.ThrowIfNull(map);
        ArgumentNullException.ThrowIfNull(prefix);
        if (prefix.Length == 0) return map;
        var from = map.From(prefix);
        return Following(prefix) is { } next ? from.Until(next) : from;
    }

    /// <summary>The first string behind all that begin so; null: there is none.</summary>
    private static string? Following(string prefix)
    {
        while (prefix.Length > 0 && Rune.DecodeLastFromUtf16(prefix, out var last, out int length) == System.Buffers.OperationStatus.Done)
        {
            prefix = prefix[..^length];
            if (last.Value == 0x10ffff) continue; // nothing comes behind it
            return prefix + new Rune(last.Value == 0xd7ff ? 0xe000 : last.Value + 1); // surrogates are no characters
        }
        return null;
    }
}
