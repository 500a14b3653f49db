using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// The deterministic client of one partition. It connects the session to the classes that track each kind of call: it passes received
/// frames to them and decides in which order they send and fail. In each turn its owner calls <see cref="BeginTurn"/>, delivers the
/// network's callbacks, and then calls <see cref="Poll"/>.
/// </summary>
internal sealed class ClientCore : IConnectionOwner, ISessionOwner
{
    private readonly SessionChannel _channel;
    private readonly MemberDialer _dialer;
    private readonly MemberSession _session;
    private bool _isBroken;
    private bool _isInPiece;
    private bool _haveReadsFilledLink;
    private readonly CallTimeouts _timeouts;
    private readonly PendingReads _reads = new();
    private readonly AddressQuery? _addresses;
    private long _backoffUntil;
    private int _backoffs;

    public ClientCore(INetwork network, ClientSettings settings, IEventLog log)
    {
        if (settings.Servers.Count == 0)
            throw new ArgumentException("At least one server address is required.", nameof(settings));
        _channel = new SessionChannel(settings.Identity);
        _dialer = new MemberDialer(network, settings);
        _timeouts = new CallTimeouts(_channel, settings.SessionTimeoutMicros);
        Commands = new CommandWindow(_channel, _timeouts);
        Queries = new QueryTracker(_channel, _timeouts, _reads);
        Waiters = new WaiterTracker(_channel, _timeouts, _reads, Commands, settings);
        Follows = new FollowTracker(_channel, _timeouts, _reads, _dialer, log, reason => _session!.Disconnect(reason, isPlanned: true));
        Registrations = new RegistrationTracker(_channel, _timeouts, Commands);
        Routes = new GroupResolver(_channel, Queries, settings.SessionTimeoutMicros);
        Connects = new ConnectCalls(_channel, _timeouts);
        Presence = new PresenceReporter(_channel, _reads, settings);
        _session = new MemberSession(this, _channel, _dialer, Commands, settings, log);
        if (settings.WatchesAddresses)
            _addresses = new AddressQuery(Queries, _session);
    }

    public CommandWindow Commands { get; }
    public QueryTracker Queries { get; }
    public WaiterTracker Waiters { get; }
    public FollowTracker Follows { get; }
    public RegistrationTracker Registrations { get; }
    public GroupResolver Routes { get; }
    public ConnectCalls Connects { get; }
    public PresenceReporter Presence { get; }

    /// <summary>Gets the monotonic time, in microseconds, by which <see cref="Poll"/> must be called. Input resets it to 0.</summary>
    public long NextWake { get; private set; }

    /// <summary>Gets the handler for an exception during input. It keeps the exception from the other sessions of the connection.</summary>
    public Action<Exception>? OnBroken { get; init; }

    /// <summary>Gets the number of connections on which a member has served this client.</summary>
    public int Connections { get; private set; }

    public Connection? Connection => _channel.Connection;
    public bool IsServed => _channel.IsServed;
    public bool IsMoving => _dialer.IsMoving;
    public bool IsOutputFull => IsServed && !_channel.HasCapacity;
    public bool IsClosed => _channel.IsClosed;

    /// <summary>Gets whether a frame is being sent or received in pieces. On other threads, the value is only a hint.</summary>
    public bool IsTransferring => _channel.IsUploading || _channel.Pacing is { Received.Length: > 0 };
    private bool IsInTransit => IsTransferring || Queries.HasUnrepeatable();
    public bool IsStopped => _channel.Phase == SessionPhase.Stopped;
    public long Zxid => _channel.Zxid;
    public string Server => _dialer.Server;
    public ServerList Servers => _dialer.Servers;
    public long SessionId => _session.Id;
    public long LostAt => _session.LostAt;
    public string LastError => _session.LastError;
    public string LoginError => _session.LoginError;
    public bool IsDeleted => _session.IsDeleted;
    public bool IsReplaced => _session.IsReplaced;

    bool ISessionOwner.IsIdle =>
        !IsClosed
        && Commands.IsEmpty
        && Queries.Count == (_addresses is { IsOpen: true } ? 1 : 0)
        && _reads.Count + Waiters.Count + Connects.Count == 0;

    /// <inheritdoc cref="MemberSession.Lose"/>
    public void LoseSession(string reason) => _session.Lose(reason);

