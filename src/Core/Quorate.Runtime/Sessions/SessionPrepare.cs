namespace Quorate.Runtime.Sessions;

/// <summary>
/// Validates requests and turns each into exactly one log entry (sessions.md §2). It decides in log order, from the applied state and the
/// changes that are prepared but not yet applied. Apply then checks only the fence.
/// </summary>
internal sealed class SessionPrepare(SessionTable table, IStateMachine machine, int maxEntryBytes) : IRevocableSessions
{
    private readonly IRevokingMachine? _revoking = machine as IRevokingMachine;
    private readonly Dictionary<long, PendingSession> _pending = [];
    private readonly Queue<(long Sequence, long Session)> _order = new();
    private readonly StreamPosition[] _positions = new StreamPosition[256];
    private long _sequence;
    private long _applied;
    private long _stamp;
    private long _opened;

    private struct PendingSession
    {
        public long Sequence;
        public bool Ended;
        public bool Revoked;
        public Attachment Attached;
        public UInt128 Password;
        public int TimeoutMillis;
    }

    public bool IsOpen { get; private set; }

    /// <summary>Gets the partition whose rules decide which time an entry shows. Without one, that is log time.</summary>
    private SessionContext? Partition { get; init; }

    /// <summary>
    /// Gets a value indicating whether the last command ends a session that owns too much to record it as pending. Nothing may be prepared
    /// until that command is applied (turns.md §4).
    /// </summary>
    public bool IsEnding => _ending > _applied;

    /// <summary>The sequence number of that command.</summary>
    private long _ending;
    private int? _agreedEntryBytes;

    /// <summary>Gets or sets the size of the largest entry, with its header. If requests are ordered, it is a replicated setting.</summary>
    public int MaxEntryBytes
    {
        get => _agreedEntryBytes ?? Partition?.Options.MaxEntryBytes ?? maxEntryBytes;
        set => _agreedEntryBytes = value;
    }

    /// <summary>Gets a value indicating whether each predicted zxid is compared with the one that apply assigns.</summary>
    public bool CheckInvariants { get; init; }

    private readonly Queue<(long Sequence, long Zxid)> _predicted = new();
    private long _zxid; // the last zxid once everything prepared is applied

    /// <summary>Gets or sets the leader's clock (<see cref="PrepareContext.ClockMillis"/>). It is 0 if requests are ordered.</summary>
    public long ClockMillis { get; set; }

    /// <summary>Gets the term of the entries being prepared.</summary>
    public ulong Term { get; private set; }

    /// <summary>Gets the number of transactions that are prepared but not yet applied.</summary>
    public long InFlight => _sequence - _applied;

    public static SessionPrepare For(SessionContext partition) =>
        new(partition.Table, partition.Machine, partition.Options.MaxEntryBytes)
        {
            Partition = partition,

            CheckInvariants = partition.Options.CheckInvariants,
        };

    /// <summary>Starts preparing, once the first entry of the leader's term is applied and nothing is pending (sessions.md §2.5).</summary>
    public void Open(ulong term)
    {
        Close();
        IsOpen = true;
        Term = term;
        _stamp = table.LogTimeMillis;
        _opened = table.SessionCounter;
        for (int m = 0; m < _positions.Length; m++)
            _positions[m] = table.PositionOf((byte)m);
    }

    /// <summary>Stops preparing and discards all pending changes.</summary>
    public void Close()
    {
        if (!IsOpen)
            return;
        IsOpen = false;
        _sequence = _applied = _ending = 0;
#if MUTANTS
        if (Mutants.On(Mutant.PendingKeptAcrossTerms))
            return;
#endif
        Rules.Reached(Rule.PendingThrownAway, _order.Count > 0);
        _predicted.Clear();
        _pending.Clear();
        _order.Clear();
        machine.ResetPending();
    }

    /// <summary>Returns the position of the member's last prepared request.</summary>
    public StreamPosition LastPreparedOf(byte member) => _positions[member];

    /// <summary>Returns whether a request is the next one in its member's current stream (sessions.md §4.2).</summary>
    public bool IsNextInStream(byte member, in StreamPosition position, ClusterConfiguration configuration)
    {
        if (!configuration.Names(new ReplicaId(member), position.Directory))
            return false;
        var taken = _positions[member];
#if MUTANTS
        if (Mutants.On(Mutant.StreamNumberTwice))
            return position.Number <= taken.Number + 1;
#endif
        Rules.Reached(Rule.OldRunRefused, position.Directory == taken.Directory && position.Run < taken.Run);
        if (position.Directory != taken.Directory)
            return position.Number == 1;
        if (position.Run < taken.Run)
            return false;
        bool isNext = position.Number == taken.Number + 1;
        Mutants.Swap(Mutant.LaterNumberFirst, ref isNext, position.Number > taken.Number);
        return position.Run > taken.Run ? position.Number == 1 : isNext;
    }

