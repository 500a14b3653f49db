using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Quorate.Client.Core;

namespace Quorate.Client;

internal sealed partial class ConnectedSet<T>
{
    public override IAsyncEnumerable<SetChange<T>> WatchAsync(CancellationToken cancellationToken = default) =>
        ReportedRows.WatchKeysAsync(rows, KeyRange.All, ReadItem, static change => change, cancellationToken);

    public override IAsyncEnumerable<WatchEvent<SetChange<T>>> WatchEventsAsync(
        WatchPosition? after = null,
        CancellationToken cancellationToken = default
    ) => RowWatchRun<SetChange<T>>.WatchAsync(rows, KeyRange.All, after, ChangeOf, cancellationToken);

    public override IAsyncEnumerable<IReadOnlySet<T>> FollowAsync(CancellationToken cancellationToken = default) =>
        ClientShortage.FollowAsync(rows.Client, FollowItemsAsync, cancellationToken);

    private async IAsyncEnumerable<IReadOnlySet<T>> FollowItemsAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var follow = await rows.FollowAsync(KeyRange.All, cancellationToken).ConfigureAwait(false);
        var items = new FollowedItems(new SameItem(this));
        while (true)
            if (ReadStates(await follow.TakeAsync(cancellationToken).ConfigureAwait(false), items) is { } state)
                yield return state;
    }

    private Decoded<T> ReadItem(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value) => Items.Read(key);

    private SetChange<T>? ChangeOf(in RowEvent change) => ReportedRows.KeyChangeOf(change, ReadItem, rows.Client);

    /// <summary>Applies changes, and returns the last complete snapshot among them, if any.</summary>
    private ImmutableHashSet<T>? ReadStates(ByteWriter events, FollowedItems items)
    {
        ImmutableHashSet<T>? state = null;
        for (var r = new ByteReader(events.Written); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            if (one.Kind == RowEventKind.Complete)
                state = items.ToImmutable();
            else if (one.Kind == RowEventKind.Removed)
                items.Remove(one.Key);
            else if (Items.Read(one.Key) is var read && read.Error is { } unreadable)
                rows.Client.LogSkipped(unreadable);
            else if (read.Value is { } item)
                items.Add(one.Key, item);
        }
        return state;
    }

    /// <summary>The items by their stored bytes. Several encodings can be read as one item, which stays as long as one of them.</summary>
    private sealed class FollowedItems(IEqualityComparer<T> comparer)
    {
        private readonly Dictionary<string, T> _stored = [];
        private readonly Dictionary<T, int> _encodings = new(comparer);
        private readonly ImmutableHashSet<T>.Builder _items = ImmutableHashSet.CreateBuilder(comparer);

        public void Add(ReadOnlySpan<byte> key, T item)
        {
            if (!_stored.TryAdd(Convert.ToBase64String(key), item))
                return;
            _encodings[item] = _encodings.GetValueOrDefault(item) + 1;
            _items.Add(item);
        }

        public void Remove(ReadOnlySpan<byte> key)
        {
            if (!_stored.Remove(Convert.ToBase64String(key), out var item) || !_encodings.Remove(item, out int encodings))
                return;
            if (encodings > 1)
                _encodings[item] = encodings - 1;
            else
                _items.Remove(item);
        }

        public ImmutableHashSet<T> ToImmutable() => _items.ToImmutable();
    }

    /// <summary>Compares items by their serialized bytes, as the members do, instead of by their own Equals.</summary>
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
