using Quorate.Runtime.Frontends;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Applies prepared commands to the session table and the state machine, and responds to the local connections that wait for them.
/// No request is answered before it is applied (DESIGN §3).
/// </summary>
internal sealed class SessionApplier(SessionContext context, RequestWindow window, SessionClients clients, SessionVouching vouching)
{
    private readonly SessionTable _table = context.Table;
    private readonly IRevokingMachine? _revoking = context.Machine as IRevokingMachine;

    /// <summary>The write whose transaction is partly applied.</summary>
    private AppliedWrite? _unfinished;

    /// <param name="Connection">The local connection that waits for the response, if any.</param>
    /// <param name="Revoked">The session that the write revokes, or 0.</param>
    private readonly record struct AppliedWrite(SessionConnection? Connection, long Zxid, long Revoked);

    public ApplySlices Slices { get; } = new(context);

    public Action<long>? SessionEnded { get; set; }

    /// <summary>Applies the command that a numbered request became.</summary>
    public void ApplyRequest(in Command command)
    {
        _table.Advance(command.Member, command.Position);
        long number = command.Position.Number;
        bool mine = command.Member == context.Self.Value && window.HasIssued(command.Position);
        Mutants.Swap(Mutant.WaiterFoundByNumberAlone, ref mine, window.Count > 0 && number == window.FirstNumber);
        SessionConnection? connection = null;
        if (mine)
        {
            Invariant.That(
                window.Count > 0 && window.FirstNumber == number,
                "NumbersInOrder",
                $"number {number}, the window begins at {window.FirstNumber}"
            );
            connection = window[number].Connection;
            if (connection is { IsGone: true })
                connection = null;
        }
        switch (command.Kind)
        {
            case CommandKind.Open:
                ApplyOpen(command, mine, connection);
                break;
            case CommandKind.Attach:
                ApplyAttach(command, mine, connection);
                break;
            case CommandKind.Write or CommandKind.Close:
                ApplyWriteOrClose(command, mine, connection);
                break;
            default:
                if (mine)
                    window.RemoveFirst();
                Rules.Reached(Rule.StaleAttachmentClosed, connection is not null);
                if (connection is not null)
                    clients.DisconnectStale(connection);
                break;
        }
    }

    private static Attachment OriginOf(in Command command) => new(command.Member, command.Position.Run, command.Connection);

    private void ApplyOpen(in Command command, bool mine, SessionConnection? connection)
    {
        var r = new ByteReader(command.Body);
        int timeout = r.Int32();
        ulong low = r.UInt64();
        ulong high = r.UInt64();
        var session = _table.Add(command.Member, timeout, new UInt128(high, low), OriginOf(command), SessionKeys.ReadLocks(ref r));
        session.TouchedAt = context.ExpiryMicros;
        context.Idle.Restart(session);
        session.HasOnlyRead = true;
        long zxid = _table.NextZxid();
        if (mine)
            window.RemoveFirst();
        if (connection is not null)
            clients.CompleteHandshake(connection, session, zxid);
    }

    private void ApplyAttach(in Command command, bool mine, SessionConnection? connection)
    {
        var r = new ByteReader(command.Body);
        var result = (AttachStatus)r.Byte();
        int timeout = r.Int32();
        if (mine)
            window.RemoveFirst();
        var session = _table.Find(command.Session);
        if (result == AttachStatus.Claimed && session is not null)
        {
            vouching.ApplyClaim(session.Id, OriginOf(command), timeout, connection);
            return;
        }
        if (result != AttachStatus.Attached)
        {
            Rules.Reached(Rule.HandshakeRefusedFromTheLog);
            if (connection is null)
                return;
            connection.Unapplied--;
            connection.Handshaking = false;
            connection.OnHandshake(new AttachResult { Status = result, Zxid = _table.Zxid });
            return;
        }
        Invariant.That(session is not null, "AttachedSessionExists", $"session 0x{command.Session:x}");
        MoveSession(session!, OriginOf(command), timeout, connection);
    }

