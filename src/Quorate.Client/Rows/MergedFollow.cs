using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>Follows a range in all partitions of a group that is partitioned by key (keys.md §5).</summary>
/// <param name="begin">Starts the follow in the partition with an index.</param>
/// <param name="isResumed">Whether the follows resume from cursors, and list nothing.</param>
internal sealed class MergedFollow(int partitions, Func<int, FollowedRows> begin, bool isResumed) : IRowFollow
{
    /// <summary>The number of partitions that are listed at a time. Each of them buffers whole pages.</summary>
    private const int MaxListing = 2;

    /// <summary>The size after which a batch takes no further partition's events.</summary>
    private const int BatchBytes = 256 * 1024;

    private readonly FollowMerge _merge = new(partitions, isResumed);
    private readonly List<FollowedRows> _follows = [];

    /// <summary>The pending call of each partition. They stay pending between two calls of the reader, who uses one token.</summary>
    private readonly Task<ByteWriter>?[] _taking = new Task<ByteWriter>?[partitions];

    /// <summary>The partition whose events are taken next, so that all get their turn.</summary>
    private int _next;

    public int Partitions => partitions;

    public IReadOnlyList<FollowedRows> Parts => _follows;

    public async ValueTask<ByteWriter> TakeAsync(CancellationToken cancellationToken)
    {
        _merge.Output.Trim(BatchBytes / 4);
        _merge.Output.Clear();
        while (_merge.Output.Length == 0)
        {
            while (_follows.Count < Math.Min(partitions, _merge.Listed + MaxListing))
                _follows.Add(begin(_follows.Count));
            for (int i = 0; i < _follows.Count; i++)
                if (_merge.Wants(i))
                    _taking[i] ??= _follows[i].TakeAsync(cancellationToken).AsTask();
            await Task.WhenAny(_taking.OfType<Task>()).ConfigureAwait(false);
            for (int left = partitions; left > 0 && _merge.Output.Length < BatchBytes; left--, _next = (_next + 1) % partitions)
            {
                if (_taking[_next] is not { IsCompleted: true } taken)
                    continue;
                _taking[_next] = null;
                var events = await taken.ConfigureAwait(false);
                _merge.Add(_next, events.Written);
                events.Trim(FollowedRows.MinCredit);
            }
        }
        return _merge.Output;
    }

    public void Dispose()
    {
        foreach (var follow in _follows)
            follow.Dispose();
        foreach (var abandoned in _taking.OfType<Task>())
            CrossPartitionTransactions.Observe(abandoned);
    }
}
