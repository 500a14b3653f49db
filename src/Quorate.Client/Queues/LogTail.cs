using System.Buffers.Binary;
using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>
/// Receives the new records of a log whose reader keeps up, which saves a request for each of them. It is only a cache: after a trim, a
/// reconnect or a backlog, it discards what it has, and the reader reads pages again.
/// </summary>
internal sealed class LogTail<T>(DataRows view) : IDisposable
{
    private const int CatchUpsBeforeStart = 8;
    private FollowedRows? _follow;
    private (PartitionSession?, int?) _startedOn;
    private int _catchUps;
    private bool _hasBegun;

    private (PartitionSession?, int?) Connection => (view.Client.Session, view.Client.Session?.Core.Connections);

    /// <summary>A fenced reader needs a request anyway, and the faults of a test must not depend on its timing.</summary>
    public void OnCaughtUp(KeyRange future, CancellationToken cancellationToken)
    {
        if (_follow is not null || view.IsFenced || view.Client.Interceptor is not null || ++_catchUps < CatchUpsBeforeStart)
            return;
        _startedOn = Connection;
        _follow = FollowedRows.Begin(view, future, cancellationToken, isListed: false, start: new FollowStart(0, null));
    }

    /// <summary>Adds the consecutive records from a position on to an empty list, and returns whether there were any. It never waits.</summary>
    public async ValueTask<bool> TryTakeAsync(long from, List<Message<T>> into, CancellationToken cancellationToken)
    {
        if (_follow?.Backlog is not { Bytes: > 0, IsPaused: var isPaused })
            return false;
        if (isPaused || !TryRead(await _follow.TakeAsync(cancellationToken).ConfigureAwait(false), from, into) || _startedOn != Connection)
        {
            into.Clear();
            Dispose();
        }
        return into.Count > 0;
    }

    public void Dispose()
    {
        _follow?.Dispose();
        (_follow, _catchUps, _hasBegun) = (null, 0, false);
    }

    private bool TryRead(ByteWriter events, long next, List<Message<T>> into)
    {
        for (var r = new ByteReader(events.Written); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            if (one.Kind == RowEventKind.Removed || (one.Kind == RowEventKind.Missed && _hasBegun))
                return false;
            _hasBegun = true; // the first event reports the existing records as missed
            if (one.Kind == RowEventKind.Present && BinaryPrimitives.ReadInt64BigEndian(one.Key[1..]) == next)
                into.Add(Records.Read<T>(view, next++, one.Value));
        }
        return true;
    }
}