    /// <inheritdoc cref="MemberSession.CheckConnection"/>
    public void CheckConnection() => _session.CheckConnection();

    /// <inheritdoc cref="MemberSession.Stop"/>
    public void Stop() => _session.Stop();

    /// <summary>Starts a turn. A session that has timed out is lost here, before any received bytes are read.</summary>
    public void BeginTurn(Instant now)
    {
        _channel.Now = now.Micros;
        _session.CheckValidity();
    }

    /// <summary>Performs all work that is due, and returns <see cref="NextWake"/>.</summary>
    public long Poll(Instant now)
    {
        BeginTurn(now);
        if (_dialer.Own is { } own)
            ReturnToOwnMember(own);
        if (_session.HasRedundantConnection && !Queries.CarriesMessages)
            _session.MoveToChannel();
        _session.Poll(this);
        Waiters.Expire();
        while (_timeouts.FirstExpired is { } call)
            Fail(call, LastError);
        Routes.Poll(LastError);
        if (Queries.TakeProbe())
            _session.CheckConnection();
        if (IsServed)
        {
            _session.PingIfDue();
            Registrations.RetryDelayed();
            SendRequests();
        }
        return NextWake = Math.Min(ComputeNextWake(), Queries.ProbeAt);
    }

    /// <summary>
    /// Releases everything that is held, fails all pending and future calls, and ends the session. If no member can be reached within a
    /// short time, the session is left to expire.
    /// </summary>
    public void Close()
    {
        if (IsClosed)
            return;
        _channel.IsClosed = true;
        FailReads("");
        Waiters.Close();
        Registrations.Close();
        Commands.Close();
        _session.Close();
    }

    /// <summary>
    /// Gives up the session after an exception, and forgets all calls without notifying them, except those that wait for a route. The next
    /// connection begins at <paramref name="dialAt"/>. If this method throws, it can be repeated.
    /// </summary>
    public void Reset(Instant now, string reason, long dialAt)
    {
        _channel.Now = now.Micros;
        _isBroken = _isInPiece = false;
        NextWake = 0;
        _timeouts.Clear();
        _reads.Clear();
        Commands.Clear();
        Queries.Clear();
        Waiters.Clear();
        Follows.Clear();
        Registrations.Clear();
        Connects.Clear();
        _addresses?.OnUnavailable(reason);
        _session.Disconnect(reason, isPlanned: true);
        _session.Lose(reason);
        _dialer.RetryImmediately(dialAt);
        Routes.QueryAgain();
        if (IsClosed)
            _session.Close();
    }

    /// <summary>
    /// Handles a loss on a new core, where that has no effect. It initializes the generic types that a real loss needs, which could
    /// otherwise fail permanently on a full heap (hosts.md §3).
    /// </summary>
    public void RehearseLoss()
    {
        ISessionOwner owner = this;
        owner.OnConnectionLost("");
        owner.OnSessionLost();
        Routes.QueryAgain();
    }

    void IConnectionOwner.OnConnected(Connection connection)
    {
        NextWake = 0;
        if (connection == _channel.Connection)
            _session.SendHello();
    }

