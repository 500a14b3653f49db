using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>
/// The output side of a ZooKeeper client's connection. It writes replies at the client's pace, long ones in slices (sessions.md §7.2), and
/// closes the connection with a reason. This is all that the handlers of requests see of a <see cref="ZooKeeperConnection"/>.
/// </summary>
internal abstract class ReplyingConnection(ZooKeeperFrontend frontend, Connection connection, ISessions sessions, long now)
    : PacedConnection(frontend.Shares, connection, sessions)
{
    /// <summary>The slice that a client with no unread output always gets, so that clients that do not read cannot starve it.</summary>
    private const int MinSlice = 16 * 1024;

    private LongAnswer? _firstLong;
    private ReadAheadQueue? _readAhead;

    public sealed override bool ExpiresAtTimeout => true;

    internal ZooKeeperFrontend Frontend { get; } = frontend;
    internal ConnectionMetrics Metrics { get; } = new(now);
    internal string Certificate => _connection.Certificate;
    internal long LastZxid => _sessions.LastZxid;

    /// <summary>Gets the buffer for new output, which follows the last long response in progress.</summary>
    internal ByteWriter Out => LastLongResponse?.DeferredOutput ?? _connection.Output;

    private protected LongAnswer? LastLongResponse { get; private set; }

    private protected sealed override bool IsBehind => _firstLong is not null;

    private protected sealed override bool MayBlockInSend => true;

    private protected sealed override int ReadAheadBytes => _readAhead?.Bytes ?? 0;

    private protected sealed override long BehindBytes
    {
        get
        {
            long bytes = 0;
            for (var answer = _firstLong; answer is not null; answer = answer.Next)
                bytes += answer.DeferredOutput.Length;
            return bytes;
        }
    }

    private protected sealed override long KeptBytes
    {
        get
        {
            long bytes = 0;
            for (var answer = _firstLong; answer is not null; answer = answer.Next)
                bytes += answer.HeldBytes;
            return bytes;
        }
    }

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
    internal void AddLongResponse(LongAnswer answer)
    {
        if (LastLongResponse is null)
            _firstLong = answer;
        else
            LastLongResponse.Next = answer;
        LastLongResponse = answer;
    }

    /// <summary>
    /// Writes the first slice of the response that was just added, unless others precede it. Returns true if that completed it.
    /// </summary>
    private protected bool StartLongResponse(long since)
    {
        var answer = LastLongResponse!;
        answer.Since = since;
        if (answer == _firstLong && WriteLongResponses())
            return true;
        if (_stage != Stage.Gone)
            Frontend.Long.Add(answer);
        return false;
    }

    /// <summary>Answers the queued requests that wait for nothing, as far as flow control allows.</summary>
    private protected abstract void Drain();

    private protected sealed override void CatchUp() => ScheduleLongResponse();

    private protected sealed override int ContinueLongResponse()
    {
        if (_firstLong is null)
            return 0;
        BeginTurn();
        if (_left == 0 && _stage == Stage.Open)
            KeepAlive(); // the client's pings are not read until the response is complete
        int before = _turnBytes;
        if (WriteLongResponses())
        {
            if (_stage == Stage.Ending)
            {
                End();
                return 0;
            }
            Drain();
            Release(Hold.Answer);
        }
        Flush();
        return _turnBytes - before;
    }

    private protected sealed override bool MayContinue()
    {
        if (_firstLong is null)
            return base.MayContinue();
        Pause(Hold.Answer);
        return false;
    }

    /// <summary>Handles the first request, and returns its size, or 0 if it is incomplete or must wait.</summary>
    private protected abstract int TakeRequest(ReadOnlySpan<byte> bytes);

    /// <summary>Handles the requests that were set aside. Returns true if none is left.</summary>
    private protected bool TakeReadAhead()
    {
        while (_readAhead is { Bytes: > 0 } waiting && _stage == Stage.Open && TakeRequest(waiting.Head) is > 0 and var taken)
            waiting.Consume(taken);
        return ReadAheadBytes == 0;
    }

    /// <summary>Sets requests aside while the client is not reading, and returns their size.</summary>
    private protected int ReadAhead(ReadOnlySpan<byte> unhandled)
    {
        if (unhandled.Length < ReadAheadQueue.MinBytes || _stage != Stage.Open || !IsReadingAhead)
            return 0;
        int taken = (_readAhead ??= new()).Add(unhandled);
        if (taken > 0)
            OnReadAhead();
        return taken;
    }

    private protected void DropBuffers()
    {
        _readAhead = null;
        while (_firstLong is { } answer)
        {
            _firstLong = answer.Next;
            Frontend.Return(answer);
        }
        LastLongResponse = null;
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

    /// <summary>
    /// Continues the long responses as far as the turn's budget and the output limit allow. Returns true when all are complete.
    /// </summary>
    private bool WriteLongResponses()
    {
        while (_firstLong is { } answer)
        {
            long capacity = _shares.Backlog.CapacityPerConnection - _connection.Unsent;
            if (_connection.Unsent == 0)
                capacity = Math.Max(capacity, MinSlice);
            long max = Math.Min(Frontend.Options.TurnReplyBytes - _turnBytes, capacity);
            if (max <= 0)
            {
                if (capacity > 0 || _left == 0) // a send that completes at once does not wake the event loop
                    ScheduleLongResponse();
                else
                    _shares.Backlog.Add(this);
                return false;
            }
            long left = max;
            bool whole = answer.WriteSlice(Frontend.Tree, _connection.Output, ref left);
            _turnBytes += (int)(max - left);
            _shares.Meter.Spend(max - left);
            if (answer.IsTooLong)
            {
                Disconnect(Severity.Warning, ClosingReasons.ResponseTooLarge);
                return false;
            }
            if (whole)
                EndLongResponse(answer);
        }
        return true;
    }

    private void EndLongResponse(LongAnswer answer)
    {
        _connection.Output.Bytes(answer.DeferredOutput.Written);
        CountAnswer(answer.Since, answer.Zxid, TimedOperation.ZooKeeperRead);
        _firstLong = answer.Next;
        if (_firstLong is null)
            LastLongResponse = null;
        Frontend.Return(answer);
    }
}
