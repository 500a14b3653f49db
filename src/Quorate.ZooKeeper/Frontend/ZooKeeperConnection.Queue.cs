namespace Quorate.ZooKeeper;

/// <summary>Queues requests and answers them in order (sessions.md §7).</summary>
internal sealed partial class ZooKeeperConnection
{
    private ParkQueue? _queue;

    private bool HasQueued => _queue is { Count: > 0 };

    /// <summary>
    /// Answers all requests ahead of the write that is about to be applied, from the state before it and without a budget (sessions.md
    /// §7.2). Long responses start now and retain that state. A sync is answered too, because the write follows everything that was
    /// committed when the sync was sent.
    /// </summary>
    public override void BeforeApply()
    {
        if (_stage != Stage.Open)
            return;
#if MUTANTS
        if (Mutants.On(Mutant.ParkedReadsAfterApply))
            return;
#endif
        Rules.Reached(Rule.ParkedAnsweredBeforeAWrite, _queue is { Count: > 0 } parked && parked.Head.Kind != ParkedKind.Write);
        BeginTurn();
        while (_queue is { Count: > 0 } queue && queue.Head.Kind != ParkedKind.Write && _stage == Stage.Open)
        {
            if (_shares.Backlog.IsOverrun)
                Disconnect(2, Runtime.Memory.ClientMemory.OutputFull);
            else
                AnswerHead(queue);
        }
        Flush();
    }

    public override void OnApplied(long zxid, ReadOnlySpan<byte> result)
    {
        if (_stage != Stage.Open)
            return;
        BeginTurn();
#if MUTANTS
        while (Mutants.On(Mutant.ParkedReadsAfterApply) && _queue is { Count: > 0 } parked && parked.Head.Kind != ParkedKind.Write)
            AnswerHead(parked);
#endif
        Invariant.That(
            _queue is { Count: > 0 } && _queue.Head.Kind == ParkedKind.Write,
            "FaceQueueOrder",
            "a write was applied that is not the queue's head"
        );
        var write = _queue!.Head;
        _queue.RemoveHead();
        if (write.Op == OpCode.CloseSession)
        {
            Out.HeaderFrame(write.Xid, zxid, ErrorCode.Ok);
            Answered(write.Since, zxid);
            _stage = Stage.Ending;
            if (_long is null)
                End();
            else
                _sessions.Gone(this); // earlier long responses are still sent
            return;
        }
        if (_audited is not null)
            Audited(result, zxid);
        WriteAnswer.Write(Out, write.Xid, zxid, result);
        Answered(write.Since, zxid, TimedOperation.ZooKeeperWrite);
#if MUTANTS
        Out.Bytes(_late.Written);
        _late.Clear();
#endif
        Drain();
        Flush();
    }

    public override void OnSynced(long token)
    {
        if (_stage == Stage.Handshaking)
            ResumeHandshake();
        if (_stage != Stage.Open || _queue is not { } queue)
            return;
        for (int i = 0; i < queue.Count; i++)
        {
            ref var parked = ref queue[i];
            if (parked.Kind != ParkedKind.Sync || parked.Token != token)
                continue;
            parked.Kind = ParkedKind.Synced;
            break;
        }
        BeginTurn();
        Drain();
        Flush();
    }

    /// <summary>Handles one request. Returns false if it must stay unread for now.</summary>
    private bool Dispatch(ReadOnlySpan<byte> frame)
    {
        var r = new JuteReader(frame);
        int xid = r.Int(),
            op = r.Int();
        if (!_isAdmitted && op is not (OpCode.Auth or OpCode.Sasl))
            return RefuseAnonymous(xid);
        if (op is OpCode.Auth or OpCode.Sasl)
        {
            Count(op, xid);
            if (op == OpCode.Auth)
                Authenticate(xid, ref r);
            else
                Sasl(xid, ref r);
            return true;
        }
        if (
            op == OpCode.Reconfig
            && _frontend.Reconfig is { } calls
            && (HasQueued || !calls.HasEnded(this, _connection, _identities, xid, r))
        )
            return DeferRequest();
        bool numbered = WriteTranslation.IsWrite(op) || op == OpCode.CloseSession;
        if (numbered && !_sessions.WindowOpen)
        {
            WaitForWindow();
            return false;
        }
        if (!numbered && (HasQueued || op == OpCode.Sync) && Full(r.Remaining))
            return false;
        if (numbered)
            return op == OpCode.CloseSession ? QueueClose(xid) : Forward(xid, op, ref r);
        Count(op, xid);
        _inputEnded = !IsKnown(op);
        if (op == OpCode.Sync)
            RequestSync(xid, r.Rest);
        else if (HasQueued)
            Park(ParkedKind.Read, xid, op, 0, r.Rest);
        else
            Answer(xid, op, 0, r.Rest, _sessions.Now.Micros, _identityCount);
        return true;
    }