    /// <summary>Attaches a session to a new connection, which is null unless it is local, and closes the previous one.</summary>
    public void MoveSession(Session session, in Attachment attached, int timeout, SessionConnection? connection)
    {
        _table.Attach(session, attached, timeout);
        session.IsTimedHere = session.IsAbandoned = false;
        var older = clients.ConnectionOf(session.Id);
        Rules.Reached(Rule.SessionMoved, older is not null);
        session.TouchedAt = context.ExpiryMicros;
        context.Idle.Restart(session);
        Mutants.Swap(Mutant.OlderConnectionStays, ref older, null);
        if (older is not null)
            clients.Disconnect(older, "its session moved to another connection");
        if (connection is not null)
            clients.CompleteHandshake(connection, session, _table.Zxid);
    }

    private void ApplyWriteOrClose(in Command command, bool mine, SessionConnection? connection)
    {
        connection?.WriteSubmittedAt = window.FirstSubmittedAt;
        connection?.BeforeApply();
        bool isWrite = command.Kind == CommandKind.Write;
        if (context.Mesh.Partition != 0)
            _table.Find(command.Session)?.HasOnlyRead = false; // the root never skips heartbeats
        long zxid = isWrite ? ApplyToMachine(command, connection is not null) : CloseSession(command.Session, connection);
        if (mine)
            window.RemoveFirst();
        if (!isWrite)
        {
            Respond(connection, zxid, default);
            return;
        }
        var write = new AppliedWrite(connection, zxid, _revoking?.RevokedBy(command.Body, zxid) ?? 0);
        if (Slices.IsUnfinished)
            _unfinished = write;
        else
            Complete(write);
    }

    private void Complete(in AppliedWrite write)
    {
        Respond(write.Connection, write.Zxid, Slices.Result);
        if (write.Revoked != 0)
            Revoke(write.Revoked); // after the response, because a client may revoke its own session
    }

    private static void Respond(SessionConnection? connection, long zxid, ReadOnlySpan<byte> result)
    {
        if (connection is not { IsGone: false })
            return;
        connection.Unapplied--;
        connection.OnApplied(zxid, result);
    }

    /// <summary>Cuts a session off from its client, and starts its timeout for the last time (sessions.md §9.1).</summary>
    private void Revoke(long id)
    {
        if (_table.Find(id) is not { IsRevoked: false } session)
            return;
        _table.Revoke(session);
        session.TouchedAt = context.ExpiryMicros;
        context.Idle.Restart(session);
        Mutants.Swap(Mutant.RevokedReleasedAtOnce, ref session.TouchedAt, long.MinValue / 2);
        var connection = clients.ConnectionOf(id);
        Mutants.Swap(Mutant.RevokedPingsAnswered, ref connection, null);
        if (connection is not null)
            clients.DisconnectRevoked(connection);
    }

    /// <summary>Applies a transaction of the state machine, and returns its zxid.</summary>
    public long ApplyToMachine(in Command command, bool wantsResult)
    {
        long zxid = _table.NextZxid();
        long time = DisplayedTime.Of(context, _table.LogTimeMillis, command.Stamp);
        Slices.Apply(new ApplyContext(context.AppliedIndex, zxid, time, command.Session, wantsResult), command.Body);
        return zxid;
    }

    public long CloseSession(long id, SessionConnection? closer) => EndSession(id, "its session was closed", closer);

    public void ExpireSession(long id) => EndSession(id, "its session expired", null);

    /// <summary>Removes a session and deletes what it owns at this position. The entry holds only its id (sessions.md §2.3).</summary>
    private long EndSession(long id, string reason, SessionConnection? closer)
    {
        long index = context.AppliedIndex;
        long zxid = _table.NextZxid();
        var session = _table.Find(id);
        Invariant.That(session is not null, "EndedSessionExists", $"session 0x{id:x} at {index}");
        _table.Remove(session!);
        context.Meter.Spend(Work.Connection);
        SessionEnded?.Invoke(id);
        clients.OnSessionEnded(id, reason, closer);
#if MUTANTS
        if (Mutants.On(Mutant.EphemeralsOutliveTheirSession))
            return zxid;
#endif
        Slices.EndSession(new ApplyContext(index, zxid, _table.LogTimeMillis, id, false));
        return zxid;
    }

    /// <summary>Applies the next slice of an unfinished entry, and responds after the last one.</summary>
    public void Continue()
    {
        Slices.Continue();
        if (Slices.IsUnfinished || _unfinished is not { } write)
            return;
        _unfinished = null;
        Complete(write);
    }

    /// <summary>Forgets an unfinished entry, because a snapshot replaces the state.</summary>
    public void Abandon()
    {
        Slices.Abandon();
        _unfinished = null;
    }
}
