using Quorate.Transport;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// The session work of a trusted leader: it queues each member's requests and prepares them in order, processes reports and sends
/// heartbeats (sessions.md §2, §4.3, §6). It is active while <paramref name="prepare"/> is open.
/// </summary>
internal sealed class LeaderSessions(
    SessionContext context,
    SessionPrepare prepare,
    RequestWindow window,
    MemberStreams streams,
    KeepAliveReports reports,
    SessionProposals proposals,
    LeaderExpiry expiry
)
{
    /// <summary>The stale connections that one heartbeat lists. Further ones wait for the next report.</summary>
    private const int MaxStaleConnections = 10_000;

    private int _nextStream;
    private long _nextOwn;
    private long _expiryDueAt = Instant.Never; // while requests are held back
    private long _nextHeartbeat;
    private long _coreWokeAt; // the turn in which the core sends its heartbeats

    /// <summary>Gets the fallback time for a heartbeat. The core's own heartbeat comes sooner if there are other members.</summary>
    public long NextWake => _nextHeartbeat + context.Options.HeartbeatMicros;

    private bool HasSmallWindows =>
        context.Options.WindowBytesFor(context.Configuration.Members.Length) < context.Options.StreamWindowBytes;

    /// <summary>
    /// Gets the bytes that may be proposed now. Every member can exceed a small window by a request of the largest size, so the leader
    /// itself keeps the uncommitted entries within the total of all windows (sessions.md §4.3).
    /// </summary>
    private long Budget =>
        context.Status.MayPropose - (HasSmallWindows ? Math.Max(0, Limits.MaxUncommittedBytes - context.Options.TotalWindowBytes) : 0);

    public void Open(ulong term, HistoryLoss loss)
    {
        prepare.Open(term);
        streams.Clear();
        _nextOwn = window.FirstNumber;
        _nextHeartbeat = _coreWokeAt = context.NowMicros;
        expiry.BeginTerm(loss);
        context.Log.Log(LogEvent.Leading, Severity.Info, $"leading: term {term} started at index {context.AppliedIndex}");
    }

    public void Close()
    {
        context.Log.Log(LogEvent.NotLeading, Severity.Info, $"no longer leading: term {prepare.Term}");
        prepare.Close();
        streams.Clear();
        proposals.Pending.Clear();
    }

    /// <summary>Queues a member's requests that arrive in order, up to one window. It resends the rest (sessions.md §4.3).</summary>
    public void OnStream(in Sender from, ref ByteReader r)
    {
        long frame = r.Int64();
        ulong term = r.UInt64();
        ulong run = r.UInt64();
        long first = r.Int64();
        int count = r.Count(4);
        if (r.Failed || !prepare.IsOpen || term != prepare.Term || from.Id == context.Self)
            return;
        var stream = streams.ForSender(from, run);
        if (stream is null)
            return;
#if MUTANTS
        if (Mutants.On(Mutant.LaterNumberFirst) && count > 1 && stream.Queue.Count == 0 && stream.Received.Number + 1 == first)
            stream.Received = stream.Received with { Number = first + count - 2 };
#endif
        for (long n = first; n < first + count; n++)
        {
            var bytes = r.Sized();
            if (r.Failed || bytes.IsEmpty)
                return;
            if ((CommandKind)bytes[0] == CommandKind.Attach)
                RenewByAttach(bytes);
#if MUTANTS
            if (Mutants.On(Mutant.StreamNumberTwice) && n <= stream.Received.Number && stream.Queue.Count == 0)
                stream.Received = stream.Received with { Number = n - 1 };
#endif
            if (n != stream.Received.Number + 1)
                continue;
            if (stream.Queue.Count > 0 && stream.Queue.Bytes + bytes.Length > context.Options.StreamWindowBytes)
                continue;
            if (stream.Queue.Count == 0)
                stream.Queue.Reset(n);
            stream.Queue.Add((CommandKind)bytes[0], bytes, default, null);
            stream.Received = stream.Received with { Number = n };
        }
        RecordFrame(stream, from, frame);
    }

    /// <summary>Counts an attach with the right password as a keep-alive, even if it is not queued (sessions.md §6.1).</summary>
    private void RenewByAttach(ReadOnlySpan<byte> bytes)
    {
        if (!StreamRequest.TryRead(bytes, out var request))
            return;
#if MUTANTS
        if (Mutants.On(Mutant.AttachDoesNotTouch))
            return;
#endif
        var r = new ByteReader(request.Body);
        r.Int32();
        ulong low = r.UInt64();
        ulong high = r.UInt64();
        if (context.Table.Find(request.Session) is { IsRevoked: false } s && s.Password == new UInt128(high, low))
            s.TouchedAt = context.ExpiryMicros;
    }

    private void RecordFrame(MemberStream stream, in Sender from, long frame)
    {
        if (from.Link != stream.Link)
        {
            stream.Link = from.Link;
            stream.Echo = 0;
        }
        stream.Echo = Math.Max(stream.Echo, frame);
        stream.LastContact = context.NowMicros;
    }

    public void OnReport(in Sender from, ref ByteReader r)
    {
        var report = KeepAliveReport.Read(ref r);
        int count = r.Count(KeepAlive.Bytes);
        if (r.Failed || !prepare.IsOpen || report.Term != prepare.Term)
            return;
        var stream = streams.ForSender(from, report.Run);
        if (stream is null)
            return;
        bool processed = true;
        for (int i = 0; i < count; i++)
            processed &= TryProcess(stream, KeepAlive.Read(ref r), report);
        if (context.Idle.ReadOverdue(from.Id, ref r))
            expiry.OnAbandoned();
        RecordFrame(stream, from, report.Frame);
        Rules.Reached(Rule.OldReportNotEchoed, from.Old);
        bool old = from.Old;
        Mutants.Swap(Mutant.OldReportEchoed, ref old, false);
        stream.OnReportPart(report, processed && !old);
    }

    /// <summary>Returns false if the keep-alive cannot be checked yet. Its report is not echoed then (sessions.md §6.2).</summary>
    private bool TryProcess(MemberStream stream, in KeepAlive keepAlive, in KeepAliveReport report)
    {
        long reporterApplied = report.Applied;
        if (context.TryRenew(keepAlive.Session, new Attachment(stream.Member.Value, report.Run, keepAlive.Connection)))
            return true;
        // There is nothing to close. An attach that is not applied here yet loses nothing, because applying it renews the session.
        if (keepAlive.IsGone)
            return true;
        if (context.Table.Find(keepAlive.Session) is { IsRevoked: true } revoked)
        {
#if MUTANTS
            if (Mutants.On(Mutant.RevokedReportEchoed))
                return true;
#endif
            // The member lags. Its pings stay unanswered until it reports that the connection is closed (sessions.md §9.1).
            revoked.TouchedAt = context.ExpiryMicros;
            if (stream.StaleConnections.Count < MaxStaleConnections)
                stream.StaleConnections.Add((revoked.Id, report.Run, keepAlive.Connection));
            return false;
        }
#if MUTANTS
        if (Mutants.On(Mutant.VerdictsLeftOut))
            return true;
#endif
        Mutants.Swap(Mutant.VerdictOfWhoLags, ref reporterApplied, 0);
        if (context.AppliedIndex < reporterApplied || stream.StaleConnections.Count >= MaxStaleConnections)
            return false;
        Rules.Reached(Rule.VerdictGiven);
        stream.StaleConnections.Add((keepAlive.Session, report.Run, keepAlive.Connection));
        return true;
    }

    /// <summary>
    /// Withdraws the echo of a member's reports, so that it repeats its keep-alives. A heartbeat that listed stale connections may have
    /// been lost with the link (sessions.md §6.2).
    /// </summary>
    public void OnLink(ReplicaId member) => streams[member]?.ForgetReports();

    /// <summary>Prepares and proposes waiting requests while the core accepts an entry of the largest size (sessions.md §2.4).</summary>
    public void ProposeRequests()
    {
        if (!prepare.IsOpen || !context.MayPrepare || prepare.IsEnding)
            return;
        long budget = Budget;
        Mutants.Run(Mutant.ExpireBeforeQueuedAttach, () => expiry.Propose(ref budget));
        bool isReconfiguring = context.Status.ConfigurationIndex > context.AppliedIndex;
        Rules.Reached(Rule.NothingPreparedOverConfiguration, isReconfiguring);
        Mutants.Swap(Mutant.PreparedOverConfiguration, ref isReconfiguring, false);
        if (isReconfiguring)
            return;
        Rules.Reached(Rule.NumbersTaken);
        if (!expiry.EndSessionsAfterLoss(ref budget))
            return;
        if (context.NowMicros >= _expiryDueAt && proposals.Fits(budget))
            ProposeOverdueExpiry(ref budget);
        bool more = ProposeStreams(ref budget);
        _expiryDueAt = more ? Math.Min(_expiryDueAt, context.NowMicros + context.Options.HeartbeatMicros) : Instant.Never;
        if (!more)
            expiry.Propose(ref budget); // queued attaches go before any expiry
    }

    /// <summary>Gives expiry a turn, because writes can use up the meter or the windows for as long as they continue.</summary>
    private void ProposeOverdueExpiry(ref long budget)
    {
        _expiryDueAt = Instant.Never;
        foreach (var stream in streams.Known)
            if (stream is not null && stream.Queue.HasAttach())
                return;
        if (!window.HasAttach())
            expiry.Propose(ref budget);
    }

    /// <summary>
    /// Proposes the requests of all members. The leader's own have position 0, which is no member's id. The positions take turns, so that none
    /// starves.
    /// </summary>
    private bool ProposeStreams(ref long budget)
    {
        var known = streams.Known;
        int count = Math.Max(1, known.Length);
        bool more = false;
        for (int i = 0, first = _nextStream; i < count && !prepare.IsEnding; i++)
        {
            int position = (first + i) % count;
            long before = budget;
            if (position == 0)
                more |= ProposeOwn(ref budget);
            else if (known[position] is { Queue.Count: > 0 } stream)
                more |= ProposeQueued(stream, ref budget);
            if (budget < before)
                _nextStream = position + 1;
        }
        if (!more && !HasSmallWindows)
            _nextStream = 0;
        return more || prepare.IsEnding;
    }

    /// <summary>Proposes the leader's own requests straight from its window. Returns true if it had to stop early.</summary>
    private bool ProposeOwn(ref long budget)
    {
        if (_nextOwn < window.FirstNumber)
            _nextOwn = window.FirstNumber;
        while (_nextOwn < window.NextNumber)
        {
            if (!proposals.MayPrepare(budget))
                return true;
            ref var slot = ref window[_nextOwn];
            window.EmptyIfAbandoned(ref slot);
            var position = context.Origin with { Number = _nextOwn };
            if (!prepare.IsNextInStream(context.Self.Value, position, context.Configuration))
                return false;
            budget -= PrepareRequest(context.Self.Value, position, window.BytesOf(slot));
            _nextOwn++;
            if (prepare.IsEnding)
                return true;
        }
        return false;
    }

    private bool ProposeQueued(MemberStream stream, ref long budget)
    {
        while (stream.Queue.Count > 0)
        {
            if (!proposals.MayPrepare(budget))
                return true;
            var position = stream.Received with { Number = stream.Queue.FirstNumber };
            if (!prepare.IsNextInStream(stream.Member.Value, position, context.Configuration))
            {
                DropQueue(stream);
                return false;
            }
            budget -= PrepareRequest(stream.Member.Value, position, stream.Queue.BytesOf(stream.Queue[position.Number]));
            stream.Queue.RemoveFirst();
            if (prepare.IsEnding)
                return true;
        }
        return false;
    }

    /// <summary>
    /// Discards a queue and lowers the received number to the last one prepared (sessions.md §4.3). Otherwise a member that is added to
    /// the configuration again would never resend the discarded requests.
    /// </summary>
    private void DropQueue(MemberStream stream)
    {
        var taken = prepare.LastPreparedOf(stream.Member.Value);
        bool same = taken.Directory == stream.Received.Directory && taken.Run == stream.Received.Run;
        stream.Received = stream.Received with { Number = same ? taken.Number : 0 };
        stream.Queue.Reset(stream.Received.Number + 1);
    }

    private int PrepareRequest(byte member, in StreamPosition position, ReadOnlySpan<byte> bytes)
    {
        if (!StreamRequest.TryRead(bytes, out var request))
            request = new StreamRequest { Kind = CommandKind.Empty };
        prepare.Prepare(member, position, request, context.WallMillis, proposals.BeginCommand());
        return proposals.ProposeCommand();
    }

    /// <summary>Sends heartbeats ahead of the core's, so that a member's acknowledgement follows its report (decision 0005).</summary>
    public void OnCoreWoke()
    {
        _coreWokeAt = context.NowMicros;
        if (prepare.IsOpen)
            SendHeartbeats();
    }

    /// <summary>Sends heartbeats if they are due: in the same turn as the core's, so that both cost one wakeup and one packet.</summary>
    public void SendHeartbeats()
    {
        long now = context.NowMicros;
        long interval = context.Options.HeartbeatMicros;
        // A member with several partitions runs turns all the time, so it waits for the turn of the core's heartbeat timer.
        if (
            now
            < _nextHeartbeat
                + (
                    window.Share is null ? 0
                    : _coreWokeAt == now ? -interval / 2
                    : interval
                )
        )
            return;
        _nextHeartbeat = now + interval * 15 / 16;
        reports.RenewAsLeader();
        bool lowSpace = streams.IsClusterLowOnSpace;
        foreach (var m in context.Configuration.Members)
            if (m.Id != context.Self)
                SendHeartbeat(m.Id, lowSpace);
    }

    private void SendHeartbeat(ReplicaId member, bool lowSpace)
    {
        var w = context.Mesh.Begin(member, FrameKind.Session);
        if (w is null)
            return;
        var stream = streams.GetOrAdd(member);
        new SessionHeartbeat
        {
            Term = prepare.Term,
            Echo = stream.Echo,
            ReportEcho = stream.ReportEcho,
            Received = stream.Received,
            LowSpace = lowSpace,
            RefusesSessions = !context.MayPrepare,
        }.Write(w);
        w.Int32(stream.StaleConnections.Count);
        foreach (var (session, run, connection) in stream.StaleConnections)
        {
            w.Int64(session);
            w.UInt64(run);
            w.Int64(connection);
        }
        stream.StaleConnections.Clear();
        context.Mesh.End(member);
    }
}