    /// <summary>Writes the entry for a request that <see cref="IsNextInStream"/> has accepted.</summary>
    public void Prepare(byte member, in StreamPosition position, in StreamRequest request, long wallMillis, ByteWriter into)
    {
        _positions[member] = position;
        var command = Begin(request.Kind, wallMillis);
        command.Member = member;
        command.Position = position;
        command.Session = request.Session;
        command.Connection = request.Connection;
        var connection = new Attachment(member, position.Run, request.Connection);
        switch (request.Kind)
        {
            case CommandKind.Open:
                NextZxid();
                command.WriteHeader(into);
                into.Bytes(request.Body);
                AddPendingOpen(request.Body, connection);
                return;
            case CommandKind.Attach:
                PrepareAttach(ref command, request, connection, into);
                return;
            case CommandKind.Write when IsAttached(request.Session, connection) && !IsRevoked(request.Session):
                command.WriteHeader(into);
                PrepareWrite(Context(request.Session, command.Stamp) with { Sessions = this }, request.Body, into);
                return;
            case CommandKind.Close when IsAttached(request.Session, connection) && !IsRevoked(request.Session):
                command.WriteHeader(into);
                End(request.Session);
                return;
            default:
                command.Kind = request.Kind is CommandKind.Write or CommandKind.Close ? CommandKind.Stale : CommandKind.Empty;
                command.WriteHeader(into);
                return;
        }
    }

    /// <summary>Writes an expiry. Returns false if the session has ended or moved, even by a pending change (sessions.md §6.1).</summary>
    public bool PrepareExpire(Session session, long wallMillis, ByteWriter into)
    {
        if (!IsAttached(session.Id, session.Attached))
            return false;
        var command = Begin(CommandKind.Expire, wallMillis);
        command.Session = session.Id;
        command.WriteHeader(into);
        End(session.Id);
        return true;
    }

    public void PrepareEpoch(long wallMillis, ByteWriter into)
    {
        Begin(CommandKind.Epoch, wallMillis).WriteHeader(into);
        Predict(((_zxid >> 32) + 1) << 32);
    }

    /// <summary>Writes the entry for a request outside any member's stream: the leader's own, or a direct client's.</summary>
    public void PrepareSweep(ReadOnlySpan<byte> request, long wallMillis, ByteWriter into, long session = 0, PublicKey key = default)
    {
        var command = Begin(CommandKind.Sweep, wallMillis);
        command.Session = session;
        command.WriteHeader(into);
        machine.Prepare(Context(session, command.Stamp, key) with { Sessions = session == 0 ? this : null }, request, into);
    }

    /// <summary>
    /// Writes the entry for an ordered sweep. The state machine learns which member proposed it, and how many members must agree to include
    /// an honest one.
    /// </summary>
    public void PrepareOrderedSweep(in Command request, int witnesses, ByteWriter into)
    {
        var command = Begin(CommandKind.Sweep, request.Stamp);
        command.WriteHeader(into);
        long? swept = Partition is { HasDisplayedTimes: true } ? request.Connection : null;
        var context = Context(0, command.Stamp) with { Member = request.Member, Witnesses = witnesses, Sessions = this, SweptZxid = swept };
        machine.Prepare(context, request.Body, into);
    }

    /// <summary>Releases the pending changes of the oldest prepared transaction, which has now been applied.</summary>
    public void OnApplied()
    {
        _applied++;
        if (_predicted.TryPeek(out var first) && first.Sequence == _applied)
            Invariant.That(
                _predicted.Dequeue().Zxid == table.Zxid,
                "ZxidForeseen",
                $"predicted 0x{first.Zxid:x}, assigned 0x{table.Zxid:x}"
            );
        machine.ReleasePending(_applied);
        while (_order.Count > 0 && _order.Peek().Sequence <= _applied)
        {
            var (sequence, session) = _order.Dequeue();
            if (_pending.TryGetValue(session, out var p) && p.Sequence == sequence)
                _pending.Remove(session);
        }
    }

    private Command Begin(CommandKind kind, long wallMillis)
    {
        if (InFlight == 0)
            _zxid = table.Zxid;
        _sequence++;
        _stamp = Math.Max(Math.Max(_stamp, table.LogTimeMillis), wallMillis);
        return new Command
        {
            Kind = kind,
            Term = Term,
            Stamp = DisplayedTime.Of(Partition, _stamp, wallMillis),
        };
    }

    private PrepareContext Context(long session, long stamp, PublicKey key = default) =>
        new(_sequence, session, stamp, MaxEntryBytes - Command.HeaderBytes, key, NextZxid(), ClockMillis) { LogTimeMillis = _stamp };

    /// <summary>Predicts the zxid that apply will assign to this transaction.</summary>
    private long NextZxid()
    {
        Mutants.Swap(Mutant.ZxidForeseenFromApplied, ref _zxid, table.Zxid);
        return Predict(table.ZxidAfter(_zxid));
    }

    private long Predict(long zxid)
    {
        if (CheckInvariants)
            _predicted.Enqueue((_sequence, zxid));
        return _zxid = zxid;
    }

