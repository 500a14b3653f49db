using System.Runtime.CompilerServices;
using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>Decodes the change of a row, or returns null if the watch omits it.</summary>
internal delegate T? ChangeReader<T>(in RowEvent change)
    where T : class;

/// <summary>Watches a range of rows with positions, in all partitions that hold them.</summary>
internal sealed class RowWatchRun<T>(DataRows rows, KeyRange range, uint subject, ChangeReader<T> read) : WatchRun<T>(rows, subject)
    where T : class
{
    private FollowCursor[] _cursors = [];
    private bool _isSynchronized;

    /// <summary>Returns the events after a position, or the existing rows and then their changes.</summary>
    public static IAsyncEnumerable<WatchEvent<T>> WatchAsync(
        DataRows rows,
        KeyRange range,
        WatchPosition? after,
        ChangeReader<T> read,
        CancellationToken cancellationToken
    )
    {
        uint subject = WatchPosition.SubjectOf(rows, range, after);
        return ChainAsync(() => new RowWatchRun<T>(rows, range, subject, read), after, cancellationToken);
    }

    protected override async IAsyncEnumerable<WatchEvent<T>> ReadAsync(
        WatchPosition? after,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        if (after is not null && !await MayResumeAsync(after, cancellationToken).ConfigureAwait(false))
            yield break;
        using var follow = await View.FollowAsync(range, cancellationToken, cursors: after?.Cursors ?? []).ConfigureAwait(false);
        _isSynchronized = after is not null;
        _cursors = after is null ? new FollowCursor[follow.Partitions] : [.. after.Cursors];
        while (GapReason != WatchGapReason.HistoryUnavailable)
        {
            var events = await follow.TakeAsync(cancellationToken).ConfigureAwait(false);
            OnServed();
            for (int offset = 0; offset < events.Length && GapReason != WatchGapReason.HistoryUnavailable; )
                if (Read(events, ref offset) is { } next)
                    yield return next;
        }
    }

    /// <summary>Checks a position. The read also makes the members catch up with it, if it is one of this cluster.</summary>
    private async Task<bool> MayResumeAsync(WatchPosition after, CancellationToken cancellationToken)
    {
        await View.CheckPartitionsAsync(cancellationToken).ConfigureAwait(false);
        OnServed();
        if (IsOfOtherCluster(after))
            return false;
        if (after.Cursors.Length == 0)
            GapReason = WatchGapReason.HistoryUnavailable; // the caller has only some of the existing entries
        return after.Cursors.Length > 0;
    }

    /// <summary>Decodes one event at a time, because each position has a copy of all cursors.</summary>
    private WatchEvent<T>? Read(ByteWriter events, ref int offset)
    {
        var r = new ByteReader(events.Written[offset..]);
        var one = RowEvent.Read(ref r);
        offset += r.Position;
        if (one.Cursor is { } cursor)
            _cursors[one.Partition] = cursor;
        switch (one.Kind)
        {
            case RowEventKind.Present or RowEventKind.Removed when read(one) is { } change:
                return EventOf(WatchEventKind.Change, change);
            case RowEventKind.Complete when !_isSynchronized:
                _isSynchronized = true;
                return EventOf(WatchEventKind.Synchronized);
            case RowEventKind.Progress when _isSynchronized:
                return EventOf(WatchEventKind.Progress);
            case RowEventKind.Missed:
                GapReason = WatchGapReason.HistoryUnavailable;
                return null;
            default:
                return null;
        }
    }

    private WatchEvent<T> EventOf(WatchEventKind kind, T? change = null) =>
        new(kind, change, PositionAt(_isSynchronized ? [.. _cursors] : []));
}
