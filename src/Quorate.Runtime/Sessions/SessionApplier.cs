using Quorate.Runtime.Frontends;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Applies prepared commands to the session table and the state machine, and responds to the local connections that wait for them.
/// No request is answered before it is applied (DESIGN §3).
/// </summary>
internal sealed class SessionApplier(SessionContext context, RequestWindow window, SessionClients clients, SessionVouching vouching)
{
    private readonly SessionTable _table = context.Table;
    private readonly ByteWriter _result = new(4096);
    private readonly IRevokingMachine? _revoking = context.Machine as IRevokingMachine;
    private ApplyContext _ending;

    /// <summary>Gets the result of the last transaction that was applied with a request for it.</summary>
    public ReadOnlySpan<byte> Result => _result.Written;

    public Action<long>? SessionEnded { get; set; }

    /// <summary>
    /// Gets a value indicating whether the end of a session is partly applied. Deleting many nodes takes several turns, so that
    /// heartbeats are not delayed. Meanwhile nothing else is prepared or applied and only pings are answered, so the partial state stays
    /// hidden.
    /// </summary>
    public bool IsEnding { get; private set; }

    /// <summary>Gets or sets a value indicating whether a session ends in one step, because an entry may hold several commands.</summary>
    public bool EndsAtOnce { get; set; }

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
        if (connection is { IsGone: false })
        {
            connection.Unapplied--;
            connection.OnApplied(zxid, isWrite ? _result.Written : default);
        }
        // After the response, because a client may revoke its own session.
        if (isWrite && _revoking?.RevokedBy(command.Body, zxid) is long revoked and not 0)
            Revoke(revoked);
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
        _result.Clear();
        long time = DisplayedTime.Of(context, _table.LogTimeMillis, command.Stamp);
        var applying = new ApplyContext(context.AppliedIndex, zxid, time, command.Session, wantsResult);
        context.Machine.Apply(applying, command.Body, context.Frontend, _result);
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
        var ending = new ApplyContext(index, zxid, _table.LogTimeMillis, id, false);
        if (EndsAtOnce || context.Machine is not ISlicedMachine)
            context.Machine.ApplySessionEnd(ending, id, context.Frontend);
        else
        {
            _ending = ending;
            IsEnding = true;
            ContinueEnding();
        }
        return zxid;
    }

    /// <summary>Applies the next slice of a session's end.</summary>
    public void ContinueEnding()
    {
        var meter = context.Meter;
        for (long began = meter.Total; IsEnding && meter.Total - began <= meter.Slice; )
            IsEnding = !((ISlicedMachine)context.Machine).ApplySessionEnd(_ending, _ending.Session, context.Frontend, max: 1);
    }

    public void AbandonEnding() => IsEnding = false;

    public void Trim(int maxBytes) => _result.Trim(maxBytes);
}