    private void PrepareAttach(ref Command command, in StreamRequest request, in Attachment connection, ByteWriter into)
    {
        var r = new ByteReader(request.Body);
        int timeout = r.Int32();
        ulong low = r.UInt64();
        ulong high = r.UInt64();
        var session = table.Find(request.Session);
        bool pending = _pending.TryGetValue(request.Session, out var p);
        // A direct client's session is bound to its key and cannot be attached to a member (pbft.md §17 H4).
        bool ended = pending ? p.Ended : session is null || session.Attached == default;
        var given = new UInt128(high, low);
        bool locked = session is { Locks.Length: > 0 };
        var password = session?.Password ?? p.Password;
        bool fits = locked ? SessionKeys.Fits(session!, connection.Member, given) : password == given;
        var result =
            ended ? Frontends.AttachStatus.UnknownSession
            : !fits ? Frontends.AttachStatus.WrongPassword
            : IsRevoked(request.Session) ? Frontends.AttachStatus.Revoked
            : locked && session!.Attached.Member != connection.Member ? Frontends.AttachStatus.Claimed
            : Frontends.AttachStatus.Attached;
        if (timeout == 0)
            timeout = pending ? p.TimeoutMillis : session?.TimeoutMillis ?? 0; // 0 keeps the current timeout
        command.WriteHeader(into);
        into.Byte((byte)result);
        into.Int32(timeout);
        if (result != Frontends.AttachStatus.Attached)
            return;
        AddPending(
            request.Session,
            new PendingSession
            {
                Attached = connection,
                Password = password,
                TimeoutMillis = timeout,
            }
        );
    }

    /// <summary>
    /// Records an open as pending, under the id that apply will assign. A member that applies it before the leader may already serve the
    /// client, whose next write or attach must find the session (sessions.md §2.2).
    /// </summary>
    private void AddPendingOpen(ReadOnlySpan<byte> body, in Attachment connection)
    {
        var r = new ByteReader(body);
        int timeout = r.Int32();
        ulong low = r.UInt64();
        ulong high = r.UInt64();
        AddPending(
            SessionTable.IdOf(connection.Member, ++_opened),
            new PendingSession
            {
                Attached = connection,
                Password = new UInt128(high, low),
                TimeoutMillis = timeout,
            }
        );
    }

    private void PrepareWrite(in PrepareContext context, ReadOnlySpan<byte> request, ByteWriter into)
    {
        int start = into.Length;
        machine.Prepare(context, request, into);
        if (_revoking?.RevokedBy(into.Written[start..], context.Zxid) is long id and not 0 && StateOf(id) is { Ended: false } state)
            AddPending(id, state with { Revoked = true });
    }

    public RevocationTarget? FindTarget(long session, long requester)
    {
        if (StateOf(session) is not { Ended: false, Attached.Member: var member } target)
            return null;
        if (target.Attached == SessionTable.Imported)
            return new(target.TimeoutMillis, member, IsPermitted: true);
        bool trustsOthers = table.Find(session) is not { Locks.Length: > 0 };
        return new(target.TimeoutMillis, member, member != 0 && (trustsOthers || StateOf(requester).Attached.Member == member));
    }

    private PendingSession StateOf(long session) =>
        _pending.TryGetValue(session, out var pending) ? pending
        : table.Find(session) is not { } s ? new() { Ended = true }
        : new()
        {
            Attached = s.Attached,
            Password = s.Password,
            TimeoutMillis = s.TimeoutMillis,
            Revoked = s.IsRevoked,
        };

    /// <summary>Determines whether the end of an applied session is pending.</summary>
    public bool HasEnded(long session) => _pending.TryGetValue(session, out var pending) && pending.Ended;

    public bool IsRevoked(long session)
    {
        bool revoked = table.IsRevoked(session) || (_pending.TryGetValue(session, out var pending) && pending.Revoked);
        Mutants.Swap(Mutant.RevokedAttaches, ref revoked, false);
        return revoked;
    }

    private bool IsAttached(long session, in Attachment connection)
    {
        if (_pending.TryGetValue(session, out var p))
            return !p.Ended && p.Attached == connection;
        bool isAttached = table.Find(session) is { } s && s.Attached == connection;
        Mutants.Swap(Mutant.StaleAttachmentServed, ref isAttached, table.Find(session) is not null);
        return isAttached;
    }

    private void End(long session)
    {
        NextZxid();
        if (Partition is null || machine is not ISlicedMachine sliced)
            machine.PrepareSessionEnd(_sequence, session);
        else if (!sliced.TryPrepareSessionEnd(_sequence, session, Partition.Meter.Slice))
            _ending = _sequence;
        Mutants.Swap(Mutant.PreparedOverLargeEnd, ref _ending, 0);
        AddPending(session, new PendingSession { Ended = true });
    }

    private void AddPending(long session, PendingSession pending)
    {
        pending.Sequence = _sequence;
        _pending[session] = pending;
        _order.Enqueue((_sequence, session));
    }
}