    private bool Forward(int xid, int op, ref JuteReader r)
    {
        int error = ErrorCode.SystemError;
        var request = _frontend.Request;
        var body = r;
        if (WriteAdmission.Fits(op, r, _sessions))
        {
            request.Clear();
            _frontend.Scratch.Clear();
            error = WriteTranslation.Translate(op, ref r, _identities, request, _frontend.Scratch);
            if (error == ErrorCode.Ok && request.Length > _sessions.MaxRequestBytes)
                error = ErrorCode.MarshallingError;
        }
        if (error != ErrorCode.Ok)
        {
            if (HasQueued && Full(0))
                return false;
            Count(op, xid);
            if (_audited is not null)
                AuditRefused(op, body, error);
            if (HasQueued)
                Park(ParkedKind.Refused, xid, op, error, default);
            else
                Answer(xid, op, error, default, _sessions.Now.Micros, _identityCount);
            return true;
        }
        Count(op, xid);
        Spend(request.Length);
        Park(ParkedKind.Write, xid, op, 0, default);
        if (_audited is not null)
            Audit(request.Written);
        _sessions.Write(this, request.Written);
        return true;
    }

    private bool QueueClose(int xid)
    {
        Count(OpCode.CloseSession, xid);
        _inputEnded = true;
        Park(ParkedKind.Write, xid, OpCode.CloseSession, 0, default);
        _sessions.CloseSession(this);
        return true;
    }

    private void RequestSync(int xid, ReadOnlySpan<byte> body)
    {
        Park(ParkedKind.Sync, xid, OpCode.Sync, 0, body);
        int place = _queue!.Count - 1;
        long token = _sessions.Sync(this);
        if (_stage == Stage.Open && _queue is { } queue && place < queue.Count)
            queue[place].Token = token;
    }

    private void Park(ParkedKind kind, int xid, int op, int error, ReadOnlySpan<byte> body)
    {
        _queue ??= _frontend.RentQueue();
        _queue.Add(
            new Parked
            {
                Kind = kind,
                Identities = _identityCount,
                Xid = xid,
                Op = op,
                Error = error,
                Since = _sessions.Now.Micros,
            },
            body
        );
    }

    /// <summary>Returns whether the queue is full, and if so pauses reading until a request is answered.</summary>
    private bool Full(int bytes)
    {
        if (_queue is not { } queue)
            return false;
        var options = _frontend.Options;
        if (queue.Waiting < options.MaxParkedRequests && (queue.Waiting == 0 || queue.WaitingBytes + bytes <= options.MaxParkedBytes))
            return false;
        Pause(Hold.Parked);
        return true;
    }

    /// <summary>Answers requests from the head of the queue, as far as flow control allows.</summary>
    private void Drain()
    {
        while (_stage == Stage.Open && _queue is { Count: > 0 } queue && queue.Head.Kind is not (ParkedKind.Write or ParkedKind.Sync))
        {
            if (!MayContinue())
                return;
            _turnRequests++;
            AnswerHead(queue);
        }
        if (_stage != Stage.Open)
            return;
        if (_queue is { Count: 0 })
        {
            ReturnQueue();
            RetryRequest(); // a reconfig waits for the requests before it
        }
        if ((_hold & Hold.Parked) != 0 && (_queue is null || _queue.Waiting < _frontend.Options.MaxParkedRequests))
            Release(Hold.Parked);
    }

    private void AnswerHead(ParkQueue queue)
    {
        var head = queue.Head;
        Answer(head.Xid, head.Op, head.Error, queue.BodyOf(in head), head.Since, head.Identities);
        if (_stage == Stage.Open)
            queue.RemoveHead();
    }

    /// <summary>Writes one answer, or the first slice of one that is long.</summary>
    private void Answer(int xid, int op, int error, ReadOnlySpan<byte> body, long since, ushort identities)
    {
        var (output, last) = (Out, _last);
        int before = output.Length;
        if (error != ErrorCode.Ok)
            output.HeaderFrame(xid, _sessions.LastZxid, error);
        else
            Execute(xid, op, new JuteReader(body), identities);
        if (_stage == Stage.Gone)
            return;
        Spend(output.Length - before);
        if (ReferenceEquals(last, _last))
        {
            Answered(since, _sessions.LastZxid, error == ErrorCode.Ok && op != OpCode.Ping ? TimedOperation.ZooKeeperRead : null);
            return;
        }
        var answer = _last!;
        answer.Since = since;
        if (last is null && WriteLongAnswers())
            return;
        if (_stage != Stage.Gone)
            _frontend.Long.Add(answer);
    }

    private void ReturnQueue()
    {
        if (_queue is null)
            return;
        _frontend.Return(_queue);
        _queue = null;
    }
}
