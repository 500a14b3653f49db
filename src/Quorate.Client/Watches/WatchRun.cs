using System.Runtime.CompilerServices;

namespace Quorate.Client;

/// <summary>One run of a watch with positions: from its start to its first gap (watches.md §5).</summary>
/// <param name="rows">The watched primitive.</param>
internal abstract class WatchRun<T>(DataRows rows, uint subject)
{
    private ulong _cluster;

    /// <summary>Gets a view that fails when its cluster is replaced.</summary>
    protected DataRows View { get; } = rows.InThisCluster().WithoutTimeout();

    /// <summary>Gets or sets why <see cref="ReadAsync"/> has ended. Unless the run sets another reason, the data was replaced.</summary>
    protected WatchGapReason GapReason { get; set; } = WatchGapReason.DataReplaced;

    /// <summary>Returns the events of consecutive runs, with a gap between each run and the next.</summary>
    public static async IAsyncEnumerable<WatchEvent<T>> ChainAsync(
        Func<WatchRun<T>> createRun,
        WatchPosition? after,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        // Calls with a token that can be canceled wait through outages, as a watch does once it has started.
        using var started = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        for (var token = cancellationToken; ; token = token.CanBeCanceled ? token : started.Token)
        {
            var run = createRun();
            var events = run.ReadAsync(after, token).GetAsyncEnumerator(token);
            await using (events.ConfigureAwait(false))
                while (await MoveNextInClusterAsync(events).ConfigureAwait(false))
                    yield return events.Current;
            yield return WatchEvent<T>.Gap(run.GapReason, run.PositionOfGap());
            after = null;
        }
    }

    /// <summary>Returns the events after a position, or from the existing entries on. The stream ends at a gap.</summary>
    protected abstract IAsyncEnumerable<WatchEvent<T>> ReadAsync(WatchPosition? after, CancellationToken cancellationToken);

    protected WatchPosition PositionAt(Core.FollowCursor[] cursors) => new(_cluster, subject, cursors);

    protected bool IsOfOtherCluster(WatchPosition position) => position.Cluster != _cluster;

    /// <summary>Returns a position without cursors in the cluster that the client uses now.</summary>
    private WatchPosition PositionOfGap() => new(View.Client.ClusterId, subject, []);

    /// <summary>Records the id of the cluster, which is known once a member has responded.</summary>
    protected void OnServed()
    {
        _cluster = View.Client.ClusterId;
        View.ThrowIfReplaced();
    }

    private static async ValueTask<bool> MoveNextInClusterAsync(IAsyncEnumerator<WatchEvent<T>> events)
    {
        try
        {
            return await events.MoveNextAsync().ConfigureAwait(false);
        }
        catch (QuorateClusterReplacedException)
        {
            return false; // the caller reports the gap
        }
    }
}
