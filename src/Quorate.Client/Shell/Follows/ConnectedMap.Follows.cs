using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Quorate.Client.Shell;

/// <summary>Watching a map, or a part of one.</summary>
internal sealed partial class ConnectedMap<TKey, TValue>
{
    /// <summary>As the members have them: strings by their characters' numbers.</summary>
    private static readonly IComparer<TKey> s_order =
        typeof(TKey) == typeof(string) ? (IComparer<TKey>)(object)StringComparer.Ordinal : Comparer<TKey>.Default;

    public override async IAsyncEnumerable<MapChange<TKey, TValue>> WatchAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var follow = await rows.FollowAsync(range, cancellationToken).ConfigureAwait(false);
        var changes = new List<MapChange<TKey, TValue>>();
        while (true)
        {
            ReadChanges(await follow.TakeAsync(cancellationToken).ConfigureAwait(false), changes);
            foreach (var change in changes) yield return change;
            changes.Clear();
        }
    }

    public override async IAsyncEnumerable<IReadOnlyDictionary<TKey, TValue>> FollowAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var follow = await rows.FollowAsync(range, cancellationToken).ConfigureAwait(false);
        var entries = ImmutableSortedDictionary.CreateBuilder<TKey, TValue>(s_order);
        while (true)
        {
            var news = await follow.TakeAsync(cancellationToken).ConfigureAwait(false);
            if (ReadStates(news, entries) is { } state) yield return state;
        }
    }

    public override async IAsyncEnumerable<Entry<TKey, TValue>?> FollowAsync(
        TKey key, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        byte[] only = KeyOf(key);
        var part = range.Has(only) ? new KeyRange(only, [.. only, 0], false) : KeyRange.All with { Last = [] };
        using var follow = await rows.FollowAsync(part, cancellationToken).ConfigureAwait(false);
        var changes = new List<MapChange<TKey, TValue>>();
        while (true)
        {
            bool isWhole = ReadChanges(await follow.TakeAsync(cancellationToken).ConfigureAwait(false), changes);
            if (isWhole) yield return changes.Count > 0 ? changes[^1].Entry : null;
            if (isWhole) changes.Clear();
        }
    }

    /// <summary>True: the last of them ends a version.</summary>
    private bool ReadChanges(ByteWriter news, List<MapChange<TKey, TValue>> changes)
    {
        bool isWhole = false;
        for (var r = new ByteReader(news.Written); !r.AtEnd;)
        {
            var one = RowNews.Read(ref r);
            isWhole = one.Kind == RowNewsKind.Whole;
            if (isWhole) continue;
            var key = keys.Read(one.Key);
            var entry = one.Kind == RowNewsKind.There ? ReadEntry(news, one.Key, one.Version, one.Value) : null;
            changes.Add(new MapChange<TKey, TValue>(key, entry, one.IsExisting));
        }
        return isWhole;
    }

    /// <summary>The last whole state that is told; null: none is.</summary>
    private ImmutableSortedDictionary<TKey, TValue>? ReadStates(
        ByteWriter news, ImmutableSortedDictionary<TKey, TValue>.Builder entries)
    {
        ImmutableSortedDictionary<TKey, TValue>? state = null;
        for (var r = new ByteReader(news.Written); !r.AtEnd;)
        {
            var one = RowNews.Read(ref r);
            if (one.Kind == RowNewsKind.Whole) state = entries.ToImmutable();
            else if (one.Kind == RowNewsKind.Gone) entries.Remove(keys.Read(one.Key));
            else entries[keys.Read(one.Key)] = rows.Values.Read<TValue>(news, one.Value);
        }
        return state;
    }
}

internal sealed partial class ConnectedVariable<T>
{
    public override IAsyncEnumerable<Versioned<T>?> FollowAsync(CancellationToken cancellationToken = default) =>
        map.FollowAsync("", cancellationToken);
}
