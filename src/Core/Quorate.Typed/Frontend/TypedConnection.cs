using System.Buffers.Binary;
using System.Globalization;
using Quorate.Runtime.Frontends;
using Quorate.Typed.Fencing;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// A typed client's connection. It runs the login, the handshake and the pings of the session (primitives.md §5), and passes every other
/// frame to the handler for its kind. Requests are answered in any order, and none waits for another (primitives.md §7).
/// </summary>
internal sealed class TypedConnection(TypedFrontend frontend, Connection connection, ISessions sessions)
    : FramedConnection(frontend, connection, sessions),
        IGatedClient
{
    /// <summary>The size limit of the first frame. It covers the fields of a Hello and the client's name.</summary>
    private const int MaxHelloBytes = 1024;

    /// <summary>The number of pings that may wait for the leader. A client normally sends the next when one is answered.</summary>
    private const int MaxPings = 64;

    private readonly Queue<long> _pings = new();
    private long _confirmedInHello;

    // The unhandled input that was searched for pings while the connection waited for its turn, and the pings that were found in it.
    private int _searchedBytes;
    private int _earlyPings;
    private bool _isFollowNext;
    private string _clientName = "";
    private ClientProcess _process = ClientProcess.Unknown;
    private byte[]? _author;
    private ConnectionCommands _commands = null!;
    private ConnectionReads _reads = null!;

    // Most clients need none of these, so each is created on first use.
    private LockWaits? _lockWaits;
    private FenceWaits? _fenceWaits;
    private ConnectionPresence? _presence;
    private ConnectionMessages? _messages;

    /// <summary>Gets or sets the index in the frontend's list of connections.</summary>
    internal int ListIndex { get; set; }

    internal ClientAccess Access { get; private set; } = null!;
    public override ClientDescription Description =>
        new("typed", _clientName, Access.UserName, Remote) { Process = _process, Credential = _connection.Credential };

    /// <summary>Gets the encoded author of this client's changes.</summary>
    internal byte[] Author => _author ??= new ChangeAuthor(Access.UserName, _clientName, _process.Application, _process.Id).ToBytes();

    internal LockWaits LockWaits => _lockWaits ??= new(this, _commands, _reads);
    internal FenceWaits FenceWaits => _fenceWaits ??= new(this, Access, _sessions, Frontend.Cluster);
    internal ConnectionPresence Presence => _presence ??= new(this, _connection.RemoteAddress);
    internal ConnectionMessages Messages => _messages ??= new(this, Presence);

    /// <summary>Registers the connection with the access gate.</summary>
    /// <returns><see langword="false"/> if the gate does not admit the connection.</returns>
    internal bool TryAdmit()
    {
        if (Frontend.Gate.Admit(this, _connection, _shares) is not { } access)
            return false;
        (Access, _commands, _reads) = (access, new(this), new(this));
        return true;
    }

    public void Revoke()
    {
        BeginTurn();
        Disconnect(Severity.Warning, ClosingReasons.Revoked);
    }

    public override void OnClosed(Connection connection, CloseReason reason)
    {
        if (_stage == Stage.Open && !IsEndingSession)
            _shares.Disconnects.Add(Severity.Info, ClosingReasons.Disconnected, Remote, _sessionId, ": " + reason);
        try
        {
            Leave();
        }
        catch (Exception broken) when (_sessions.TryContain(broken))
        {
            return; // the partition has failed, and disconnects all its clients
        }
    }

    public override int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        if (_stage >= Stage.Ending)
            return bytes.Length;
        if (MustWait(bytes.Length))
            return 0;
        try
        {
            return HandleFrames(bytes);
        }
        catch (Exception broken) when (_sessions.TryContain(broken))
        {
            return bytes.Length; // the partition has failed, and disconnects all its clients in this turn
        }
    }

    /// <summary>Handles as many complete frames as the connection's share of the turn allows, and returns the bytes consumed.</summary>
    private int HandleFrames(ReadOnlySpan<byte> bytes)
    {
        BeginTurn();

        _messages?.Resume();
        _reads.AnswerWaiting();
        _commands.ForwardDelayed();
        int used = 0;
        while (_stage < Stage.Ending && HandleNextFrame(bytes[used..], out int consumed))
            used += consumed;
        LookAhead(bytes[used..], used);
        if (_stage == Stage.Handshaking && used < bytes.Length)
            Pause(Hold.Handshake);
        if (Access.MustPause(bytes.Length - used))
            Pause(Hold.Handshake);
        TouchIfArriving(bytes.Length - used);
        HoldInput(bytes.Length - used);
        EndInput();
        return _stage >= Stage.Ending ? bytes.Length : used;
    }

    /// <summary>Handles the pings among the frames that wait for the connection's turn, because the client's locks depend on them.</summary>
    private void LookAhead(ReadOnlySpan<byte> unhandled, int used)
    {
        _searchedBytes = Math.Max(0, _searchedBytes - used);
        _isFollowNext = TypedFrames.Next(unhandled, out _) is [(byte)ClientFrame.Follow, ..];
        while (WaitsForTurn && IsOpen && TypedFrames.Next(unhandled[_searchedBytes..], out _) is { IsEmpty: false } frame)
        {
            _shares.Meter.Spend(Work.Visit);
            _searchedBytes += sizeof(int) + frame.Length;
            var r = new ByteReader(frame);
            if ((ClientFrame)r.Byte() != ClientFrame.Ping || r.Remaining != sizeof(long))
                continue;
            _earlyPings++;
            Ping(r.Int64());
        }
    }

    /// <returns><see langword="false"/> if the next frame is incomplete or must stay unread for now.</returns>
    private bool HandleNextFrame(ReadOnlySpan<byte> bytes, out int consumed)
    {
        consumed = 0;
        if (_stage == Stage.Handshaking || Access.IsLoggingIn)
            return false;
        var frame = TypedFrames.Next(bytes, out bool broken);
        if (_stage == Stage.Fresh && bytes.Length >= 4 && BinaryPrimitives.ReadInt32LittleEndian(bytes) > MaxHelloBytes)
            broken = true;
        if (broken)
            Reject(ClosingReasons.NotQuorate, ": it sent " + ClientAddress.DescribeBytes(bytes));
        if (broken || frame.IsEmpty || (_stage == Stage.Open && !MayContinue()))
            return false;
        _shares.Meter.Spend(Work.Request + frame.Length);
        bool isFirst = _stage == Stage.Fresh;
        bool isHandshake = (ClientFrame)frame[0] is ClientFrame.Hello or ClientFrame.Login;
        if (isHandshake != isFirst || !Dispatch(frame, out bool waits))
        {
            Reject(
                ClosingReasons.Undecodable,
                string.Create(CultureInfo.InvariantCulture, $": {frame.Length:N0} bytes of kind {frame[0]}")
            );
            return false;
        }
        if (waits || _stage >= Stage.Ending)
            return false;
        consumed = 4 + frame.Length;
        _turnRequests++;
        if ((PacingFrame)frame[0] < PacingFrame.Piece)
            Frontend.Metrics.Received++;
        return true;
    }

    /// <returns><see langword="false"/> if the frame cannot be decoded.</returns>
    private bool Dispatch(ReadOnlySpan<byte> frame, out bool waits)
    {
        waits = false;
        var r = new ByteReader(frame);
        var kind = (ClientFrame)r.Byte();
        if (kind == ClientFrame.Bye && _commands.HasDelayed)
        {
            waits = true; // the last of them requests another turn
            return true;
        }
        if (kind is ClientFrame.Hello or ClientFrame.Bye && !_sessions.WindowOpen && _sessions.Serving)
        {
            WaitForWindow();
            waits = true;
            return true;
        }
        if (_stage == Stage.Open && kind != ClientFrame.Ping)
            _sessions.Touch(this);
        return kind switch
        {
            ClientFrame.Hello => HandleHello(ref r),
            ClientFrame.Login => HandleLogin(ref r),
            ClientFrame.Command => _commands.Handle(r.Int64(), r.Int64(), ref r),
            ClientFrame.Ask or ClientFrame.Watch or ClientFrame.Unwatch or ClientFrame.Follow => _reads.Handle(frame),
            ClientFrame.Introduce => HandleIntroduce(ref r),
            ClientFrame.Ping => HandlePing(ref r),
            ClientFrame.Bye => HandleBye(ref r),
            >= (ClientFrame)PacingFrame.Piece and <= (ClientFrame)PacingFrame.Submit => HandlePacing((PacingFrame)kind, ref r),
            _ => false,
        };
    }

    private bool HandlePacing(PacingFrame kind, ref ByteReader r)
    {
        var pacing = Pacing ??= new PacedFrames(_connection, _shares.PieceBuffers);
        long now = _sessions.Now.Micros;
        if (kind == PacingFrame.Submit)
            return HandleSubmit(pacing, ref r);
        if (!pacing.Receive(kind, ref r, now))
            return false;
        pacing.SendPieces(now);
        return kind != PacingFrame.Piece || HandlePiece(pacing);
    }

    /// <summary>Handles a read as soon as all its pieces have arrived. A client sends one request in pieces at a time.</summary>
    private bool HandlePiece(PacedFrames pacing)
    {
        var pieces = pacing.Received;
        var frame = TypedFrames.Next(pieces.Written, out bool broken);
        if (frame.IsEmpty || pieces.Length > sizeof(int) + frame.Length)
            return frame.IsEmpty && !broken;
        if ((ClientFrame)frame[0] != ClientFrame.Ask)
            return (ClientFrame)frame[0] == ClientFrame.Command;
        pacing.Consume(pieces.Length);
        Frontend.Metrics.Received++;
        return _reads.Handle(frame);
    }

    private bool HandleSubmit(PacedFrames pacing, ref ByteReader r)
    {
        long number = r.Int64();
        long confirmed = r.Int64();
        var frame = TypedFrames.Next(pacing.Received.Written, out _);
        pacing.Consume(pacing.Received.Length);
        if (r.Failed || !r.AtEnd || number == 0)
            return r.Ok && r.AtEnd;
        var command = new ByteReader(frame);
        command.Bytes(1 + 2 * sizeof(long));
        Frontend.Metrics.Received++;
        return _commands.Handle(number, confirmed, ref command);
    }

    private bool HandleLogin(ref ByteReader r)
    {
        string user = r.Text();
        string password = r.Text();
        if (r.Failed || !r.AtEnd || user.Length == 0 || Access.IsAuthenticated)
            return false;
        Access.BeginLogin(user, password, result => OnLogin(user, result));
        return true;
    }

    private void OnLogin(string user, LoginResult result)
    {
        BeginTurn();
        if (result == LoginResult.Accepted)
        {
            Release(Hold.Handshake);
            _connection.Again();
        }
        else if (result == LoginResult.Busy)
            RefuseHello(HandshakeResult.NotServing, Severity.Warning, ClosingReasons.LoginsBusy);
        else
            RefuseHello(HandshakeResult.NotAllowed, Severity.Warning, ClosingReasons.WrongUser, $": {user}");
    }

    private bool HandleHello(ref ByteReader r)
    {
        ushort version = r.UInt16();
        if (r.Ok && version != TypedFrames.Version)
        {
            RefuseHello(
                HandshakeResult.OtherVersion,
                Severity.Warning,
                ClosingReasons.OtherVersion,
                $": {version}, and this member speaks {TypedFrames.Version}"
            );
            return true;
        }
        long session = r.Int64();
        var password = r.Bytes(16);
        int timeout = r.Int32();
        _confirmedInHello = r.Int64();
        _clientName = ClientDescription.Truncate(ClientRequest.DisplayName(r.Sized()));
        if (r.Failed || !r.AtEnd || timeout <= 0)
            return false;
        if (!_sessions.Serving)
            RefuseHello(HandshakeResult.NotServing, Severity.Info, _sessions.NotServingReason);
        else if (session == 0 && !_sessions.AcceptsSessions)
            RefuseHello(HandshakeResult.NotServing, Severity.Warning, ClosingReasons.DiskFull);
        else if (Access.Authenticate() is { } unknownUser)
            RefuseHello(HandshakeResult.NotAllowed, Severity.Warning, ClosingReasons.NoUser, unknownUser);
        else if (session != 0 && !Access.MayResume(Frontend.Store, session))
            RefuseResumption();
        else if (UpgradePendingReason is { } reason)
            RefuseHello(HandshakeResult.NotYet, Severity.Warning, ClosingReasons.TypedUnavailable, ": " + reason);
        else if (session == 0 && _sessions.RefuseSession(this, _shares.Limits.Negotiate(timeout), IsOperator) is { } full)
            RefuseHello(HandshakeResult.NotServing, Severity.Warning, full);
        if (_stage == Stage.Gone)
            return true;
        _stage = Stage.Handshaking;
        Access.AuditIn(Frontend.Cluster.Fences?.GroupOf(_sessions));
        _timeout = _shares.Limits.Negotiate(timeout);
        int resumedTimeout = 0; // a session keeps its first timeout
        Mutants.Swap(Mutant.TypedTimeoutOfMember, ref resumedTimeout, _timeout);
        if (session == 0)
            _sessions.Open(this, _timeout);
        else
            _sessions.Attach(this, session, password, resumedTimeout);
        return true;
    }

    private bool IsOperator => ClientAddress.IsLocal(Address) || Access.ManagesEverything;

    /// <summary>Answers the Hello with a refusal and closes the connection.</summary>
    private void RefuseHello(HandshakeResult result, Severity level, string reason, string detail = "")
    {
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Welcome);
        Out.Byte((byte)result);
        Out.Text(reason + detail);
        ClusterIds.Write(Out, Frontend.Cluster.Id);
        Frontend.Cluster.Label?.WriteInRefusal(Out);
        EndFrame(start);
        Refuse(level, reason, detail);
    }

    /// <summary>This refusal makes a client give up what it holds and begin a new session. The old session expires.</summary>
    private void RefuseResumption() => RefuseHello(HandshakeResult.WrongPassword, Severity.Warning, ClosingReasons.NeedsLogin);

    private string? UpgradePendingReason
    {
        get
        {
            string? reason = Frontend.Store.WasUsed ? null : Frontend.Cluster.TypedUnsupportedReason;
            Mutants.Swap(Mutant.TypedBeforeAllKnow, ref reason, null);
            return reason;
        }
    }

    /// <summary>
    /// Answers the Hello. The state at this log position is final for everything that the client sent earlier: the session is now attached
    /// here, so a command that has not been applied yet is stale (sessions.md §2.2).
    /// </summary>
    public override void OnHandshake(in AttachResult result)
    {
        if (_stage != Stage.Handshaking)
            return;
        BeginTurn();
        if (result.Status != AttachStatus.Attached)
        {
            bool wrong = result.Status == AttachStatus.WrongPassword;
            if (wrong)
                RefuseHello(HandshakeResult.WrongPassword, Severity.Info, ClosingReasons.WrongPassword);
            else if (result.Status == AttachStatus.Revoked)
                RefuseHello(HandshakeResult.UnknownSession, Severity.Info, ClosingReasons.SessionRevoked);
            else
                RefuseHello(HandshakeResult.UnknownSession, Severity.Info, ClosingReasons.UnknownSession);
            return;
        }
        if (!Access.MayResume(Frontend.Store, result.Session)) // this member's state may have been outdated at the Hello
        {
            RefuseResumption();
            return;
        }
        _stage = Stage.Open;
        _sessionId = result.Session;
        _timeout = result.TimeoutMillis;
        _commands.LoadSession();
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Welcome);
        Out.Byte((byte)HandshakeResult.Welcome);
        Out.Text("");
        Out.Int64(_sessionId);
        Out.Bytes(result.Password);
        Out.Int32(_timeout);
        Out.Int64(result.Zxid);
        Out.Int64(_commands.LastNumber);
        _commands.WriteUnconfirmed(_confirmedInHello);
        Out.Text(Frontend.Cluster.ClientAddresses(IsSecure));
        ClusterIds.Write(Out, Frontend.Cluster.Id);
        Out.Byte(_shares.Multiplexing?.Identity.Member ?? 0);
        Out.Byte((byte)(TypedFeatures.FollowOrigins | TypedFeatures.Pacing | TypedFeatures.Processes));
        Out.Int32(Frontend.IdlePauseMillis);
        Frontend.Cluster.Label?.Write(Out);
        EndFrame(start);
        Flush();
        if (_hold != Hold.None)
            Release(Hold.Handshake);
    }

    private bool HandleIntroduce(ref ByteReader r)
    {
        (_process, _author) = (ClientProcess.Read(ref r), null);
        return r.Ok;
    }

    private bool HandlePing(ref ByteReader r)
    {
        long id = r.Int64();
        if (r.Failed || !r.AtEnd)
            return false;
        if (_earlyPings > 0)
            _earlyPings--;
        else
            Ping(id);
        return true;
    }

    private void Ping(long id)
    {
        if (_pings.Count == MaxPings)
        {
            RefuseFrame(ClientFrame.Ping, id, AnswerCode.Busy, "too many pings of this client are waiting for a response");
            return;
        }
        Pacing?.Trim();
        _pings.Enqueue(id);
        _sessions.Ping(this);
    }

    public override void OnKept(long token)
    {
        if (_stage != Stage.Open || !_pings.TryDequeue(out long id))
            return;
        BeginTurn();
        int start = TypedFrames.Begin(Out, (byte)MemberFrame.Pong);
        Out.Int64(id);
        EndFrame(start);
        Flush(isUrgent: true);
    }

    private bool HandleBye(ref ByteReader r)
    {
        if (IsEndingSession || !r.AtEnd)
            return false;
        IsEndingSession = true;
        _sessions.CloseSession(this);
        return true;
    }

    /// <summary>Does nothing: reads have their own read index, so none must be answered before a command is applied.</summary>
    public override void BeforeApply() { }

    /// <inheritdoc cref="ConnectionCommands.Submit"/>
    internal void Submit(long number, ReadOnlySpan<byte> request) => _commands.Submit(number, request);

    /// <summary>Receives the result of a command. An empty result means that the session has ended.</summary>
    public override void OnApplied(long zxid, ReadOnlySpan<byte> result)
    {
        if (_stage != Stage.Open)
            return;
        BeginTurn();
        if (result.IsEmpty)
        {
            WriteClosing("");
            End();
        }
        else
            _commands.OnApplied(zxid, result);
    }

    public override void OnSynced(long token) => _reads.OnSynced(token);

    internal void OnInterestsApplied(AnswerCode code) => _reads.OnInterestsApplied(code);

    /// <summary>Has <see cref="OnBytes"/> called again, where the delayed commands continue.</summary>
    internal void RequestTurn()
    {
        if (IsOpen)
            _connection.Again();
    }

    internal void OnAddressesChanged() => _presence?.SendAddresses();

    private protected override bool IsBehind => WaitsForLink || _messages is { IsLate: true } || _reads.HasLateChanges;

    private protected override long BehindBytes => _reads.HeldBytes;

    internal override bool IsFallingBehind => _reads.IsFallingBehind;

    private protected override void CatchUp()
    {
        try
        {
            _reads.SendLate(_isFollowNext);
        }
        catch (Exception broken) when (_sessions.TryContain(broken))
        {
            return; // the partition has failed, and disconnects all its clients
        }
        if (!WaitsForTurn && (WaitsForLink || _messages is { IsLate: true } || _reads.HasDue))
            _connection.Again();
        WaitsForLink = false;
    }

    private protected override void OnLeft()
    {
        Access.Leave();
        Pacing?.Close();
        _presence?.Close();
        _messages?.Close();
        _lockWaits?.Clear();
        Charges.ReleaseAll();
        Frontend.Remove(this);
        _reads.Close();
        _commands.Close();
    }
}
