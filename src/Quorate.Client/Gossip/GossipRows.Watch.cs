using System.Runtime.CompilerServices;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Watches for changes. Positions are local to a member, so after a failover all entries are compared again.</summary>
internal sealed partial class GossipRows
{
    private static readonly IComparer<byte[]> s_order = Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));

    /// <summary>Returns each existing entry, and then each entry that has changed. An entry without siblings was removed.</summary>
    public async IAsyncEnumerable<(byte[] Key, byte[] Siblings)> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var reported = new SortedDictionary<byte[], byte[]>(s_order);
        long position = 0;
        while (true)
        {
            byte[] answer = await WaitAsync(position, cancellationToken).ConfigureAwait(false);
            var changes = ReadChanges(answer, out position, out bool isLost);
            if (isLost)
            {
                var gone = new SortedSet<byte[]>(reported.Keys, s_order);
                await foreach (var entry in ListAsync(cancellationToken, isWatching: true).ConfigureAwait(false))
                {
                    gone.Remove(entry.Key);
                    if (IsChanged(reported, entry))
                        yield return entry;
                }
                changes.AddRange(gone.Select(static key => (key, Array.Empty<byte>())));
            }
            foreach (var change in changes)
                if (IsChanged(reported, change))
                    yield return change;
        }
    }

    /// <summary>Returns the siblings of one entry, now and after each change.</summary>
    public async IAsyncEnumerable<byte[]> FollowAsync(byte[] key, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        byte[]? reported = null;
        for (long position = 0; ; )
        {
            ReadChanges(await WaitAsync(position, cancellationToken).ConfigureAwait(false), out position, out _);
            byte[] siblings = await ReadAsync(key, cancellationToken, isWatching: true).ConfigureAwait(false);
            byte[] dots = DotsOf(siblings);
            if (reported is not null && dots.AsSpan().SequenceEqual(reported))
                continue;
            reported = dots;
            yield return siblings;
        }
    }

    /// <summary>Returns the value of a single-entry primitive, now and after each change.</summary>
    public async IAsyncEnumerable<T> FollowAsync<T>(Func<byte[], T> read, [EnumeratorCancellation] CancellationToken cancellationToken)
        where T : struct, IEquatable<T>
    {
        T? reported = null;
        await foreach (byte[] siblings in FollowAsync([], cancellationToken).ConfigureAwait(false))
        {
            var value = read(siblings);
            if (reported is { } before && before.Equals(value))
                continue;
            reported = value;
            yield return value;
        }
    }

    private Task<byte[]> WaitAsync(long position, CancellationToken cancellationToken) =>
        SendAsync(
            GossipFrame.Watch,
            [],
            w =>
            {
                w.Int64(position);
                w.Int32(_group.WatchMillis);
            },
            cancellationToken,
            isWatching: true
        );

    private static List<(byte[] Key, byte[] Siblings)> ReadChanges(byte[] answer, out long position, out bool isLost)
    {
        var r = new ByteReader(answer);
        position = r.Int64();
        isLost = r.Bool();
        var changes = new List<(byte[], byte[])>();
        for (int left = r.Count(2 * sizeof(int)); left > 0; left--)
            changes.Add((r.Sized().ToArray(), r.Sized().ToArray()));
        return changes;
    }

    private static bool IsChanged(SortedDictionary<byte[], byte[]> reported, (byte[] Key, byte[] Siblings) entry)
    {
        if (entry.Siblings.Length == 0)
            return reported.Remove(entry.Key);
        byte[] dots = DotsOf(entry.Siblings);
        if (reported.TryGetValue(entry.Key, out byte[]? before) && before.AsSpan().SequenceEqual(dots))
            return false;
        reported[entry.Key] = dots;
        return true;
    }

    /// <summary>Gets the dots, which identify the writes that created the siblings.</summary>
    private static byte[] DotsOf(byte[] siblings)
    {
        var dots = new ByteWriter(16);
        for (var r = new ByteReader(siblings); !r.AtEnd && r.Ok; r.Sized())
        {
            dots.Bytes(r.Bytes(16));
            r.Int64();
        }
        return dots.Written.ToArray();
    }
}
