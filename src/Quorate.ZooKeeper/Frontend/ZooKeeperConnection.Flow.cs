using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>Extends the common flow control of client connections to responses that are written in slices (sessions.md §7.2).</summary>
internal sealed partial class ZooKeeperConnection
{
    /// <summary>The slice that a client with no unread output always gets, so that clients that do not read cannot starve it.</summary>
    private const int MinSlice = 16 * 1024;

    private LongAnswer? _long,
        _last;

    /// <summary>Gets the buffer for new output, which follows the last long response in progress.</summary>
    private ByteWriter Out => _last?.DeferredOutput ?? _connection.Output;

    private protected override bool IsBehind => _long is not null;

    private protected override long BehindBytes
    {
        get
        {
            long bytes = 0;
            for (var answer = _long; answer is not null; answer = answer.Next)
                bytes += answer.DeferredOutput.Length;
            return bytes;
        }
    }

    private protected override long KeptBytes
    {
        get
        {
            long bytes = 0;
            for (var answer = _long; answer is not null; answer = answer.Next)
                bytes += answer.HeldBytes;
            return bytes;
        }
    }

    private protected override void CatchUp() => ScheduleLongResponse();

    private protected override int ContinueLongResponse()
    {
        if (_long is null)
            return 0;
        BeginTurn();
        if (_left == 0 && _stage == Stage.Open)
            _sessions.Touch(this); // the client's pings are not read until the response is complete
        int before = _turnBytes;
        if (WriteLongAnswers())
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

    private protected override bool MayContinue()
    {
        if (_long is null)
            return base.MayContinue();
        Pause(Hold.Answer);
        return false;
    }

    /// <summary>Queues a response that may take several turns. <see cref="Answer"/> writes its first slice.</summary>
    private void Begin(LongAnswer answer)
    {
        if (_last is null)
            _long = answer;
        else
            _last.Next = answer;
        _last = answer;
    }

    /// <summary>
    /// Continues the long responses as far as the turn's budget and the output limit allow. Returns true when all are complete.
    /// </summary>
    private bool WriteLongAnswers()
    {
        while (_long is { } answer)
        {
            long room = _shares.Backlog.CapacityPerConnection - _connection.Unsent;
            if (_connection.Unsent == 0)
                room = Math.Max(room, MinSlice);
            long max = Math.Min(_frontend.Options.TurnReplyBytes - _turnBytes, room),
                left = max;
            if (max <= 0)
            {
                if (room > 0)
                    ScheduleLongResponse();
                else
                    _shares.Backlog.Add(this);
                return false;
            }
            bool whole = answer.WriteSlice(_frontend.Tree, _connection.Output, ref left);
            _turnBytes += (int)(max - left);
            if (answer.IsTooLong)
            {
                Disconnect(2, ClosingReasons.ResponseTooLarge);
                return false;
            }
            if (!whole)
                continue;
            _connection.Output.Bytes(answer.DeferredOutput.Written);
            Answered(answer.Since, answer.Zxid, TimedOperation.ZooKeeperRead);
            _long = answer.Next;
            if (_long is null)
                _last = null;
            _frontend.Return(answer);
        }
        return true;
    }

    private void DropLong()
    {
        for (var answer = _long; answer is not null; )
        {
            var next = answer.Next;
            _frontend.Return(answer);
            answer = next;
        }
        _long = _last = null;
    }
}
