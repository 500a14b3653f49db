using Quorate.Runtime.Frontends;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Finds this member's ZooKeeper sessions whose timeout has run out, and closes their connections (sessions.md §6.1). No member can answer
/// such a client until it attaches through the log, so its expiry need not wait for a member that may be cut off.
/// </summary>
internal sealed class AbandonedSessions(SessionContext context, SessionClients clients)
{
    private const int MaxPerCheck = 1_000;

    private readonly List<Session> _found = [];
    private long _nextCheck = Instant.Never; // on the clock of IdleSessions

    public void OnAttached(Session session, SessionConnection connection)
    {
        session.IsTimedHere = connection.ExpiresAtTimeout;
        if (session.IsTimedHere)
            _nextCheck = Math.Min(_nextCheck, context.Idle.ServedMicros + context.Idle.RemainingMicrosOf(session));
    }

    /// <summary>
    /// Returns the abandoned sessions if a check is due, in a list that the next call reuses. Each check returns a session again until it
    /// has expired, because a report can be lost.
    /// </summary>
    public List<Session> Collect()
    {
        _found.Clear();
        long now = context.Idle.ServedMicros;
        if (now < _nextCheck)
            return _found;
        _nextCheck = Instant.Never;
        foreach (var session in context.Table.Sessions)
        {
            if (!session.IsTimedHere)
                continue;
            long remaining = context.Idle.RemainingMicrosOf(session);
            _nextCheck = Math.Min(_nextCheck, now + Math.Max(remaining, context.Options.HeartbeatMicros));
            if (remaining <= 0 && _found.Count < MaxPerCheck && TryAbandon(session, -remaining))
                _found.Add(session);
        }
        return _found;
    }

    private bool TryAbandon(Session session, long overdueMicros)
    {
        if (clients.ConnectionOf(session.Id) is { } connection)
        {
            // The client may be alive behind a broken network, and needs time to notice that.
            if (overdueMicros < ExpiryMargin.NoticeFor(context.Options.ServeWithoutLeaderMicros))
                return false;
            clients.Disconnect(connection, ClosingReasons.SessionTimedOut);
        }
        session.IsAbandoned = true;
        return true;
    }
}
