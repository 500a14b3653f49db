using Quorate.Transport;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Sends a follower's numbered requests to the leader in order, and answers each heartbeat with a report (sessions.md §4.3, §6.1).
/// Requests are resent until they are applied: when the leader, term or link changes, and when a heartbeat shows that a frame was lost.
/// </summary>
internal sealed class FollowerStream(SessionContext context, RequestWindow window, SessionClients clients, KeepAliveReports reports)
{
    private long _channelStart; // frames up to this one went to another leader, term or link
    private long _nextToSend = 1;
    private bool _channelKnown; // the current leader has said, on the current link, what it received
    private long _heldPosition; // of the last frame, if the link sends it in pieces
    private long _overtakers; // frames up to this one may have overtaken requests, so their echo shows no loss

    /// <summary>Gets the latest frame that the leader has echoed.</summary>
    public long FrameEchoed { get; private set; }

    /// <summary>Gets the time up to which all keep-alives were reported to the current leader on the current link.</summary>
    public long ReportedUpTo { get; private set; }

    public bool LeaderIsLowOnSpace { get; private set; }
    public bool LeaderRefusesSessions { get; private set; }

    /// <summary>Pauses the stream after the leader, term or link has changed. The next heartbeat says where it continues.</summary>
    public void Restart()
    {
        _channelKnown = false;
        _heldPosition = 0;
        _channelStart = FrameEchoed = reports.FramesSent;
        ReportedUpTo = 0;
    }

    public void OnHeartbeat(in Sender from, ref ByteReader r)
    {
        var heartbeat = SessionHeartbeat.Read(ref r);
        int stale = r.Count(24);
        if (r.Failed || heartbeat.Term != context.Status.Term || from.Id != context.Status.Leader || from.Id == context.Self)
            return;
        if (context.Status.OrdersRequests)
            return; // no correct member sends it then, and the leader may be Byzantine
        for (int i = 0; i < stale; i++)
            CloseStale(r.Int64(), r.UInt64(), r.Int64());
        if (r.Failed)
            return;
        LeaderIsLowOnSpace = heartbeat.LowSpace;
        LeaderRefusesSessions = heartbeat.RefusesSessions;
        if (!from.Old && context.IsOwn(heartbeat.Received))
            reports.OnLeaderEcho(heartbeat.ReportEcho);
        RewindIfLost(heartbeat);
        SendReport(from.Id);
        if (IsHeld(from.Id))
            _overtakers = reports.FramesSent;
        Send();
    }

    private void CloseStale(long session, ulong run, long connection)
    {
        if (run == context.Origin.Run && clients.ConnectionOf(session) is { } c && c.Number == connection)
            clients.DisconnectStale(c);
    }

    /// <summary>Goes back to the first request that the leader lacks, if it echoes a frame that was sent with it or later.</summary>
    private void RewindIfLost(in SessionHeartbeat heartbeat)
    {
        long received = Math.Max(context.IsOwn(heartbeat.Received) ? heartbeat.Received.Number : 0, window.FirstNumber - 1);
        if (!_channelKnown)
        {
            _channelKnown = true;
            _nextToSend = Math.Min(received + 1, window.NextNumber);
            return;
        }
        bool lost = received + 1 < _nextToSend && heartbeat.Echo >= window[received + 1].SentIn;
        bool mayBeLate = heartbeat.Echo <= _overtakers;
        Mutants.Swap(Mutant.OvertakenRequestResent, ref mayBeLate, false);
        lost &= !mayBeLate;
        Rules.Reached(Rule.NumbersSentAgain, heartbeat.Echo > _channelStart && lost);
        if (heartbeat.Echo <= _channelStart)
            return;
        FrameEchoed = Math.Max(FrameEchoed, heartbeat.Echo);
        Mutants.Swap(Mutant.ResendOnlyOnLeaderChange, ref lost, false);
        if (lost)
            _nextToSend = received + 1;
    }

    public void Send()
    {
        var leader = context.Status.Leader;
        if (!_channelKnown || leader.IsNone || leader == context.Self)
            return;
        if (_nextToSend < window.FirstNumber)
            _nextToSend = window.FirstNumber;
        // Stops while the link is busy, so that acknowledgements and reports do not queue behind a whole window.
        while (_nextToSend < window.NextNumber && !IsHeld(leader))
        {
            bool isBusy = context.Mesh.IsBusy(leader);
            if (isBusy && (window[_nextToSend].Length > LinkLimits.SmallBytes || !context.Mesh.AcceptsSmall(leader)))
                return;
            var w = context.Mesh.Begin(leader, FrameKind.Session);
            if (w is null)
                return; // the link is full or down; a later turn tries again
            WriteFrame(w, isBusy ? Math.Min(LinkLimits.SmallBytes, context.Options.StreamFrameBytes) : context.Options.StreamFrameBytes);
            _heldPosition = context.Mesh.EndPaced(leader);
        }
    }

    private bool IsHeld(ReplicaId leader) => _heldPosition != 0 && context.Mesh.IsHolding(leader, _heldPosition);

    private void WriteFrame(ByteWriter w, int maxBytes)
    {
        long frame = reports.NextFrame();
        w.Byte((byte)SessionFrame.Stream);
        w.Int64(frame);
        w.UInt64(context.Status.Term);
        w.UInt64(context.Origin.Run);
        w.Int64(_nextToSend);
        int countAt = w.Length;
        int count = 0;
        w.Int32(0);
        while (_nextToSend < window.NextNumber && (count == 0 || w.Length - countAt + window[_nextToSend].Length <= maxBytes))
        {
            ref var slot = ref window[_nextToSend++];
            window.EmptyIfAbandoned(ref slot);
            slot.SentIn = frame;
            w.Sized(window.BytesToSend(slot));
            count++;
        }
        w.PatchInt32(countAt, count);
    }

    /// <summary>
    /// Sends every keep-alive that this leader has not echoed, in as many frames as needed. If the link fills up, the report stays
    /// incomplete and is neither echoed nor counted in <see cref="ReportedUpTo"/>, so the next one repeats it.
    /// </summary>
    private void SendReport(ReplicaId leader)
    {
        var abandoned = clients.Abandoned.Collect();
        reports.BeginReport();
        int at = 0;
        for (int part = 0; part == 0 || at < reports.Count; part++)
        {
            var w = context.Mesh.Begin(leader, FrameKind.Session);
            if (w is null)
                return;
            at = reports.WritePart(w, part, at);
            context.Idle.WriteOverdue(w);
            if (at == reports.Count)
                context.Idle.WriteAbandoned(w, abandoned);
            context.Mesh.End(leader);
        }
        ReportedUpTo = context.NowMicros;
#if MUTANTS
        if (Mutants.On(Mutant.TouchesSentOnce))
            reports.Clear();
#endif
    }
}