    int IConnectionOwner.OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        NextWake = 0;
        try
        {
            return _isBroken ? bytes.Length : ReceiveFrames(connection, bytes);
        }
        catch (Exception broken) when (OnBroken is not null && broken is not OutOfMemoryException)
        {
            _isBroken = true;
            OnBroken(broken);
            return bytes.Length;
        }
    }

    private int ReceiveFrames(Connection connection, ReadOnlySpan<byte> bytes)
    {
        if (connection == _channel.Connection)
            _session.OnProgress();
        int used = ReceiveWholeFrames(connection, bytes);
        return connection == _channel.Connection ? used : bytes.Length;
    }

    private int ReceiveWholeFrames(Connection connection, ReadOnlySpan<byte> bytes)
    {
        int used = 0;
        while (connection == _channel.Connection)
        {
            var frame = TypedFrames.Next(bytes[used..], out bool broken, TypedFrames.MaxWelcomeBytes);
            if (broken)
                _session.Disconnect(ClientLimits.NotQuorate);
            if (frame.IsEmpty)
                break;
            used += 4 + frame.Length;
            if (!Receive(frame))
                _session.Disconnect(ClientLimits.UnreadableFrame);
            Follows.EndUpdate();
        }
        return used;
    }

    void IConnectionOwner.OnClosed(Connection connection, CloseReason reason)
    {
        if (connection != _channel.Connection)
            return;
        NextWake = 0;
        _channel.Connection = null;
        _session.OnClosedByMember(reason.Text);
    }

    void ISessionOwner.OnDialing()
    {
        _reads.Clear(); // every read is queued again for the next connection
        Commands.DropAbandoned();
    }

    void ISessionOwner.OnServing()
    {
        Connections++;
        Presence.OnConnected();
        _reads.Clear(); // a new connection has no queries, watches or follows
        Waiters.RequeueWatches();
        Queries.Requeue();
        Follows.Requeue();
        _addresses?.Ask();
        Connects.CompleteAll();
    }

    void ISessionOwner.OnConnectionLost(string reason) => Queries.FailUnrepeatable(reason);

    void ISessionOwner.OnSessionLost()
    {
        Waiters.OnSessionLost();
        Registrations.OnSessionLost();
    }

    void ISessionOwner.OnLoginRefused(string reason)
    {
        FailReads(reason);
        Waiters.FailWaiting(reason);
        Registrations.FailPending(reason);
        while (_timeouts.First is { } call)
            Fail(call, reason);
        Commands.OnLoginRefused(reason);
    }

    /// <summary>Handles a frame. Like all methods that parse frames, it returns false if the frame is malformed or unexpected.</summary>
    private bool Receive(ReadOnlySpan<byte> frame)
    {
        var r = new ByteReader(frame);
        var kind = (MemberFrame)r.Byte();
        if (kind == MemberFrame.Closing)
            return _session.ReceiveClosing(ref r);
#if MUTANTS
        if (IsServed && Mutants.On(Mutant.LostCountsFromAnyAnswer))
            _session.ConfirmNow();
#endif
        if (_channel.Phase == SessionPhase.Handshake)
            return kind == MemberFrame.Welcome && _session.ReceiveWelcome(ref r);
        if (_channel.Phase == SessionPhase.Ending)
            return true; // sent before the member received Bye
        return kind switch
        {
            MemberFrame.Answer => ReceiveAnswer(ref r),
            MemberFrame.Reply => ReceiveReply(ref r, followsEvents: true),
            (MemberFrame)PacingFrame.UrgentReply => ReceiveReply(ref r, followsEvents: false),
            MemberFrame.Change => Waiters.ReceiveChange(ref r),
            MemberFrame.Refused => ReceiveRefusal(ref r),
            MemberFrame.Pong => _session.ReceivePong(ref r),
            MemberFrame.Following => Follows.ReceiveFollowing(ref r),
            MemberFrame.Progress => Follows.ReceiveProgress(ref r),
            MemberFrame.Branch => Follows.ReceiveBranch(ref r),
            MemberFrame.Event => Follows.ReceiveEvent(ref r),
            _ => _channel.Pacing is { } pacing && ReceivePacing(pacing, (PacingFrame)kind, ref r),
        };
    }

    private bool ReceivePacing(PacedFrames pacing, PacingFrame kind, ref ByteReader r)
    {
        if (_isInPiece || !pacing.Receive(kind, ref r, _channel.Now))
            return false;
        if (kind == PacingFrame.Probe)
            _channel.Connection!.Flush();
        if (kind != PacingFrame.Piece)
            return true;
        _isInPiece = true;
        int used = ReceiveWholeFrames(_channel.Connection!, pacing.Received.Written);
        _isInPiece = false;
        pacing.Consume(used);
        return true;
    }

    private bool ReceiveAnswer(ref ByteReader r)
    {
        long number = r.Int64();
        long zxid = r.Int64();
        var code = (AnswerCode)r.Byte();
        if (r.Failed)
            return false;
        _channel.Observe(zxid);
        _backoffs = _dialer.Failures = 0; // the member works, so a reconnect needs no backoff
        Commands.OnAnswer(number, zxid, code, ref r);
        return true;
    }

    private bool ReceiveReply(ref ByteReader r, bool followsEvents)
    {
        long id = r.Int64();
        long zxid = r.Int64();
        var code = (AnswerCode)r.Byte();
        if (r.Failed)
            return false;
        if (zxid > 0 && followsEvents) // without a version, the reply does not depend on the log
            Follows.LastReplyVersion = zxid;
        _channel.Observe(zxid);
        return Queries.TryComplete(id, code, ref r) || Follows.ReceivePage(id, zxid, code, ref r);
    }

    private bool ReceiveRefusal(ref ByteReader r)
    {
        var frame = (ClientFrame)r.Byte();
        long id = r.Int64();
        var code = (AnswerCode)r.Byte();
        string reason = r.Text();
        if (r.Failed)
            return false;
        if (code == AnswerCode.Busy)
            BackOff();
        if (frame == ClientFrame.Command)
            Commands.OnRefused(id, code, reason);
        if (frame is not (ClientFrame.Ask or ClientFrame.Watch or ClientFrame.Follow))
            return true;
        if (code == AnswerCode.Busy)
            _reads.Enqueue(id, isUrgent: frame == ClientFrame.Watch);
        else if (!Queries.TryRefuse(id, code, reason) && !Waiters.TryRefuseWatch(id, code, reason))
            Follows.OnRefused(id, code, reason);
        return true;
    }

    /// <summary>Delays all requests because the member is overloaded. Each pause doubles until a command is answered.</summary>
    private void BackOff()
    {
        if (_backoffUntil > _channel.Now)
            return; // this request was sent before the pause
        _backoffUntil = _channel.Now + _dialer.Jitter(Math.Min(ClientLimits.MaxBackoffMicros, 10_000L << Math.Min(_backoffs++, 10)));
    }

    private void SendRequests()
    {
        Commands.ContinueUpload();
        if (_backoffUntil > _channel.Now)
            return;
        while (_reads.Urgent.Count > 0 && _channel.HasUrgentCapacity)
            SendRead(_reads.Urgent.Dequeue());

        // Reads and commands take turns on a link that is always full.
        if (_haveReadsFilledLink && _channel.HasCapacity)
        {
            _haveReadsFilledLink = false;
            Commands.SendQueued();
        }
        while (_reads.Ordinary.Count > 0 && _channel.HasCapacity)
        {
            SendRead(_reads.Ordinary.Dequeue());
            _haveReadsFilledLink = !_channel.HasCapacity;
        }
        Commands.SendQueued();
    }

    /// <summary>A busy sender has a message in transit at almost every check, so a postponed move uses the first gap.</summary>
    private void ReturnToOwnMember(OwnMemberRoute own)
    {
        if (own.IsPostponed && !IsInTransit)
            own.Resume(_channel.Now);
        if (!_session.ShouldMoveToOwnMember())
            return;
        if (IsInTransit)
            _session.PostponeMove();
        else
            _session.MoveToOwnMember();
    }

    private void SendRead(long id)
    {
        if (!Queries.TrySend(id) && !Waiters.TrySendWatch(id))
            Follows.Send(id);
    }

    private long ComputeNextWake()
    {
        if (IsStopped)
            return Instant.Never;
        long wake = Math.Min(Math.Min(_session.NextWake, Waiters.NextWake), Math.Min(Routes.NextWake, _timeouts.NextWake));
        return IsServed ? Math.Min(wake, Math.Min(Registrations.RetryAt, NextSend())) : wake;
    }

    private long NextSend()
    {
        if (_reads.Count == 0 && !Commands.CanSend)
            return Commands.IdleAt;
        return _channel.HasCapacity ? Math.Max(_backoffUntil, _channel.Now) : _channel.Now + ClientLimits.FullBufferRetryMicros;
    }

    private void Fail(Call call, string reason)
    {
        switch (call)
        {
            case Command command:
                Commands.Fail(command, reason);
                break;
            case Waiter waiter:
                Waiters.Fail(waiter, reason);
                break;
            case Registration registration:
                Registrations.Fail(registration, reason);
                break;
            case Query query:
                Queries.Fail(query, reason);
                break;
            case Follow follow:
                Follows.Fail(follow, reason);
                break;
            default:
                Connects.Fail((ConnectCall)call, reason);
                break;
        }
    }

    private void FailReads(string reason)
    {
        Routes.FailAll(reason);
        Queries.FailAll(reason);
        Connects.FailAll(reason);
        Follows.FailAll(reason);
    }
}
