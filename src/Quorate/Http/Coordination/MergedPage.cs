using System.Diagnostics;
using Quorate.Client;
using Quorate.Http.Data;

namespace Quorate.Http.Coordination;

/// <summary>Items of one partition in the order of their positions, the position to continue from, and the number examined.</summary>
internal sealed record PartialPage<T>(IReadOnlyList<(byte[] Position, T Item)> Items, byte[] Next, int Examined);

/// <summary>
/// Merges the listings of many partitions into one page. It reads a bounded amount, so a search can return a short page that has a
/// successor. A partition that does not respond is reported, and does not hide the others.
/// </summary>
/// <param name="read">Reads from a position on, up to about the specified number of items.</param>
internal sealed class MergedPage<T>(
    int limit,
    PartialReads reads,
    Func<PartitionSessions, byte[], int, CancellationToken, Task<PartialPage<T>>> read
)
{
    /// <summary>The number of reads that may follow the first read of each partition.</summary>
    public const int MaxRefills = 64;

    private const int MinShare = 8;

    private readonly Comparer<byte[]> _order = Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));
    private readonly List<(byte[] Position, T Item)> _found = [];
    private readonly Dictionary<PartitionSessions, byte[]> _unread = [];

    public List<T> Items { get; } = [];
    public byte[] Next { get; private set; } = [];
    public int Reads { get; private set; }
    public long Examined { get; private set; }

    public async Task FillAsync(IReadOnlyList<PartitionSessions> partitions, byte[] from)
    {
        int share = Math.Min(limit, Math.Max(MinShare, 2 * limit / partitions.Count));
        var firstReads = partitions.Select(partition => ReadAsync(partition, from, share));
        foreach (var first in await Task.WhenAll(firstReads).ConfigureAwait(false))
            Add(first);
        var time = Stopwatch.StartNew();
        for (int refills = 0; _unread.Count > 0; refills++)
        {
            // Only the items before the lowest unread position are known to have no gaps.
            var (partition, lowest) = _unread.MinBy(static unread => unread.Value, _order);
            int missing = limit - _found.Count(found => _order.Compare(found.Position, lowest) < 0);
            if (missing <= 0 || refills == MaxRefills || time.ElapsedMilliseconds > PartialReads.TimeoutMillis)
            {
                Next = lowest;
                break;
            }
            Add(await ReadAsync(partition, lowest, missing).ConfigureAwait(false));
        }
        Cut();
    }

    /// <summary>Ends the page. Equal names in several groups have the same position, so they stay on one page.</summary>
    private void Cut()
    {
        byte[] last = [];
        foreach (var (position, item) in _found.OrderBy(static found => found.Position, _order))
        {
            if (Next.Length > 0 && _order.Compare(position, Next) >= 0)
                return;
            if (Items.Count >= limit && _order.Compare(position, last) > 0)
            {
                Next = position;
                return;
            }
            Items.Add(item);
            last = position;
        }
    }

    private void Add(Outcome outcome)
    {
        Reads++;
        _unread.Remove(outcome.Partition);
        if (outcome.Page is not { } page)
            return;
        Examined += page.Examined;
        _found.AddRange(page.Items);
        if (page.Next.Length > 0)
            _unread[outcome.Partition] = page.Next;
    }

    private async Task<Outcome> ReadAsync(PartitionSessions partition, byte[] from, int max) =>
        new(
            partition,
            await reads.TryAsync(partition.Group, partition.Number, token => read(partition, from, max, token)).ConfigureAwait(false)
        );

    private sealed record Outcome(PartitionSessions Partition, PartialPage<T>? Page);
}
