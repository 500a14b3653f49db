using System.Runtime.CompilerServices;
using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>
/// Remembers the rows that a watch has reported, so that it can tell what each change replaced. It depends only on the sequence of events,
/// and is therefore right after a reconnect or a new listing, and with members of every release (primitives.md §6).
/// </summary>
internal sealed class ReportedRows
{
    private static readonly Comparer<byte[]> s_byBytes = Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));

    /// <summary>The values are kept as bytes, because the reader may modify an object that it has received.</summary>
    private readonly SortedDictionary<byte[], (long Version, byte[] Value)> _rows = new(s_byBytes);

    /// <summary>Records the change of a row, and returns the row as it was last reported, or null if it did not exist.</summary>
    public (long Version, byte[] Value)? Exchange(in RowEvent change)
    {
        byte[] key = change.Key.ToArray();
        bool existed = _rows.TryGetValue(key, out var before);
        if (change.Kind == RowEventKind.Present)
            _rows[key] = (change.Version, change.Value.ToArray());
        else
            _rows.Remove(key);
        return existed ? before : null;
    }

    /// <summary>
    /// Watches which rows exist, for a set or a multimap. It omits a row that is only written again, and logs one that cannot be read.
    /// </summary>
    public static async IAsyncEnumerable<TChange> WatchKeysAsync<T, TChange>(
        DataRows rows,
        KeyRange range,
        RowReader<Decoded<T>> read,
        Func<SetChange<T>, TChange> convert,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var follow = await rows.FollowAsync(range, cancellationToken).ConfigureAwait(false);
        var reported = new ReportedRows();
        while (true)
        {
            var events = await follow.TakeAsync(cancellationToken).ConfigureAwait(false);
            foreach (var change in reported.ReadKeyChanges(events, read, rows.Client))
                yield return convert(change);
        }
    }

    private List<SetChange<T>> ReadKeyChanges<T>(ByteWriter events, RowReader<Decoded<T>> read, PartitionClient client)
    {
        var changes = new List<SetChange<T>>();
        for (var r = new ByteReader(events.Written); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            bool exists = one.Kind == RowEventKind.Present;
            if (one.Kind == RowEventKind.Complete || Exchange(one).HasValue == exists)
                continue;
            if (KeyChangeOf(one, read, client) is { } change)
                changes.Add(change);
        }
        return changes;
    }

    /// <summary>Decodes the addition or removal of a row. If the row cannot be read, it logs that and returns null.</summary>
    public static SetChange<T>? KeyChangeOf<T>(in RowEvent change, RowReader<Decoded<T>> read, PartitionClient client)
    {
        var item = read(change.Key, change.Version, change.Value);
        if (item.Error is not { } unreadable)
            return new(item.Value, change.Kind == RowEventKind.Present, change.IsExisting);
        client.LogSkipped(unreadable);
        return null;
    }
}
