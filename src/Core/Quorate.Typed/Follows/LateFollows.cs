using Quorate.Primitives;

namespace Quorate.Typed;

/// <summary>
/// Lets the late follows of one connection catch up (turns.md §7). One cursor passes each of the <see cref="RecentChanges"/> through an
/// index of these follows, so the cost is their number plus that of the changes. Replies that are produced meanwhile wait at their
/// positions. An instance is used until its follows have caught up.
/// </summary>
internal sealed class LateFollows
{
    /// <summary>The memory of a held reply, without its frame.</summary>
    private const int ReplyBytes = 64;

    private readonly FramedConnection _client;
    private readonly ConnectionFollows _writer;
    private readonly RecentChanges _recent;
    private readonly FollowIndex _index;
    private readonly List<RowFollow> _follows = [];
    private readonly Queue<(RowFollow Follow, long Position, bool IsLast)> _due = new();
    private readonly Queue<(long Position, byte[] Frame)> _replies = new();

    /// <summary>The number of follows that are in the index. The others became late since.</summary>
    private int _indexed;
    private long _cursor = long.MaxValue;
    private long _version;
    private long _leastLag;

    public LateFollows(FramedConnection client, ConnectionFollows writer)
    {
        (_client, _writer, _recent) = (client, writer, client.Frontend.Feed.Recent);
        _index = new FollowIndex(client.Shares.Meter, Enqueue);
    }

    /// <summary>Gets the memory of the replies that wait.</summary>
    public long HeldBytes { get; private set; }

    /// <summary>Gets whether new changes keep arriving faster than the cursor moves. Those that it began with do not count.</summary>
    public bool IsFallingBehind => Lag - _leastLag > Math.Min(_client.Shares.Backlog.MaxLagBytes, _recent.Capacity / 2);

    private long Lag => _recent.BytesFrom(_indexed < _follows.Count ? Math.Min(_cursor, _follows[_indexed].Next) : _cursor);

    /// <summary>Adds a follow that is in no index, and lacks the changes from a position on.</summary>
    public void Add(RowFollow follow, long next)
    {
        follow.Next = next;
        _follows.Add(follow);
        if (next < _cursor)
            _leastLag = Math.Max(_leastLag, _recent.BytesFrom(next));
    }

    /// <summary>Keeps a reply until the changes before it are sent. Later changes follow it, because it may be a page.</summary>
    public void Hold(ReadOnlySpan<byte> frame)
    {
        _client.Shares.Meter.Spend(Work.Lookup + frame.Length);
        _replies.Enqueue((_recent.End, frame.ToArray()));
        HeldBytes += ReplyBytes + frame.Length;
    }

    /// <summary>Continues as far as the client and the meter allow. Returns true if the follows have caught up, and are live again.</summary>
    public bool Continue()
    {
        while (_client.IsOpen && _client.EventCapacity > 0 && _client.MayCatchUp())
        {
            if (TryStep())
                continue;
            if (_client.Sessions.IsApplying)
                break; // the version is not complete
            foreach (var follow in _follows.Where(static follow => !follow.IsRemoved))
                _client.Frontend.Feed.Live.Add(follow);
            return true;
        }
        _leastLag = Math.Min(_leastLag, Lag);
        return false;
    }

    /// <returns><see langword="false"/> if everything that can be sent has been sent.</returns>
    private bool TryStep()
    {
        if (_client.Sessions.IsApplying && _due.TryPeek(out var next) && !_recent.Has(next.Position))
            return false; // a gap ends at a complete version
        if (_due.TryDequeue(out var due))
            Send(due.Follow, due.Position, due.IsLast);
        else if (_indexed < _follows.Count)
            Index(_follows[_indexed++]);
        else if (!_index.IsEmpty && !_recent.Has(_cursor))
            SkipDropped();
        else
            return TryAdvance();
        return true;
    }

    private void Index(RowFollow follow)
    {
        if (follow.IsRemoved)
            return;
        long next = follow.Next;
        if (!_recent.Has(next))
        {
            _due.Enqueue((follow, next, false));
            next = _recent.End;
        }
        if (next < _cursor)
            _cursor = Math.Min(next, _index.DropHeld()); // the other follows skip what they have received
        _index.Add(follow);
    }

    /// <summary>Reports a gap to each follow that may have had a change among those that were dropped.</summary>
    private void SkipDropped()
    {
        _index.DropHeld();
        _client.Shares.Meter.Spend((long)Work.Visit * _follows.Count);
        foreach (var follow in _follows.Where(follow => !_recent.Has(follow.Next)))
            _due.Enqueue((follow, follow.Next, false));
        _cursor = _recent.First;
    }

    /// <summary>Passes the change at the cursor, or what precedes it: the end of a version, or a reply.</summary>
    private bool TryAdvance()
    {
        _cursor = _index.IsEmpty ? _recent.End : _recent.Normalize(_cursor);
        bool isAtEnd = _cursor == _recent.End;
        bool isReplyDue = _replies.TryPeek(out var reply) && reply.Position <= _cursor;
        Mutants.Swap(Mutant.LaterChangePassesHeldReply, ref isReplyDue, false, when: !isAtEnd);
        var change = isAtEnd ? default : _recent.ChangeAt(_cursor);
        if (isAtEnd ? isReplyDue || !_client.Sessions.IsApplying : change.Version != _version)
            _index.CompleteVersion();
        if (_due.Count > 0)
            return true;
        if (isReplyDue)
            SendReply(_replies.Dequeue().Frame);
        else if (!isAtEnd)
        {
            _index.Pass(change);
            (_cursor, _version) = (_recent.After(_cursor), change.Version);
        }
        return isReplyDue || !isAtEnd;
    }

    private void Enqueue(FollowedRange range, bool isLast)
    {
        _client.Shares.Meter.Spend((long)Work.Visit * range.Follows.Count);
        foreach (var follow in range.Follows)
            _due.Enqueue((follow, range.Held, isLast));
    }

    private void Send(RowFollow follow, long position, bool isLast)
    {
        if (follow.IsRemoved || position < follow.Next)
            return;
        bool isKept = _recent.Has(position);
        follow.Next = isKept ? position + 1 : _recent.End;
        if (isKept)
            _writer.Write(follow, _recent.FrameAt(position), isLast);
        else
            _writer.WriteGap(follow);
    }

    private void SendReply(byte[] frame)
    {
        HeldBytes -= ReplyBytes + frame.Length;
        int start = _client.Out.Length;
        _client.Out.Bytes(frame);
        _client.EndFrame(start);
    }
}
