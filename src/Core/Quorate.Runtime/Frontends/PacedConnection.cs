using System.Globalization;
using Quorate.Wire;

namespace Quorate.Runtime.Frontends;

/// <summary>
/// A client connection that is served at the client's own pace (sessions.md §7.2), within its share of a turn and the capacity for unread
/// responses. While it waits for a resource, its socket is not read; the owner of that resource resumes it.
/// </summary>
internal abstract class PacedConnection(ClientResources shares, Connection connection, ISessions sessions)
    : SessionConnection,
        IConnectionOwner,
        IAdmittedClient
{
    private protected enum Stage : byte
    {
        /// <summary>No message has been received yet.</summary>
        Fresh,

        /// <summary>The handshake waits for its log entry to be applied.</summary>
        Handshaking,
        Open,

        /// <summary>Input is ignored, and the connection closes after its last response is sent.</summary>
        Ending,
        Gone,
    }

    /// <summary>The reasons for which reading is paused.</summary>
    [Flags]
    private protected enum Hold : byte
    {
        None = 0,

        /// <summary>The handshake is not applied yet.</summary>
        Handshake = 1,

        /// <summary>The stream's window is full, and a write or a handshake is next.</summary>
        Window = 2,

        /// <summary>The limit of parked requests is reached.</summary>
        Parked = 4,

        /// <summary>A long response is being produced.</summary>
        Answer = 8,

        /// <summary>The client has not read enough of its answers.</summary>
        Output = 16,

        /// <summary>It waits for a turn, and has sent so much that its pings are no longer looked for.</summary>
        Turn = 32,

        /// <summary>The member does not know yet whether it may serve.</summary>
        Proof = 64,

        /// <summary>The next request waits for <see cref="RetryRequest"/>.</summary>
        Deferred = 128,
    }

    /// <summary>The estimated cost of a connection's first turn.</summary>
    private const int UnknownWork = 32 * 1024;

    private const int LargeRequestBytes = 16 * 1024;

    private protected readonly ClientResources _shares = shares;
    private protected readonly Connection _connection = connection;
    private protected readonly ISessions _sessions = sessions;
    private protected Stage _stage;
    private protected Hold _hold;
    private protected long _sessionId;
    private protected int _timeout;
    private protected int _turnRequests;
    private protected int _turnBytes;
    private protected int _left;
    private protected bool _turnGranted;
    private long _turn = -1;
    private long _flushedInTurn = -1;
    private long _expectedWork = UnknownWork;
    private long _workBegan;
    private protected int _unread;
    private bool _waitsToCatchUp;
    private bool _waitsToSend;
    private bool _waitsForProof;

    public string Address { get; private protected init; } = "";

    /// <summary>Gets the address and port in ZooKeeper's format.</summary>
    internal string Remote => ClientAddress.WithPort(Address, _connection.RemoteAddress);

    internal long SessionId => _sessionId;

    /// <summary>Gets or sets whether the session exists only in the frontend (zookeeper.md §2.9).</summary>
    internal bool IsReadOnly { get; set; }

    public bool IsFresh => _stage == Stage.Fresh;
    public bool IsSecure => _connection.IsSecure;
    public bool IsChannel => _connection is ChannelConnection;

    /// <summary>Gets the connection that carries this one as a channel, or null.</summary>
    internal MultiplexedConnection? Carrier => (_connection as ChannelConnection)?.Multiplexer as MultiplexedConnection;

    /// <summary>Gets or sets its index in the list of clients that wait for the window, or -1.</summary>
    internal int Awaiting { get; set; } = -1;
    internal bool InBacklog { get; set; }

    /// <summary>Gets the time at which the client last read pending output.</summary>
    internal long ReadAt { get; private protected set; }

    /// <summary>Gets the unread bytes from earlier turns.</summary>
    internal long LeftBytes => _stage == Stage.Gone ? 0 : _left;

    internal bool HoldsOutput => _stage != Stage.Gone && (Unsent > 0 || IsBehind || (_hold & Hold.Output) != 0);
    internal bool AwaitsLongResponse => (Unsent == 0 || _waitsToSend) && (_hold & Hold.Answer) != 0;

    /// <summary>Gets the memory that is held until the client reads.</summary>
    internal long UnreadBytes => _stage == Stage.Gone ? 0 : Unsent + BehindBytes + KeptBytes;

    // ---- Frontend hooks

    /// <summary>Gets whether its late events keep growing towards the limit of what is kept for it.</summary>
    internal virtual bool IsFallingBehind => false;

    /// <summary>Gets the size of its late events, whose memory all clients share.</summary>
    private protected virtual long LateEventBytes => 0;

    /// <summary>Gets all shared memory that it keeps alive.</summary>
    internal virtual long SharedBytes => LateEventBytes;

    /// <summary>Gets whether output was deferred. <see cref="CatchUp"/> is called when the client has read enough.</summary>
    private protected virtual bool IsBehind => false;

    /// <summary>Gets the size of the responses that wait for a slow link outside the connection's output (links.md §4).</summary>
    private protected virtual int HeldBytes => 0;

    /// <summary>Gets the size of the deferred output that is already encoded.</summary>
    private protected virtual long BehindBytes => 0;

    /// <summary>Gets any other memory that is held for the client's output.</summary>
    private protected virtual long KeptBytes => 0;

    /// <summary>Gets the size of the requests that were read and are still held.</summary>
    private protected virtual int ParkedBytes => 0;

    /// <summary>Gets whether <see cref="OnBytes"/> has parked requests to answer, even while the socket is not read.</summary>
    private protected virtual bool HasQueued => false;

    /// <summary>Gets the time at which <see cref="CheckOutput"/> may decide differently, even without any input.</summary>
    internal virtual long ReadAheadWake => Instant.Never;

    /// <summary>Decides whether the socket is read although no request can be handled (sessions.md §7.2).</summary>
    private protected virtual void UpdateReadAhead() { }

    /// <summary>Gets the size of the requests that were set aside meanwhile.</summary>
    private protected virtual int ReadAheadBytes => 0;

    /// <summary>Writes deferred output while <see cref="MayCatchUp"/> allows it.</summary>
    private protected abstract void CatchUp();

    /// <summary>Notifies the frontend that the connection has ended, for any reason.</summary>
    private protected abstract void OnLeft();

    public abstract int OnBytes(Connection connection, ReadOnlySpan<byte> bytes);

    public abstract void OnClosed(Connection connection, CloseReason reason);

    public void OnConnected(Connection connection) { }

    private protected void KeepAlive()
    {
        if (IsReadOnly)
            TouchedAt = _sessions.Now.Micros;
        else
            _sessions.Touch(this);
    }

    public override void Disconnect(string reason) => Disconnect(Severity.Info, reason);

    public void EndHandshake() => Disconnect(Severity.Info, ClosingReasons.HandshakeTimeout);

    /// <summary>Closes the connection immediately and logs the reason.</summary>
    internal virtual void Disconnect(Severity level, string reason, string detail = "")
    {
        if (_stage == Stage.Gone)
            return;
        _shares.Disconnects.Add(level, reason, Remote, _sessionId, detail);
        Leave();
        _connection.Abort();
    }

    /// <summary>Closes the connection after the pending output is sent. Parked requests get no response.</summary>
    internal void End()
    {
        if (_stage == Stage.Gone)
            return;
        Flush();
        Leave();
        _connection.Close();
    }

    /// <summary>Closes the connection after the pending output is sent, and logs the reason.</summary>
    private protected void Refuse(Severity level, string reason, string detail = "")
    {
        if (_stage == Stage.Gone)
            return;
        _shares.Disconnects.Add(level, reason, Remote, _sessionId, detail);
        End();
    }

    private protected void Leave()
    {
        if (_stage == Stage.Gone)
            return;
        bool known = _stage is Stage.Handshaking or Stage.Open or Stage.Ending;
        _stage = Stage.Gone;
        OnLeft();
        _shares.Memory.HoldInput(ref _input, 0);
        _shares.Forget(this);
        if (known)
            _sessions.Gone(this);
    }

    // ---- Scheduling

    // Bytes of unhandled and parked requests that are charged to the member's client memory, and the unhandled ones.
    private protected int _input;
    private protected int _unhandled;
    private protected long _receivedAt;
    private long _earlierServedTurn;
    private bool _isResuming;

    /// <summary>Gets the last turn in which a request of this connection was handled, or 0.</summary>
    internal long ServedTurn => _turnRequests > 0 ? _turn : _earlierServedTurn;

    /// <summary>Charges the input that stays unhandled after this turn, and closes the connection if it does not fit.</summary>
    private protected void HoldInput(int bytes)
    {
        _unhandled = bytes;
        if (_stage != Stage.Gone && !_shares.Memory.HoldInput(ref _input, bytes + ParkedBytes + ReadAheadBytes))
            Disconnect(Severity.Warning, Memory.ClientMemory.InputFull);
        if (WaitsForTurn && bytes > Memory.ClientMemory.ModestBytes)
            Pause(Hold.Turn);
        if (_hold == Hold.None && _stage != Stage.Gone)
            _connection.Reading = true; // see EndResuming
    }

    /// <summary>
    /// Keeps the session alive while a large request is arriving, because the client's pings wait behind it (links.md §5). Call it before
    /// <see cref="HoldInput"/>. Returns whether that is the case.
    /// </summary>
    private protected bool TouchIfArriving(int unhandledBytes)
    {
        bool isArriving = unhandledBytes > Math.Max(_unhandled, LargeRequestBytes) && _hold == Hold.None && _stage == Stage.Open;
        if (isArriving)
            KeepAlive();
        return isArriving;
    }

    /// <summary>Gets whether the next request waits for the meter, or for an entry that is being applied.</summary>
    private protected bool WaitsForTurn { get; private set; }

    /// <summary>Gives the waiting connection its turn. Returns the work that it is expected to cause.</summary>
    internal long GrantTurn()
    {
        if (_stage == Stage.Gone)
            return 0;
        _turnGranted = true;
        WaitsForTurn = false;
        Release(Hold.Turn);
        _connection.Again();
        return _expectedWork;
    }

    internal bool TryResumeAfterApply()
    {
        if (_stage != Stage.Gone && _sessions.IsApplying)
            return false;
        GrantTurn();
        return true;
    }

    /// <summary>Keeps the session alive while the member makes it wait, so that the meter never advances an expiry.</summary>
    internal void RenewWhileWaiting()
    {
        if (_stage == Stage.Open)
            KeepAlive();
    }

    /// <summary>Ends a call of <see cref="OnBytes"/>, and sends its output.</summary>
    private protected void EndInput()
    {
        if (_turnRequests > 0)
            _expectedWork = _shares.Meter.Total - _workBegan;
        _turnGranted = false;
        Flush();
    }

    /// <summary>Writes the next slice of the deferred output.</summary>
    internal void TakeLateTurn()
    {
        _waitsToCatchUp = false;
        if (_stage == Stage.Gone)
            return;
        BeginTurn();
        CatchUp();
        Flush();
        // A send that completes at once does not wake the event loop.
        if (_turnBytes > 0 && IsBehind)
            ScheduleCatchUp();
    }

    internal void ScheduleCatchUp()
    {
        _shares.Backlog.Add(this);
        if (!_waitsToCatchUp)
            _shares.Turns.AwaitCatchUp(this);
        _waitsToCatchUp = true;
    }

    /// <summary>Determines whether deferred output may continue in this turn. Otherwise, it is continued in a later one.</summary>
    internal bool MayCatchUp()
    {
        if (_turnBytes < _shares.Limits.TurnReplyBytes && _shares.Meter.MayStep(TurnActivity.CatchingUp))
            return true;
        ScheduleCatchUp();
        return false;
    }

    private protected void BeginTurn()
    {
        if (_turn == _shares.Turn)
            return;
        _earlierServedTurn = ServedTurn;
        _turn = _shares.Turn;

        _turnRequests = _turnBytes = 0;
        TrackReadProgress();
    }

    private protected void Spend(int bytes)
    {
        _turnBytes += bytes;
        _shares.Meter.Spend(Work.Lookup + bytes);
    }

    private bool BudgetUsed => _turnRequests >= _shares.Limits.TurnRequests || _turnBytes >= _shares.Limits.TurnReplyBytes;

    /// <summary>Determines whether another request may be handled now. If not, the connection is resumed later.</summary>
    private protected virtual bool MayContinue()
    {
        if (WaitsForTurn || !MayAnswerPing())
            return false;
        if (!_sessions.IsApplying && _shares.Turns.MayHandle(_turnGranted))
            return true;
        WaitForTurn();
        return false;
    }

    /// <summary>Checks the connection's own limits, which also apply to the requests that never wait for the meter.</summary>
    private protected bool MayAnswerPing()
    {
        if (BudgetUsed)
            _connection.Again();
        else if (HasUrgentCapacity)
            return true;
        else
        {
            Pause(Hold.Output);
            _shares.Backlog.Add(this);
        }
        return false;
    }

    private void WaitForTurn()
    {
        if (WaitsForTurn)
            return;
        WaitsForTurn = true;
        RenewWhileWaiting();
        if (_sessions.IsApplying)
            _shares.Turns.AwaitApply(this);
        else
            _shares.Turns.AwaitTurn(this, wasPassedOver: _turnGranted && _turnRequests == 0);
    }

    private protected void Pause(Hold reason)
    {
        if (_hold == Hold.None)
            _connection.Reading = false;
        _hold |= reason;
    }

    private protected void Release(Hold reason)
    {
        if ((_hold & reason) == 0 || _stage == Stage.Gone)
            return;
        _hold &= ~reason;
        if (_hold == Hold.None)
            _connection.Reading = true;
        if (_hold == Hold.None || HasQueued) // answering them may end the remaining holds
            _connection.Again();
    }

    /// <summary>Checks whether all requests must wait, and if so charges the input that stays unhandled.</summary>
    private protected bool MustWait(int inputBytes)
    {
        _workBegan = _shares.Meter.Total;
        if (_isResuming)
            EndResuming();
        if (_sessions.IsSilent)
        {
            Pause(Hold.Proof);
            WaitForProof();
        }
        else if (_sessions.IsApplying && _stage != Stage.Open)
            WaitForTurn();
        else
            return false;
        HoldInput(inputBytes);
        return true;
    }

    private void WaitForProof()
    {
        if (_waitsForProof)
            return;
        _waitsForProof = true;
        _shares.AwaitProof(this);
    }

    /// <summary>Resumes the connection. Returns false if the member still does not know whether it may serve.</summary>
    internal bool ResumeAfterProof()
    {
        if (_sessions.IsSilent)
            return _stage == Stage.Gone;
        _waitsForProof = false;
        Release(Hold.Proof);
        if (_waitsToSend && _shares.Turns.MaySend(this))
            Send();
        return true;
    }

    /// <summary>Leaves the next write unread until the write window has capacity (sessions.md §7.2).</summary>
    private protected void WaitForWindow()
    {
        if ((_hold & Hold.Window) != 0)
            return;
        Pause(Hold.Window);
        _shares.AwaitWindow(this);
    }

    /// <summary>
    /// Retries the waiting write in the next turn. A socket stays paused until then, because readable sockets are handled first, and would
    /// overtake the clients that were resumed earlier.
    /// </summary>
    internal void Resume()
    {
        if (_stage == Stage.Open)
            KeepAlive(); // its pings wait behind the write
        _isResuming = !IsChannel;
        if (_isResuming)
            _connection.Again();
        else
            Release(Hold.Window);
    }

    /// <summary>
    /// Leaves the socket paused until <see cref="HoldInput"/>. Unpausing it requests another turn, so a client that must wait again would
    /// keep its place ahead of the others.
    /// </summary>
    private void EndResuming()
    {
        _isResuming = _shares.IsWindowReserved = false;
        _hold &= ~Hold.Window;
    }

    /// <summary>Leaves the current request unread until <see cref="RetryRequest"/>.</summary>
    /// <returns>Always false, which means that the request was not consumed.</returns>
    private protected bool DeferRequest()
    {
        Pause(Hold.Deferred);
        return false;
    }

    internal void RetryRequest() => Release(Hold.Deferred);

    // ---- Unread output

    private protected bool HasOutputCapacity => HasCapacityBeside(Unsent);

    /// <summary>Gets whether there is capacity for output that overtakes the held responses.</summary>
    private protected bool HasUrgentCapacity => HasCapacityBeside(_connection.Unsent);

    /// <summary>Gets the bytes of events that may still be written. One more event may exceed them.</summary>
    internal long EventCapacity => _shares.Backlog.EventCapacity - Unsent;

    private protected int Unsent => _connection.Unsent + HeldBytes;

    private bool HasCapacityBeside(int unsent) => unsent <= _shares.Backlog.CapacityPerConnection;

    /// <summary>Checks that at most half of the capacity is in use. The margin makes the connection resume in large steps.</summary>
    private bool HasRead(int unsent) => unsent <= _shares.Backlog.CapacityPerConnection / 2;

    /// <summary>
    /// Checks a client that has unread output: resumes it if it is reading, and disconnects it if it has stalled for too long.
    /// </summary>
    internal void CheckOutput(long now)
    {
        if (_stage == Stage.Gone)
            return;
        if (_turn != _shares.Turn)
            TrackReadProgress();
        long events = _left + BehindBytes + LateEventBytes;
        if (_left > 0 && now - Math.Max(ReadAt, _receivedAt) > StallTimeoutMicros)
        {
            long seconds = (now - ReadAt) / 1_000_000;
            string detail = string.Create(
                CultureInfo.InvariantCulture,
                $": nothing was read for {seconds} s, and {_left:N0} bytes are pending"
            );
            Disconnect(Severity.Warning, ClosingReasons.NotReading, detail);
        }
        else if (events > _shares.Limits.MaxUnsentBytes)
        {
            Disconnect(
                Severity.Warning,
                ClosingReasons.EventBacklog,
                string.Create(CultureInfo.InvariantCulture, $": {events:N0} bytes are pending")
            );
        }
        else if (HasRead(_connection.Unsent))
        {
            if (IsBehind && HasRead(Unsent))
                ScheduleCatchUp();
            Release(Hold.Output);
        }
        UpdateReadAhead();
    }

    /// <summary>
    /// Gets how long a client may leave pending output unread. Clients disconnect by themselves after two thirds of their timeout.
    /// </summary>
    private protected long StallTimeoutMicros => (_timeout > 0 ? _timeout : _shares.Limits.HandshakeMillis) * Instant.MicrosPerMilli;

    /// <summary>
    /// Records the client's read progress. While its socket is paused, reading keeps its session alive, because its pings are queued behind
    /// its requests.
    /// </summary>
    private void TrackReadProgress()
    {
        int unread = Unsent;
        if (unread < _unread || _unread == 0)
        {
            ReadAt = _shares.Now;
            if (_hold != Hold.None && _unread > 0 && _stage == Stage.Open)
                KeepAlive();
        }
        _left = _unread = unread;
    }

    /// <param name="isUrgent">Whether the output has the answer to a ping, which never waits for the meter.</param>
    private protected void Flush(bool isUrgent = false)
    {
        if (_input > 0 && _unhandled + ParkedBytes + ReadAheadBytes < _input)
            HoldInput(_unhandled); // parked requests were answered
        if (_stage == Stage.Gone || _connection.Output.Length + HeldBytes == 0)
            return;
        if (_unread == 0)
            ReadAt = _shares.Now;
        _unread = Unsent;
        _shares.Backlog.Add(this);
        if (_sessions.IsSilent)
        {
            _waitsToSend = true;
            WaitForProof();
            return;
        }
        if (isUrgent)
            _shares.Meter.Spend(Work.Send);
        else if (_flushedInTurn != _shares.Turn && (_waitsToSend = _waitsToSend || !_shares.Turns.MaySend(this)))
            return;
        _flushedInTurn = _shares.Turn;
        _connection.Flush();
    }

    /// <summary>Sends output that was deferred to this turn.</summary>
    internal void Send()
    {
        if (_stage == Stage.Gone)
            return;
        if (_sessions.IsSilent)
        {
            WaitForProof();
            return;
        }
        _waitsToSend = false;
        _connection.Flush();
        if (IsBehind)
            ScheduleCatchUp();
    }
}
