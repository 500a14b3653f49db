using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>Watches and follows a map or a range of it.</summary>
internal sealed partial class ConnectedMap<TKey, TValue>
{
    public override IAsyncEnumerable<MapChange<TKey, TValue>> WatchAsync(CancellationToken cancellationToken = default) =>
        WatchAsync(withPrevious: false, cancellationToken);

    public override IAsyncEnumerable<MapChange<TKey, TValue>> WatchWithPreviousAsync(CancellationToken cancellationToken = default) =>
        WatchAsync(withPrevious: true, cancellationToken);

    public override IAsyncEnumerable<WatchEvent<MapChange<TKey, TValue>>> WatchEventsAsync(
        WatchPosition? after = null,
        CancellationToken cancellationToken = default
    ) => RowWatchRun<MapChange<TKey, TValue>>.WatchAsync(rows, range, after, ChangeOf, cancellationToken);

    private async IAsyncEnumerable<MapChange<TKey, TValue>> WatchAsync(
        bool withPrevious,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var follow = await rows.FollowAsync(range, cancellationToken).ConfigureAwait(false);
        var changes = new List<MapChange<TKey, TValue>>();
        var reported = withPrevious ? new ReportedRows() : null;
        while (true)
        {
            ReadChanges(await follow.TakeAsync(cancellationToken).ConfigureAwait(false), changes, reported);
            foreach (var change in changes)
                yield return change;
            changes.Clear();
        }
    }

    public override IAsyncEnumerable<IReadOnlyDictionary<TKey, TValue>> FollowAsync(CancellationToken cancellationToken = default) =>
        ClientShortage.FollowAsync(client, FollowEntriesAsync, cancellationToken);

    private async IAsyncEnumerable<IReadOnlyDictionary<TKey, TValue>> FollowEntriesAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var follow = await rows.FollowAsync(range, cancellationToken).ConfigureAwait(false);
        var entries = new FollowedMap<TKey, TValue>.Builder(keys.Order);
        while (true)
        {
            var events = await follow.TakeAsync(cancellationToken).ConfigureAwait(false);
            if (ReadStates(events, entries) is { } state)
                yield return state;
        }
    }

    public override IAsyncEnumerable<Entry<TKey, TValue>?> FollowAsync(TKey key, CancellationToken cancellationToken = default) =>
        ClientShortage.FollowAsync(client, token => FollowEntryAsync(key, token), cancellationToken);

    private async IAsyncEnumerable<Entry<TKey, TValue>?> FollowEntryAsync(
        TKey key,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        byte[] only = keys.BytesOf(key);
        var part = range.Contains(only) ? new KeyRange(only, [.. only, 0], false) : KeyRange.All with { Last = [] };
        using var follow = await rows.ForKey(only).FollowAsync(part, cancellationToken).ConfigureAwait(false);
        var changes = new List<MapChange<TKey, TValue>>();
        while (true)
        {
            bool isWhole = ReadChanges(await follow.TakeAsync(cancellationToken).ConfigureAwait(false), changes);
            if (isWhole)
            {
                yield return changes.Count > 0 ? changes[^1].Entry : null;
                changes.Clear();
            }
        }
    }

    /// <summary>Decodes changes. Returns true if the last one completes a version.</summary>
    private bool ReadChanges(ByteWriter events, List<MapChange<TKey, TValue>> changes, ReportedRows? reported = null)
    {
        bool isWhole = false;
        for (var r = new ByteReader(events.Written); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            isWhole = one.Kind == RowEventKind.Complete;
            if (isWhole || ChangeOf(one) is not { } change)
                continue;
            if (reported?.Exchange(one) is { } before)
                change = change with { Previous = DecodeEntry(change.Key, before.Version, before.Value) };
            changes.Add(change);
        }
        return isWhole;
    }

    /// <summary>Decodes a change, or returns null if its key cannot be read.</summary>
    private MapChange<TKey, TValue>? ChangeOf(in RowEvent change) =>
        TryReadKey(change.Key, out var key)
            ? new(key, change.Kind == RowEventKind.Present ? DecodeEntry(key, change.Version, change.Value) : null, change.IsExisting)
            : null;

    /// <summary>Applies changes, and returns the last complete snapshot among them, if any.</summary>
    private IReadOnlyDictionary<TKey, TValue>? ReadStates(ByteWriter events, FollowedMap<TKey, TValue>.Builder entries)
    {
        IReadOnlyDictionary<TKey, TValue>? state = null;
        for (var r = new ByteReader(events.Written); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            if (one.Kind == RowEventKind.Complete)
                state = entries.ToImmutable();
            if (one.Kind == RowEventKind.Complete || !TryReadKey(one.Key, out var key))
                continue;
            if (one.Kind == RowEventKind.Removed)
                entries.Remove(key);
            else if (entries.Set(key, ValueOf(key, one.Value)) is { } unreadable)
                client.LogSkipped(unreadable);
        }
        return state;
    }

    /// <summary>A stream that never ends has no place to throw for a key of another type, so it logs the key.</summary>
    private bool TryReadKey(ReadOnlySpan<byte> bytes, [MaybeNullWhen(false)] out TKey key)
    {
        var read = rows.ReadKey(keys, bytes);
        if (read.Error is { } unreadable)
            client.LogSkipped(unreadable);
        return read.TryGet(out key);
    }
}
