using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>
/// The output side of a ZooKeeper client's connection. It writes events and replies in order and at the client's pace (sessions.md §7), and
/// closes the connection with a reason. This is all that the handlers of requests see of a <see cref="ZooKeeperConnection"/>.
/// </summary>
internal abstract class ReplyingConnection(ZooKeeperFrontend frontend, Connection connection, ISessions sessions, int slot, long now)
    : ReadAheadConnection(frontend.Shares, connection, sessions)
{
    /// <summary>The slice that a client with no unread output always gets, so that clients that do not read cannot starve it.</summary>
    private const int MinSlice = 16 * 1024;

    // An idle connection needs none of these, so each is created on first use.
    private DeferredOutput? _deferred;
    private LateEvents? _lateEvents;

    public sealed override bool ExpiresAtTimeout => true;

    internal ZooKeeperFrontend Frontend { get; } = frontend;
    internal ConnectionMetrics Metrics { get; } = new(now);
    internal string Certificate => _connection.Certificate;
    internal long LastZxid => _sessions.LastZxid;

    /// <summary>Gets the number that identifies this connection in the watch table.</summary>
    internal int Slot { get; } = slot;

    internal bool IsClosed => _stage == Stage.Gone;

    /// <summary>Gets or sets the number of its last change of watches that the <see cref="EventDispatcher"/> has deferred.</summary>
    internal long LastDeferredWatch { get; set; } = -1;

    /// <summary>Gets the buffer for new replies. <see cref="AwaitEvents"/> must precede one that shows the tree or a zxid.</summary>
    internal ByteWriter Out => HasDeferred ? _deferred!.Buffer : _connection.Output;

    internal sealed override bool IsFallingBehind =>
        LateEventBytes > _shares.Backlog.MaxLagBytes || _deferred?.NextStop?.Answer?.IsFallingBehind == true;

    /// <summary>Gets the long response that the current request has begun.</summary>
    private protected LongAnswer? NewLongResponse { get; private set; }

    private protected sealed override bool IsBehind => HasDeferred || _lateEvents is { IsEmpty: false };

    /// <summary>Gets whether a change that is applied may have an event for this connection that has not been written.</summary>
    private protected bool MayHaveLateEvents =>
        _lateEvents is { IsEmpty: false }
        || (Frontend.Events.IsBehind && (Frontend.Watches.CountOf(Slot) > 0 || LastDeferredWatch >= Frontend.Events.Dispatched));

    /// <summary>Gets whether requests must wait until deferred output has been written.</summary>
    private protected bool IsDeferredFull =>
        HasDeferred && (_deferred!.Answers.Count > 0 || _deferred.Bytes > _shares.Backlog.EventCapacity);

    private bool HasDeferred => _deferred is { IsEmpty: false };

    internal sealed override long SharedBytes => LateEventBytes + (_deferred?.Answers is [var first, ..] ? first.PinnedBytes : 0);

    private protected sealed override long BehindBytes => _deferred?.Bytes ?? 0;

    private protected sealed override long LateEventBytes => _lateEvents?.Bytes ?? 0;

    private protected sealed override long KeptBytes =>
        (_lateEvents?.HeldBytes ?? 0) + (HasDeferred ? _deferred!.Answers.Sum(static answer => answer.HeldBytes) : 0);

    /// <summary>Writes an event, or queues it if it is late or the connection cannot take it now.</summary>
    internal void SendEvent(EventBlock block, int index, bool isLate)
    {
        Metrics.CountFrame();
        bool waits = isLate || IsBehind || EventCapacity <= 0 || _stage != Stage.Open;
        Mutants.Swap(Mutant.EventInsideList, ref waits, false);
        if (waits)
        {
            (_lateEvents ??= new()).Add(block, index);
            ScheduleCatchUp();
            return;
        }
        BeginTurn();
        OutputForEvents.Bytes(block[index]);
        _shares.Meter.Spend(Work.Lookup + block[index].Length);
        Flush();
    }

    /// <summary>Gets the buffer to which an event is written when nothing precedes it.</summary>
    private protected virtual ByteWriter OutputForEvents => _connection.Output;

    /// <summary>Makes the following replies wait for the events of all changes that are applied (sessions.md §7.5).</summary>
    internal void AwaitEvents(bool isForced = false)
    {
        bool waits = isForced || MayHaveLateEvents;
        Mutants.Swap(Mutant.ReplyPassesLateEvents, ref waits, isForced);
        if (!waits)
            return;
        (_deferred ??= new()).AddEvents(Frontend.Events.End);
        ScheduleCatchUp();
    }

    /// <summary>Answers a ping, which waits for no event. It has no zxid then, because a client may treat that as seen.</summary>
    private protected void AnswerPing() =>
        Out.HeaderFrame(ReservedXid.Ping, MayHaveLateEvents || _sessions.IsApplying ? -1 : LastZxid, ErrorCode.Ok);

    /// <summary>Writes a reply that has no body.</summary>
    internal void Reply(int xid, int error) => Out.HeaderFrame(xid, LastZxid, error);

    /// <summary>Begins a successful reply. Pass the result to <see cref="EndReply"/>.</summary>
    internal int BeginReply(int xid)
    {
        int frame = Out.BeginFrame();
        Out.ReplyHeader(xid, LastZxid, ErrorCode.Ok);
        return frame;
    }

    internal void EndReply(int frame) => Out.EndFrame(frame);

    /// <summary>Determines whether a reply of this size can be written at once, within the limit of unread output.</summary>
    internal bool HasCapacityFor(int length) => !IsBehind && _connection.Unsent + length <= _shares.Backlog.CapacityPerConnection;

    /// <summary>Charges bytes to the budgets of this turn.</summary>
    internal void CountBytes(int bytes) => Spend(bytes);

    /// <summary>Closes the connection after the pending output is sent, and logs the reason as a warning.</summary>
    internal void Reject(string reason, string detail = "") => Refuse(Severity.Warning, reason, detail);

    /// <summary>Closes the connection of a client whose session cannot be attached, which is routine.</summary>
    internal void RejectSession(string reason)
    {
        _stage = Stage.Ending;
        Refuse(Severity.Info, reason);
    }

    /// <summary>Queues a response that may take several turns. <see cref="StartLongResponse"/> must follow.</summary>
    internal void AddLongResponse(LongAnswer answer) => (_deferred ??= new()).Add(NewLongResponse = answer);

    /// <summary>
    /// Writes the first slice of the response that was just added, unless other output precedes it. Returns true if that completed it.
    /// </summary>
    private protected bool StartLongResponse(long since)
    {
        var answer = NewLongResponse!;
        (NewLongResponse, answer.Since) = (null, since);
        if (_deferred!.NextStop?.Answer == answer && WriteLongResponse(answer))
            return true;
        if (_stage == Stage.Gone)
            return false;
        Frontend.Long.Add(answer);
        ScheduleCatchUp();
        return false;
    }

    /// <summary>Answers the queued requests that wait for nothing, as far as flow control allows.</summary>
    private protected abstract void Drain();

    private protected sealed override void CatchUp()
    {
        if (_left == 0 && _stage == Stage.Open && (_hold & Hold.Answer) != 0)
            KeepAlive(); // the client's pings are not read until the response is complete
        while (IsBehind && (HasDeferred || _stage == Stage.Open) && MayCatchUp() && WriteNext()) { }
        if (_stage == Stage.Ending && !HasDeferred)
            End();
        if (_stage == Stage.Open && !IsDeferredFull)
            Release(Hold.Answer);
    }

    private protected sealed override bool MayContinue()
    {
        if (!IsDeferredFull)
            return base.MayContinue();
        Pause(Hold.Answer);
        return false;
    }

    private protected void DropBuffers()
    {
        DropReadAhead();
        _lateEvents?.Clear();
        foreach (var answer in _deferred?.Answers ?? [])
            Frontend.Return(answer);
        (_deferred, NewLongResponse) = (null, null);
    }

    /// <summary>Counts a request. Once the session is attached, even a queued request keeps it alive (sessions.md §6.1).</summary>
    private protected void CountRequest(int op, int xid)
    {
        Metrics.CountRequest(op, xid);
        Frontend.Received++;
        if (_stage == Stage.Open)
            KeepAlive();
    }

    /// <summary>Counts the complete answer to a request that was read at the specified time.</summary>
    private protected void CountAnswer(long since, long zxid, TimedOperation? timed = null)
    {
        var now = _sessions.Now;
        Metrics.CountAnswer(zxid, now.WallMillis, now.Micros - since);
        Frontend.Sent++;
        Frontend.Latency.Add(now.Micros - since);
        if (timed is { } operation)
            TurnParts.Complete(operation, since);
    }

    /// <summary>Gets the bytes of replies that may be written now.</summary>
    private long ReplyCapacity
    {
        get
        {
            long capacity = Math.Max(_shares.Backlog.CapacityPerConnection - _connection.Unsent, _connection.Unsent == 0 ? MinSlice : 0);
            return Math.Min(Frontend.Options.TurnReplyBytes - _turnBytes, capacity);
        }
    }

    /// <summary>Writes the next piece of the deferred output. Returns false if it waits for the client or for the dispatcher.</summary>
    private bool WriteNext()
    {
        var stop = _deferred?.NextStop;
        if (HasDeferred && stop is null)
            return WriteReplies();
        long eventsBefore = stop?.EventsBefore ?? long.MaxValue;
        if (_lateEvents?.HasBefore(eventsBefore) == true)
            return WriteEvents(eventsBefore);
        if (stop?.Answer is { } answer)
            return WriteLongResponse(answer);
        if (Frontend.Events.Dispatched < eventsBefore)
            return false;
        _deferred!.RemoveStop();
        return true;
    }

    private bool WriteReplies()
    {
        int bytes = _deferred!.Move(_connection.Output, Math.Max(0, ReplyCapacity));
        Spend(bytes);
        return bytes > 0;
    }

    private bool WriteEvents(long before)
    {
        long max = Math.Min(EventCapacity, MinSlice);
        int bytes = 0;
        while (bytes < max && _lateEvents!.HasBefore(before))
            bytes += _lateEvents.WriteFirst(_connection.Output);
        Spend(bytes);
        return bytes > 0;
    }

    /// <summary>Writes a slice of the response at the next stop. Returns true if that has completed it.</summary>
    private bool WriteLongResponse(LongAnswer answer)
    {
        long max = Math.Max(0, ReplyCapacity);
        long left = max;
        bool isComplete = max > 0 && answer.WriteSlice(Frontend.Tree, _connection.Output, ref left);
        Spend((int)(max - left));
        if (answer.IsTooLong)
            Disconnect(Severity.Warning, ClosingReasons.ResponseTooLarge);
        if (!isComplete)
            return false;
        _deferred!.RemoveStop();
        CountAnswer(answer.Since, answer.Zxid, TimedOperation.ZooKeeperRead);
        Frontend.Return(answer);
        return true;
    }
}
