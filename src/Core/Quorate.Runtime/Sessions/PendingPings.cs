using Quorate.Runtime.Frontends;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Holds the pings of typed clients until they are confirmed. A client measures its timeout from when it sent the last answered ping, so
/// a ping is answered only after its keep-alive has reached the members that could expire the session.
/// </summary>
internal sealed class PendingPings(SessionContext context, KeepAliveReports reports)
{
    private readonly Queue<PendingPing> _pings = new();
    private long _lastToken;

    private readonly record struct PendingPing(SessionConnection Connection, long Token, long FirstReport, long ReceivedAt);

    public int Count => _pings.Count;

    public long Add(SessionConnection connection)
    {
        reports.Touch(connection);
        _pings.Enqueue(new PendingPing(connection, ++_lastToken, reports.Number + 1, context.NowMicros));
        return _lastToken;
    }

    /// <summary>Answers, in order, the pings that arrived before the given time or were carried by the given report.</summary>
    public void Answer(long receivedBefore = long.MinValue, long echoedReport = 0)
    {
        Mutants.Swap(Mutant.PingAnsweredAtOnce, ref receivedBefore, long.MaxValue);
        while (_pings.TryPeek(out var p) && (p.Connection.IsGone || p.ReceivedAt < receivedBefore || p.FirstReport <= echoedReport))
        {
            _pings.Dequeue();
            if (!p.Connection.IsGone)
                p.Connection.OnKept(p.Token);
        }
    }

    /// <summary>
    /// Repeats the keep-alives for a new leader. The race otherwise: (1) this member leads and consumes a keep-alive without reporting it;
    /// (2) another member has been leader since before the ping arrived; (3) the next report is echoed without carrying the keep-alive.
    /// </summary>
    public void ReportAgain()
    {
#if MUTANTS
        if (Mutants.On(Mutant.PingForgottenByNextLeader))
            return;
#endif
        for (int left = _pings.Count; left > 0; left--)
        {
            var ping = _pings.Dequeue();
            if (ping.Connection.IsGone)
                continue;
            reports.Touch(ping.Connection);
            _pings.Enqueue(ping with { FirstReport = reports.Number + 1 });
        }
    }
}
