using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Quorate.Client.Shell;

internal sealed partial class ConnectedSet<T>
{
    public override async IAsyncEnumerable<IReadOnlySet<T>> FollowAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var follow = await rows.FollowAsync(KeyRange.All, cancellationToken).ConfigureAwait(false);
        var items = ImmutableHashSet.CreateBuilder<T>(new SameItem(this));
        while (true)
            if (ReadStates(await follow.TakeAsync(cancellationToken).ConfigureAwait(false), items) is { } state) yield return state;
    }

    /// <summary>The last whole state that is told; null: none is.</summary>
    private ImmutableHashSet<T>? ReadStates(ByteWriter news, ImmutableHashSet<T>.Builder items)
    {
        ImmutableHashSet<T>? state = null;
        for (var r = new ByteReader(news.Written); !r.AtEnd;)
        {
            var one = RowNews.Read(ref r);
            if (one.Kind == RowNewsKind.Whole) state = items.ToImmutable();
            else if (one.Kind == RowNewsKind.Gone) items.Remove(_items.Read(news, one.Key));
            else items.Add(_items.Read(news, one.Key));
        }
        return state;
    }

    /// <summary>Items are the same when the members cannot tell them apart, whatever their type thinks of it.</summary>
    private sealed class SameItem(ConnectedSet<T> set) : IEqualityComparer<T>
    {
        public bool Equals(T? x, T? y) =>
            x is null || y is null ? x is null && y is null : set.KeyOf(x).AsSpan().SequenceEqual(set.KeyOf(y));

        public int GetHashCode([DisallowNull] T obj)
        {
            var hash = default(HashCode);
            hash.AddBytes(set.KeyOf(obj));
            return hash.ToHashCode();
        }
    }
}

internal sealed partial class ConnectedTree<T>
{
    public override IAsyncEnumerable<MapChange<string, T>> WatchAsync(string path, CancellationToken cancellationToken = default) =>
        new ConnectedMap<string, T>(client, rows, PathKeys.Instance, KeyRange.Under(PathKeys.Bytes(path))).WatchAsync(cancellationToken);
}
