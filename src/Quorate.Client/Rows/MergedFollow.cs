using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>Follows a range in all partitions of a group that is partitioned by key (keys.md §5).</summary>
internal sealed class MergedFollow(FollowedRows[] follows) : IRowFollow
{
    private const int KeptBytes = 64 * 1024;

    private readonly FollowMerge _merge = new(follows.Length);

    /// <summary>The pending call of each partition. They stay pending between two calls of the reader, who uses one token.</summary>
    private readonly Task<ByteWriter>?[] _taking = new Task<ByteWriter>?[follows.Length];

    private bool _hasStarted;

    public async ValueTask<ByteWriter> TakeAsync(CancellationToken cancellationToken)
    {
        _merge.Output.Trim(KeptBytes);
        _merge.Output.Clear();
        while (_merge.Output.Length == 0)
        {
            for (int i = 0; i < follows.Length; i++)
                if (_merge.Wants(i)) _taking[i] ??= follows[i].TakeAsync(cancellationToken).AsTask();

            // Nothing is delivered until every partition has answered, so that an outage is not taken for a smaller map.
            var pending = _taking.OfType<Task>();
            await (_hasStarted ? Task.WhenAny(pending) : Task.WhenAll(pending)).ConfigureAwait(false);
            _hasStarted = true;
            for (int i = 0; i < follows.Length; i++)
            {
                if (_taking[i] is not { IsCompleted: true } taken) continue;
                _taking[i] = null;
                _merge.Add(i, (await taken.ConfigureAwait(false)).Written);
            }
        }
        return _merge.Output;
    }

    public void Dispose()
    {
        foreach (var follow in follows) follow.Dispose();
        foreach (var abandoned in _taking.OfType<Task>()) CrossPartitionTransactions.Observe(abandoned);
    }
}
