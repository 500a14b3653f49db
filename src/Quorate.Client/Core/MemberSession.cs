using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// The state machine of a session and its connection. It finds a member that serves, keeps one session across all members, and decides by
/// the client's own clock when that session is lost (primitives.md §5).
/// </summary>
internal sealed class MemberSession(
    ISessionOwner owner,
    SessionChannel channel,
    MemberDialer dialer,
    CommandWindow commands,
    ClientSettings settings,
    IEventLog log
)
{
    private readonly ClusterIdentity _identity = settings.Identity;

    /// <summary>The generation of the cluster in which this object was created. Only the root's client outlasts it.</summary>
    private readonly int _generation = settings.Identity.Generation;

    private long _timeoutMicros = settings.SessionTimeoutMicros;
    private ulong _passwordLow;
    private ulong _passwordHigh;
    private bool _isLost;
    private bool _isEndConfirmed;
    private bool _isPingPending;
    private bool _hasLeftPlain;

    /// <summary>The time at which the last answered ping or Hello was sent. The leader heard of the session after that.</summary>
    private long _confirmedAt;

    /// <summary>The time of the first ping that a member failed to answer since one was last answered.</summary>
    private long _stalledSince = Instant.Never;

    /// <summary>The connection's unsent bytes when the response deadline was last set.</summary>
    private int _unsent;

    private long _helloSentAt;
    private long _pingSentAt;
    private long _pingNumber;
    private long _pingAt = Instant.Never;
    private long _responseDeadline = Instant.Never;
    private long _closeDeadline = Instant.Never;

    /// <summary>Gets the session id, or 0 if there is no session.</summary>
    public long Id { get; private set; }

    /// <summary>
    /// Gets the time from which other clients may acquire what this session holds: one timeout after the last answered ping was sent. It
    /// never decreases during a session, and is <see cref="Instant.Never"/> if there is no session or it is already lost.
    /// </summary>
    public long LostAt => Id == 0 || _isLost ? Instant.Never : _confirmedAt + _timeoutMicros;

    /// <summary>Gets why no member serves the client, or an empty string while one does.</summary>
    public string LastError { get; private set; } = "";

    /// <summary>Gets why the login was refused, or an empty string. The client keeps trying, because an operator may fix it.</summary>
    public string LoginError { get; private set; } = "";

    /// <summary>Gets whether the client has closed itself because the partition's group was deleted.</summary>
    public bool IsDeleted { get; private set; }

    /// <summary>Gets whether a partition's client has ended because its cluster was replaced. It counts as deleted, too.</summary>
    public bool IsReplaced { get; private set; }

    public long NextWake =>
        Math.Min(
            Math.Min(LostAt, _responseDeadline),
            Math.Min(
                _closeDeadline,
                channel.Phase == SessionPhase.Disconnected ? dialer.DialAt
                    : channel.IsServed ? Math.Min(_pingAt, dialer.Own?.CheckAt ?? Instant.Never)
                    : Instant.Never
            )
        );

    private ClusterGuard Guard => field ??= new(this, channel, dialer, settings, log);

    private bool IsRoot => settings.Partition == 0;

    /// <summary>Gets how long a member may take to respond. This leaves time to try two others before the session is lost.</summary>
    private long ResponseTimeout => Math.Max(_timeoutMicros / 6, ClientLimits.MinResponseTimeoutMicros);

    /// <summary>Gets the time of the next ping. On a shared connection it may be earlier, so that all pings share a packet.</summary>
    private long NextPing =>
        channel.Connection is ChannelConnection
            ? dialer.Shared!.AlignPing(_confirmedAt + _timeoutMicros / 3, _timeoutMicros / 3)
            : _confirmedAt + _timeoutMicros / 3;

    /// <summary>
    /// Loses the session if it has timed out. A partition's client also ends if the cluster was replaced, because its partition number
    /// may mean something else in the new cluster.
    /// </summary>
    public void CheckValidity()
    {
        if (!IsRoot && !channel.IsClosed && _generation != _identity.Generation)
        {
            IsReplaced = true;
            CloseAsDeleted("the cluster was replaced");
        }
        if (channel.Now >= LostAt)
            Lose("no member with a quorum responded within the session timeout");
    }

    /// <summary>Connects if an attempt is due, and gives up on a member that has not responded in time.</summary>
    public void Poll(IConnectionOwner receiver)
    {
        if (_closeDeadline <= channel.Now)
            Stop();
        if (channel.Phase == SessionPhase.Disconnected && (dialer.DialAt <= channel.Now || (dialer.IsPausing && !owner.IsIdle)))
            Dial(receiver);
        if (_responseDeadline <= channel.Now && channel.IsServed && channel.Connection!.Unsent < _unsent - ClientLimits.MaxUnsentBytes / 4)
            OnProgress();
        if (_responseDeadline > channel.Now)
            return;
        if (channel.IsServed)
            LeaveStalledMember();
        else
            Disconnect("the connection timed out");
    }

    /// <summary>
    /// Gives the member more time, because bytes are moving. This never confirms the session (links.md §1). Without pacing, the Pong may be
    /// behind more data than can arrive in time, so the client still leaves while another connection can save the session.
    /// </summary>
    public void OnProgress()
    {
        bool isWaiting = _responseDeadline != Instant.Never;
        Mutants.Swap(Mutant.MovingConnectionLeft, ref isWaiting, false);
        if (!isWaiting)
            return;
        long latest = channel is { IsServed: true, Pacing: null } ? LostAt - ResponseTimeout : Instant.Never;
        _responseDeadline = Math.Max(_responseDeadline, Math.Min(channel.Now + ResponseTimeout, latest));
        _unsent = channel.Connection!.Unsent;
    }

    /// <summary>Consecutive connections that answer no ping are one outage. Otherwise a call that stalls each would never end.</summary>
    private void LeaveStalledMember()
    {
        Disconnect("the member stopped responding");
        channel.UnservedSince = Math.Min(channel.UnservedSince, _stalledSince);
        _stalledSince = Math.Min(_stalledSince, _pingSentAt);
    }

    /// <summary>
    /// Treats the session as lost, whatever its state at the members. The client attaches it once more, only to end it, because its locks
    /// would otherwise stay held. The next session starts after that.
    /// </summary>
    public void Lose(string reason)
    {
        if (Id == 0 || _isLost)
            return;
        Headroom.Require();
        _isLost = true;
        string error = LastError.Length > 0 ? $" ({LastError})" : "";
        log.Log(LogEvent.ClientLost, Severity.Warning, $"the session is lost, along with its locks and other grants: {reason}{error}");
        if (channel.IsServed)
            Disconnect(reason);
        owner.OnSessionLost();
    }

    /// <summary>Ends the session of a closed client. Without a connection it keeps trying for one response timeout.</summary>
    public void Close()
    {
        if (Id == 0)
            Stop();
        else if (channel.IsServed)
            SendBye();
        _closeDeadline = channel.Now + ResponseTimeout;
    }

    /// <summary>Handles a connection that the member has closed. An idle client lets the others reconnect first.</summary>
    public void OnClosedByMember(string reason)
    {
        bool wasServed = channel.IsServed;
        Disconnect(reason);
        if (wasServed && owner.IsIdle)
            dialer.Pause(channel.Now);
    }

    /// <summary>Aborts the connection, if it is still open, and schedules the next attempt.</summary>
    public void Disconnect(string reason, bool isPlanned = false)
    {
        Headroom.Require();
        var connection = channel.Connection;
        channel.Connection = null;
        connection?.Abort();
        channel.StopPacing();
        bool wasServed = channel.IsServed;
        bool hasEnded = channel.Phase == SessionPhase.Ending && _isEndConfirmed;
        LastError = $"{dialer.Server}: {reason}";
        _responseDeadline = _pingAt = Instant.Never;
        if (wasServed)
        {
            channel.UnservedSince = channel.Now;
            owner.OnConnectionLost(LastError);
            if (!isPlanned)
                log.Log(LogEvent.ClientDisconnected, Severity.Info, $"lost the connection to {LastError}; trying the next member");
        }
        if (hasEnded)
            ClearSession();
        if (channel.IsClosed && Id == 0)
        {
            Stop();
            return;
        }
        channel.Phase = SessionPhase.Disconnected;
        if (IsRoot && !isPlanned)
            _identity.OnAttemptFailed();
        if (!isPlanned)
            dialer.OnMemberFailed();
        dialer.ScheduleRetry(channel.Now, failed: !hasEnded); // also after a handshake: a member may accept and disconnect repeatedly
    }

    public void SendHello()
    {
        channel.Phase = SessionPhase.Handshake;
        _helloSentAt = channel.Now;
        OnProgress();
        var w = channel.Connection!.Output;
        w.Bytes(IsRoot ? TypedFrames.Magic : TypedFrames.PartitionMagic);
        if (!IsRoot)
            w.Int32(settings.Partition);
        if (settings.User.Length > 0)
        {
            channel.Begin(ClientFrame.Login, out int login);
            w.Text(settings.User);
            w.Text(settings.Password);
            TypedFrames.End(w, login);
        }
        channel.Begin(ClientFrame.Hello, out int frame);
        w.UInt16(TypedFrames.Version);
        w.Int64(Id);
        w.UInt64(_passwordLow);
        w.UInt64(_passwordHigh);
        w.Int32(settings.SessionTimeoutMillis);
        w.Int64(commands.AnsweredThrough);
        w.Text(settings.Name);
        channel.Send(w, frame);
    }

    public bool ReceiveWelcome(ref ByteReader r)
    {
        var result = (HandshakeResult)r.Byte();
        string reason = r.Text();
        if (result != HandshakeResult.Welcome)
        {
            ulong refusing = ClusterIds.Read(ref r);
            string replicas = r.AtEnd ? "" : r.Text();
            var label = ClusterLabel.Read(ref r);
            if (r.Failed || Guard.TryLeave(refusing, label, result))
                return r.Ok;
            if (!IsRoot)
                dialer.OnRefused(replicas);
            if (dialer.IsMoving)
                Disconnect(reason); // the member that the session has left may still accept it
            else
                OnHandshakeRefused(result, reason);
            return true;
        }
        var welcome = new WelcomeFields(ref r);
        return r.Ok && welcome is { TimeoutMicros: > 0, Session: not 0 } && Attach(welcome);
    }

    /// <summary>Continues or begins the session. Returns false if the Welcome is malformed or names another session.</summary>
    private bool Attach(in WelcomeFields welcome)
    {
        if (Guard.TryLeave(welcome))
            return true;
        if (Id != 0 && welcome.Session != Id)
            return false;
        Guard.Accept(welcome);
        Id = welcome.Session;
        (_passwordLow, _passwordHigh) = welcome.Password;
        _timeoutMicros = welcome.TimeoutMicros;
        dialer.IdlePauseMicros = Math.Min(welcome.IdlePauseMicros, _timeoutMicros / 10);
        channel.Features = welcome.Features;
        channel.Observe(welcome.Zxid);
        bool ends = _isLost || channel.IsClosed;
        Mutants.Swap(Mutant.LostSessionKept, ref ends, channel.IsClosed);
        if (ends)
        {
            if (!commands.Reconcile(welcome.Answers, welcome.LastApplied, sessionContinues: false))
                return false;
            SendBye();
            return true;
        }
        LearnAddresses(welcome.Addresses, welcome.Cluster);
        if (channel.Features.HasFlag(TypedFeatures.Pacing))
            channel.StartPacing();
        Introduce();
        if (!BeginServing(welcome.Answers, welcome.LastApplied))
            return false;
        if (channel.Connection is ChannelConnection shared)
            dialer.Shared!.OnWelcome(shared);
        else if (channel.Connection is not null)
            OnPlainWelcome(welcome.CanMultiplex);
        return true;
    }

    /// <summary>Reports the client's process. This precedes every command, whose author it describes.</summary>
    private void Introduce()
    {
        if (settings.Process is not { } process || !channel.Features.HasFlag(TypedFeatures.Processes))
            return;
        var w = channel.Begin(ClientFrame.Introduce, out int frame);
        process.Write(w);
        channel.Send(w, frame);
    }

    public bool ReceiveClosing(ref ByteReader r)
    {
        string reason = r.Text();
        _isEndConfirmed = reason.Length == 0; // with a reason the session continues, even if the client has sent Bye
        OnClosedByMember(reason);
        return true;
    }

    /// <summary>Pings now instead of at the next interval, so that an unresponsive member is detected sooner.</summary>
    public void CheckConnection()
    {
        if (channel.IsServed)
            Ping();
    }

    /// <summary>Gets whether the session has a plain connection to a member with which the client also shares a connection.</summary>
    public bool HasRedundantConnection =>
        channel.IsServed && channel.Connection is not ChannelConnection && dialer.Shared?.IsEstablished(dialer.Server) == true;

    /// <summary>Reconnects to the same member through a channel.</summary>
    public void MoveToChannel()
    {
        Disconnect("the session moves to the connection that all partitions share", isPlanned: true);
        dialer.Redial(channel.Now);
    }

    /// <summary>Gets whether the session should move to its own member, and has the time to come back if that does not respond.</summary>
    public bool ShouldMoveToOwnMember() =>
        channel.IsServed && dialer.Own?.Check(dialer.Server, channel.Now, log) == true && LostAt - channel.Now > 3 * ResponseTimeout;

    public void PostponeMove() => dialer.Own!.Postpone(dialer.Server, log);

    public void MoveToOwnMember()
    {
        Disconnect("the session moves to the member in this process", isPlanned: true);
        dialer.BeginMove(channel.Now);
    }

    public void PingIfDue()
    {
        if (_pingAt <= channel.Now)
            Ping();
    }

    public bool ReceivePong(ref ByteReader r)
    {
        if (r.Int64() != _pingNumber || !_isPingPending)
            return r.Ok;
        _isPingPending = _hasLeftPlain = false;
        dialer.Failures = 0;
        _confirmedAt = _pingSentAt;
        _pingAt = NextPing;
        channel.Pacing?.Trim();
        _responseDeadline = _stalledSince = Instant.Never;
        return true;
    }
#if MUTANTS

    public void ConfirmNow() => _confirmedAt = channel.Now;
#endif

    /// <summary>Adds the comma-separated addresses that the connected member has reported.</summary>
    public void LearnAddresses(string addresses, ulong cluster = 0)
    {
        var usable = dialer.Servers.Learn(addresses, dialer.Server, isComplete: IsRoot);
        if (!IsRoot)
        {
            dialer.OnServed(usable);
            return;
        }
        _identity.Learn(cluster, addresses, [.. usable, dialer.Server]);
        _identity.OnAnswered(dialer.Server); // the list may name this member for the first time
    }

    private void Dial(IConnectionOwner receiver)
    {
        channel.Phase = SessionPhase.Dialing;
        owner.OnDialing();
        dialer.AddKnownAddresses();
        _responseDeadline = channel.Now + ResponseTimeout * dialer.TimeoutFactor;
        channel.Connection = dialer.Dial(receiver);
    }

    private bool BeginServing(ByteReader answers, long lastApplied)
    {
        // Hello confirms the session as a ping does: the leader processed it after it was sent.
        _confirmedAt = Math.Max(_confirmedAt, _helloSentAt);
        channel.Phase = SessionPhase.Serving;
        dialer.OnAttached(Id);
        channel.UnservedSince = _responseDeadline = Instant.Never;
        _isPingPending = false;
        _pingAt = NextPing;
        LastError = LoginError = "";
        dialer.EndMove();
        if (!commands.Reconcile(answers, lastApplied, sessionContinues: true))
            return false;
        long millis = _timeoutMicros / Instant.MicrosPerMilli;
        log.Log(LogEvent.ClientConnected, Severity.Info, $"connected to {dialer.Server}, session 0x{Id:x}, timeout {millis} ms");
        owner.OnServing();
        return true;
    }

    /// <summary>
    /// Leaves a plain connection that a partition does not need. It does so only once until a ping is answered, because a load balancer
    /// may alternate between old and new members. The root moves only when its member has a shared connection.
    /// </summary>
    private void OnPlainWelcome(bool canMultiplex)
    {
        if (dialer.Shared is not { } shared)
            return;
        shared.OnPlainWelcome(dialer.Server, canMultiplex);
        if (!canMultiplex || IsRoot || _hasLeftPlain)
            return;
        _hasLeftPlain = true;
        Disconnect("the member can share one connection among all sessions");
    }

    private void OnHandshakeRefused(HandshakeResult result, string reason)
    {
        if (result is HandshakeResult.UnknownSession or HandshakeResult.WrongPassword)
        {
            // The session has expired, or an operator has closed it.
            Lose(reason.Length > 0 ? reason : "the session has expired or was closed");
            ClearSession();
            Disconnect("the session has ended");
            dialer.RetryImmediately(channel.Now);
            return;
        }
        if (result == HandshakeResult.Deleted)
        {
            CloseAsDeleted("its group was deleted or is no longer known to the members");
            return;
        }
        if (result == HandshakeResult.NotAllowed && reason != LoginError)
            log.Log(LogEvent.ClientDisconnected, Severity.Warning, $"{dialer.Server} refused the login: {reason}");
        LoginError = result == HandshakeResult.NotAllowed ? reason : "";
        Disconnect(
            reason.Length > 0
                ? reason
                : result switch
                {
                    HandshakeResult.OtherVersion =>
                        $"the member does not support protocol version {TypedFrames.Version}; upgrade the member or the client",
                    HandshakeResult.NotYet =>
                        "a member of the cluster runs a release that does not support this client; upgrade all members",
                    _ => "the member is not serving clients at the moment",
                }
        );
        if (LoginError.Length > 0)
            owner.OnLoginRefused(LoginError);
    }

    private void Ping()
    {
        if (_isPingPending)
            return;
        _isPingPending = true;
        _pingSentAt = channel.Now;
        _pingNumber = _pingNumber + 1;
        _pingAt = Instant.Never;
        _responseDeadline = channel.Now + ResponseTimeout;
        var w = channel.Begin(ClientFrame.Ping, out int frame);
        w.Int64(_pingNumber);
        channel.Send(w, frame);
        _unsent = channel.Connection!.Unsent;
    }

    private void SendBye()
    {
        channel.Phase = SessionPhase.Ending;
        _isEndConfirmed = false;
        _pingAt = Instant.Never;
        _responseDeadline = channel.Now + ResponseTimeout;
        channel.Send(channel.Begin(ClientFrame.Bye, out int frame), frame);
    }

    /// <summary>Discards a session that the members have ended or no longer know.</summary>
    public void ClearSession()
    {
        Id = 0;
        _passwordLow = _passwordHigh = 0;
        _isLost = false;
        _confirmedAt = 0;
        commands.OnSessionEnded();
    }

    private void CloseAsDeleted(string reason)
    {
        IsDeleted = true;
        Lose(reason);
        ClearSession();
        owner.Close();
    }

    /// <summary>Drops the connection of a closed client, and makes no further attempt.</summary>
    public void Stop()
    {
        channel.Connection?.Abort();
        channel.Connection = null;
        channel.StopPacing();
        channel.Phase = SessionPhase.Stopped;
        _responseDeadline = _pingAt = _closeDeadline = Instant.Never;
        Id = 0;
    }
}
