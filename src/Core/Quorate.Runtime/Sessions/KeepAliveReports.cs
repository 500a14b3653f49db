using Quorate.Runtime.Frontends;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Collects the keep-alives of this member's clients and writes them into numbered reports. A keep-alive is repeated until a report that
/// carried it has been echoed: by the leader (sessions.md §6.1), or by every connected member if requests are ordered (sessions.md §8).
/// </summary>
internal sealed class KeepAliveReports(SessionContext context, SessionClients clients)
{
    private readonly List<SessionConnection> _pending = [];
    private readonly List<SessionConnection> _stale = [];
    private readonly long[] _echoedBy = new long[256];

    /// <summary>Gets the number of connections whose keep-alive has not been echoed.</summary>
    public int Count => _pending.Count;

    /// <summary>Gets the number of the latest report.</summary>
    public long Number { get; private set; }

    /// <summary>Gets the number of the latest report that has been echoed.</summary>
    public long Echoed { get; private set; }

    /// <summary>Gets the number of report and stream frames sent in this run. Both share one sequence, which heartbeats echo.</summary>
    public long FramesSent { get; private set; }

    public long NextFrame() => ++FramesSent;

    /// <summary>Returns the latest report that the member has received completely in a pulse.</summary>
    public long EchoedBy(ReplicaId member) => _echoedBy[member.Value];

    public void OnLeaderEcho(long report) => Echoed = Math.Max(Echoed, Math.Min(report, Number));

    public void OnPeerEcho(ReplicaId peer, long report) => _echoedBy[peer.Value] = Math.Max(EchoedBy(peer), Math.Min(report, Number));

    public void Touch(SessionConnection connection)
    {
        if (connection.Session == 0)
            return;
        context.Idle.Restart(context.Table.Find(connection.Session));
        // Keeps two times of activity at least ServeWithoutLeader apart. However recent the last proof of serving is, one of the two is
        // then known to every member that could expire the session.
        if (context.NowMicros - connection.TouchedAt >= context.Options.ServeWithoutLeaderMicros)
        {
            connection.TouchedBefore = connection.TouchedAt;
            connection.TouchedAt = context.NowMicros;
        }
        Include(connection);
    }

    private void Include(SessionConnection connection)
    {
        connection.TouchedIn = Number + 1;
        if (connection.InTouched)
            return;
        connection.InTouched = true;
        _pending.Add(connection);
    }

    /// <summary>Reports every session that may still be alive again, because the peer missed reports while its link was down.</summary>
    public void RepeatFor(ReplicaId peer)
    {
        _echoedBy[peer.Value] = 0;
        foreach (var c in clients.Live)
        {
            long idle = (Number - c.TouchedIn) * 4 * context.Options.HeartbeatMicros;
            if (c.Session != 0 && !c.InTouched && idle <= c.TimeoutMillis * Instant.MicrosPerMilli)
                Include(c);
        }
    }

    /// <summary>Drops the keep-alives that have been echoed, and starts the next report.</summary>
    public void BeginReport()
    {
        if (context.Status.OrdersRequests)
            Echoed = EchoedByAll();
        int kept = 0;
        for (int i = 0; i < _pending.Count; i++)
        {
            var c = _pending[i];
            if (c.TouchedIn > Echoed)
                _pending[kept++] = c;
            else
                c.InTouched = false;
        }
        _pending.RemoveRange(kept, _pending.Count - kept);
        Number++;
    }

    private long EchoedByAll()
    {
        long min = Number;
        foreach (var m in context.Configuration.Members)
            if (m.Id != context.Self && context.Mesh.IsUp(m.Id))
                min = Math.Min(min, EchoedBy(m.Id));
        return min;
    }

    /// <summary>Writes one frame of the current report, starting at keep-alive <paramref name="at"/>. Returns where it ended.</summary>
    public int WritePart(ByteWriter w, int part, int at)
    {
        int count = Math.Min(_pending.Count - at, context.Options.KeepAlivesPerFrame);
        int end = at + count;
        new KeepAliveReport
        {
            Frame = NextFrame(),
            Term = context.Status.Term,
            Run = context.Origin.Run,
            Number = Number,
            Applied = context.AppliedIndex,
            ServeMicros = context.Options.ServeWithoutLeaderMicros,
            LowSpace = context.LowSpace,
            Part = part,
            Last = end == _pending.Count,
        }.Write(w);
        w.Int32(count);
        for (; at < end; at++)
        {
            var c = _pending[at];
            new KeepAlive(c.Session, c.Number, c.IsGone).Write(w);
        }
        return end;
    }

    /// <summary>Renews, at this member, the sessions whose keep-alives are new in the current report.</summary>
    public void RenewReported()
    {
        foreach (var c in _pending)
            if (c.TouchedIn >= Number)
                context.TryRenew(c.Session, context.AttachmentOf(c));
    }

    /// <summary>Consumes the keep-alives at the leader, whose own clients need no report, and closes stale connections.</summary>
    public void RenewAsLeader()
    {
        foreach (var c in _pending)
        {
            c.InTouched = false;
            if (!context.TryRenew(c.Session, context.AttachmentOf(c)) && !c.IsGone)
                _stale.Add(c);
        }
        _pending.Clear();
        foreach (var c in _stale)
            clients.DisconnectStale(c);
        _stale.Clear();
    }
#if MUTANTS

    public void Clear()
    {
        foreach (var c in _pending)
            c.InTouched = false;
        _pending.Clear();
    }
#endif
}
