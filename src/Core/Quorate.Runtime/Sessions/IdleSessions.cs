namespace Quorate.Runtime.Sessions;

/// <summary>
/// Finds this member's sessions whose timeout has run out although a new term has restarted it (sessions.md §6.1). Only the member to
/// which a session is attached receives its keep-alives first-hand, so only its count outlasts a change of leader.
/// </summary>
internal sealed class IdleSessions(SessionContext context)
{
    private const int MaxPerReport = 1_000;

    private readonly PriorityQueue<long, long> _inherited = new(); // the sessions from earlier terms, by the end of their timeouts
    private ulong _listedTerm;
    private long _countedUntil;

    /// <summary>Gets a clock that excludes outages, in which no client could send a keep-alive.</summary>
    public long ServedMicros { get; private set; }

    /// <param name="hasServed">Whether the member has been reading its clients since the last call.</param>
    public void Advance(bool hasServed)
    {
        ServedMicros += hasServed ? context.ExpiryMicros - _countedUntil : 0;
        _countedUntil = context.ExpiryMicros;
        if (hasServed && _listedTerm != context.Table.OpenedTerm)
            ListInherited();
    }

    public void Restart(Session? session) => session?.IdleSince = ServedMicros;

    /// <summary>Gives an active client that this member disconnects a whole timeout to reconnect.</summary>
    public void OnDisconnected(long id)
    {
        if (context.Table.Find(id) is { } session && IdleMicrosOf(session) < TimeoutOf(session) / 2)
            Restart(session);
    }

    /// <summary>Returns the time until the session's timeout runs out at this member, which is negative afterward.</summary>
    public long RemainingMicrosOf(Session session) => TimeoutOf(session) - IdleMicrosOf(session);

    /// <summary>Appends overdue sessions to a report. Earlier releases ignore them.</summary>
    public void WriteOverdue(ByteWriter w)
    {
        for (int count = 0; count < MaxPerReport && TakeOverdue() is { } session; count++)
            Write(w, session, session.Attached.Connection);
    }

    /// <summary>Appends <see cref="AbandonedSessions"/>. Their connection numbers are negated, so earlier releases ignore them.</summary>
    public void WriteAbandoned(ByteWriter w, List<Session> sessions)
    {
        foreach (var session in sessions)
            Write(w, session, -session.Attached.Connection);
    }

    /// <summary>Ends the timeouts of the sessions at the end of a member's report. Returns whether any was abandoned.</summary>
    public bool ReadOverdue(ReplicaId member, ref ByteReader r)
    {
        bool hasAbandoned = false;
        while (r.Ok && !r.AtEnd)
        {
            var session = context.Table.Find(r.Int64());
            var attached = new Attachment(member.Value, r.UInt64(), r.Int64());
            long idleMicros = r.Int64();
            if (r.Failed || session is null)
                continue;
            if (session.Attached == attached)
                Backdate(session, idleMicros);
            else if (session.Attached == attached with { Connection = -attached.Connection })
                hasAbandoned = session.IsAbandoned = true;
        }
        return hasAbandoned;
    }

    /// <summary>Ends the timeouts of overdue sessions at a member that expires them itself.</summary>
    public void EndOwnOverdue()
    {
        while (TakeOverdue() is { } session)
            Backdate(session, IdleMicrosOf(session));
    }

    private static long TimeoutOf(Session session) => session.TimeoutMillis * Instant.MicrosPerMilli;

    private void Write(ByteWriter w, Session session, long connection)
    {
        w.Int64(session.Id);
        w.UInt64(session.Attached.Run);
        w.Int64(connection);
        w.Int64(IdleMicrosOf(session));
    }

    /// <summary>Counts from the last keep-alive again, unless the session was renewed in this term.</summary>
    private void Backdate(Session session, long idleMicros)
    {
        if (session.TouchedAt == context.AllRenewedAt)
            session.TouchedAt = Math.Min(session.TouchedAt, context.ExpiryMicros - idleMicros);
    }

    private void ListInherited()
    {
        _listedTerm = context.Table.OpenedTerm;
        _inherited.Clear();
        if (context.NeedsWitnesses)
            return; // a Byzantine primary may have held back the client's attach at another member
        foreach (var session in context.Table.Sessions)
            if (IsOwn(session))
                _inherited.Enqueue(session.Id, (session.IdleSince ??= ServedMicros) + TimeoutOf(session));
    }

    private Session? TakeOverdue()
    {
        while (_inherited.TryPeek(out _, out long due) && due <= ServedMicros)
            if (context.Table.Find(_inherited.Dequeue()) is { } session && IsOverdue(session))
                return session;
        return null;
    }

    private long IdleMicrosOf(Session session) => ServedMicros - (session.IdleSince ?? ServedMicros);

    private bool IsOwn(Session session) => session.Attached.Member == context.Self.Value;

    private bool IsOverdue(Session session) => IsOwn(session) && RemainingMicrosOf(session) <= 0;
}
