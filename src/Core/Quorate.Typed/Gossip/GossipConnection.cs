using Quorate.Primitives;
using Quorate.Primitives.Convergent;
using Quorate.Runtime;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Typed.Gossip;

/// <summary>A client's connection to a gossip group. This member's replica answers every request but a watch at once.</summary>
internal sealed class GossipConnection(Member member, ClientResources shares, GossipFrontend port, Connection own)
    : IConnectionOwner,
        IGatedClient
{
    private const int MaxUnsent = 1 << 20;

    /// <summary>The size limit of a value. A change to it must fit into one frame between members.</summary>
    private const int MaxValueBytes = 1 << 20;

    private const int MaxWaitMillis = 60_000;
    private const int MaxWatches = 4_096;

    private readonly ByteWriter _key = new(256);
    private ClientAccess _access = null!;
    private ByteWriter? _pieces;
    private string _group = "";
    private bool _isHandshakeDone;
    private bool _isClosed;
    private int _watches;
    private int _buffered;
    private int _unhandled;
    private bool _isMetered;
    private TurnMeter.Claim _claim;

    /// <summary>Gets or sets its place among the connections that the frontend serves.</summary>
    internal LinkedListNode<GossipConnection>? Place { get; set; }

    /// <summary>Gets its watches that wait for a change.</summary>
    internal LinkedList<GossipWatch> Watches { get; } = [];

    public string Address { get; } = ClientAddress.Expand(ClientAddress.HostOf(own.RemoteAddress));

    public bool IsSecure => own.IsSecure;

    public bool IsFresh => !_isHandshakeDone && !_isClosed;

    /// <returns><see langword="false"/> if the gate does not admit the connection.</returns>
    public bool TryAdmit(AccessGate gate)
    {
        if (gate.Admit(this, own, shares) is not { } access)
            return false;
        _access = access;
        return true;
    }

    public void EndHandshake() => Close(Severity.Info, ClosingReasons.HandshakeTimeout);

    public void Revoke() => Close(Severity.Warning, ClosingReasons.Revoked);

    public void OnConnected(Connection connection)
    {
        // Only outgoing connections raise this event.
    }

    public void OnClosed(Connection connection, CloseReason reason) => Leave();

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        int used = HandleFrames(connection, bytes);
        _unhandled = bytes.Length - used;
        if (ChargeBuffers())
            Meter();
        if (_isClosed)
            return bytes.Length;
        if (_access.MustPause(bytes.Length - used))
            connection.Reading = false;
        connection.Flush();
        return used;
    }

    /// <summary>Handles complete frames for one slice of the turn, and returns the bytes consumed.</summary>
    private int HandleFrames(Connection connection, ReadOnlySpan<byte> bytes)
    {
        var meter = shares.Meter;
        long began = meter.Total;
        int used = 0;
        while (!_isClosed && !_access.IsLoggingIn)
        {
            var frame = TypedFrames.Next(bytes[used..], out bool broken);
            if (!_isHandshakeDone && new ByteReader(bytes[used..]).Int32() > ClientAccess.MaxLoginBytes)
                broken = true;
            if (frame.IsEmpty && !broken)
                break;
            if (meter.Total - began >= meter.Slice || connection.Unsent > MaxUnsent || !meter.MayStep(TurnActivity.Requests, ref _claim))
            {
                connection.Again();
                break;
            }
            meter.Spend(Work.Request + frame.Length);
            used += 4 + frame.Length;
            if (broken || !HandleFrame(connection, frame))
                Close();
        }
        meter.Spend(used > 0 ? Work.Send : 0);
        meter.EndStep();
        return used;
    }

    /// <summary>
    /// Charges the unhandled input and the unread answers, and closes the connection if they do not fit. The answers count here because,
    /// unlike other clients, it is not in the backlog.
    /// </summary>
    /// <returns><see langword="true"/> if anything is charged.</returns>
    private bool ChargeBuffers()
    {
        if (_isClosed || shares.Memory.HoldInput(ref _buffered, _unhandled + own.Unsent + (_pieces?.Length ?? 0)))
            return _buffered > 0;
        Close(Severity.Warning, ClientMemory.InputFull);
        own.Abort();
        return false;
    }

    private void Meter()
    {
        if (!_isMetered)
            port.Meter(this);
        _isMetered = true;
    }

    /// <summary>Updates the charge after the client may have read. Returns whether the port must call this again.</summary>
    internal bool Recharge() => _isMetered = ChargeBuffers();

    /// <summary>Answers one frame. Returns false if the connection must be closed.</summary>
    private bool HandleFrame(Connection connection, ReadOnlySpan<byte> frame)
    {
        var r = new ByteReader(frame);
        var kind = (GossipFrame)(r.Byte() & ~(GossipWire.HasDeadline | GossipWire.HasPieces));
        long id = r.Int64();
        long deadline = (frame[0] & GossipWire.HasDeadline) != 0 ? r.Int64() : Instant.Never;
        if (kind == GossipFrame.Hello != !_isHandshakeDone)
            return false;
        if (kind == GossipFrame.Hello)
            return HandleHello(id, ref r);
        if ((byte)kind == GossipWire.ClockFrame)
        {
            AnswerClock(id);
            return r.Ok;
        }
        if ((byte)kind == GossipWire.PieceFrame)
            return AddPiece(offset: id, r.Bytes(r.Remaining)) && r.Ok;
        if ((frame[0] & GossipWire.HasPieces) != 0)
            r = new ByteReader(_pieces is null ? [] : _pieces.Written);
        _pieces = null;
        return HandleRequest(connection, kind, id, deadline, r);
    }

    private bool AddPiece(long offset, ReadOnlySpan<byte> bytes)
    {
        if (offset == 0)
            _pieces = new ByteWriter();
        if (_pieces is null || _pieces.Length != offset || offset + bytes.Length > TypedFrames.MaxBytes)
            return false;
        _pieces.Bytes(bytes);
        AnswerClock(offset);
        return true;
    }

    private bool HandleRequest(Connection connection, GossipFrame kind, long id, long deadline, ByteReader r)
    {
        var primitive = (PrimitiveKind)r.Byte();
        var request = new ClientRequest(RequestPath.Gossip, primitive, r.Sized(), (byte)kind, default);
        if (request.Operation is null)
            return false;
        var refusal = _access.Authorize(request) ?? Validate(kind, request, ref r) ?? CapacityRules.Check(request, member.Sessions);
        if (deadline <= member.Now.Micros)
            refusal ??= new(AnswerCode.Busy, "the member read the request after its deadline");
        if (refusal is null && kind == GossipFrame.Watch)
            return Watch(id, ref r);
        if (refusal is null && kind is GossipFrame.Write or GossipFrame.Remove)
            shares.Meter.Spend(Core!.State.Find(_key.Written).Length); // a small request can rewrite a large entry
        var answer = connection.Output;
        int start = Begin(answer, kind, id);
        int code = answer.Length;
        if (refusal is { } refused)
        {
            answer.Byte((byte)refused.Code);
            answer.Text(refused.Reason);
        }
        else if (kind == GossipFrame.Inventory)
            Core!.State.Listing.Answer(r.Bytes(r.Remaining), _access.ReadablePrefixes, answer);
        else if (
            !Groups!.Execute(
                _group,
                new GossipRequest
                {
                    Kind = kind,
                    Key = _key.Written,
                    ScopeBytes = ScopeBytes,
                },
                ref r,
                answer
            )
        )
        {
            answer.Length = start;
            return false;
        }
        TypedFrames.End(answer, start);
        shares.Meter.Spend(answer.Length - start);
        _access.AuditAnswered(request, answer.Written[code..]);
        return answer.Written[code] != (byte)AnswerCode.Busy; // disconnecting makes the client try another member
    }

    private void AnswerClock(long id)
    {
        int start = Begin(own.Output, (GossipFrame)GossipWire.ClockFrame, id);
        own.Output.Byte((byte)AnswerCode.Done);
        own.Output.Int64(member.Now.Micros);
        TypedFrames.End(own.Output, start);
    }

    private bool Watch(long id, ref ByteReader r)
    {
        long position = r.Int64();
        int millis = r.Int32();
        if (r.Failed)
            return false;
        CountWatches(1);
        long until = Groups!.Now.Micros + Math.Clamp(millis, 0, MaxWaitMillis) * 1_000L;
        port.Begin(new GossipWatch(this, id, until) { Scope = _key.Written[..ScopeBytes].ToArray(), Position = position });
        return true;
    }

    private void CountWatches(int more)
    {
        _watches += more;
        shares.Memory.AddWatches((long)more * ClientMemory.FollowBytes);
    }

    /// <summary>Gets a value indicating whether watches must wait because too much output is unread.</summary>
    internal bool IsBehind => own.Unsent > MaxUnsent;

    internal void Answer(long id, Action<ByteWriter> write)
    {
        CountWatches(-1);
        int start = Begin(own.Output, GossipFrame.Watch, id);
        own.Output.Byte((byte)AnswerCode.Done);
        write(own.Output);
        shares.Meter.Spend((start == 0 ? Work.Send : Work.Request) + own.Output.Length - start); // the first answer causes the send
        Meter();
        TypedFrames.End(own.Output, start);
        own.Flush();
    }

    /// <summary>Ends a watch whose group was deleted or closed meanwhile.</summary>
    internal void Refuse(long id)
    {
        CountWatches(-1);
        int start = Begin(own.Output, GossipFrame.Watch, id);
        string? unavailable = Groups?.UnavailableReasonOf(_group);
        own.Output.Byte((byte)(unavailable is null ? AnswerCode.No : AnswerCode.Busy));
        own.Output.Text(unavailable ?? Deleted);
        TypedFrames.End(own.Output, start);
        own.Flush();
    }

    /// <summary>Closes with the code Busy, from which the client learns that its unanswered writes had no effect.</summary>
    internal void CloseWithoutGroup()
    {
        int start = Begin(own.Output, GossipFrame.Watch, 0);
        own.Output.Byte((byte)AnswerCode.Busy);
        own.Output.Text(Groups!.UnavailableReasonOf(_group) ?? Deleted);
        TypedFrames.End(own.Output, start);
        Close();
    }

    private string Deleted => $"the group \"{_group}\" was deleted";

    private static int Begin(ByteWriter into, GossipFrame kind, long id)
    {
        int start = TypedFrames.Begin(into, (byte)kind);
        into.Int64(id);
        return start;
    }

    private bool HandleHello(long id, ref ByteReader r)
    {
        _group = r.Text();
        _access.AuditIn(_group);
        string user = r.Text();
        string password = r.Text();
        if (r.Failed)
            return false;
        if (user.Length == 0 || !_access.BeginLogin(user, password, result => OnLogin(id, user, result)))
            Welcome(id);
        return true;
    }

    private void OnLogin(long id, string user, LoginResult result)
    {
        if (result == LoginResult.Busy)
            RefuseHello(id, AnswerCode.Busy, ClosingReasons.LoginsBusy, "");
        else if (result == LoginResult.Rejected)
            RefuseHello(id, AnswerCode.NotAllowed, ClosingReasons.WrongUser, ": " + user);
        else
            Welcome(id);
        if (_isClosed)
            return;
        own.Reading = true;
        own.Again();
    }

    private void Welcome(long id)
    {
        if (_access.Authenticate() is { } detail)
        {
            RefuseHello(id, AnswerCode.NotAllowed, ClosingReasons.NoUser, detail);
            return;
        }
        var (code, reason) =
            Groups?.UnavailableReasonOf(_group) is { } unavailable ? (AnswerCode.Busy, unavailable)
            : Core is not null ? (AnswerCode.Done, "")
            : member.Options.Groups.Any(declared => declared.Protocol == GroupRow.Gossip && declared.HasName(_group))
                ? (AnswerCode.Busy, $"the {GroupRow.Gossip} group \"{_group}\" is declared in the settings, but does not exist yet")
            : member.Sessions.Serving
                ? (AnswerCode.No, $"this member does not know a {GroupRow.Gossip} group named \"{_group}\": see \"quorate groups\"")
            : (AnswerCode.Busy, $"this member is not serving, so it does not know yet whether the group \"{_group}\" exists");
        AnswerHello(id, code, reason);
        _isHandshakeDone = code == AnswerCode.Done;
        if (_isHandshakeDone)
            port.Serve(this);
        else
            Close();
    }

    private void RefuseHello(long id, AnswerCode code, string reason, string detail)
    {
        AnswerHello(id, code, reason + detail);
        Close(Severity.Warning, reason, detail);
    }

    private void AnswerHello(long id, AnswerCode code, string reason)
    {
        int start = Begin(own.Output, GossipFrame.Hello, id);
        own.Output.Byte((byte)code);
        own.Output.Text(reason);
        ClusterIds.Write(own.Output, member.ClusterId);
        if (code == AnswerCode.Done)
        {
            own.Output.Int64(member.Now.Micros);
            own.Output.Byte((byte)RulesLevel.Latest);
        }
        member.Options.Label?.Write(own.Output);
        TypedFrames.End(own.Output, start);
        own.Flush();
    }

    /// <summary>Closes the connection, and logs why.</summary>
    private void Close(Severity level, string reason, string detail = "")
    {
        if (!_isClosed)
            shares.Disconnects.Add(level, reason, ClientAddress.WithPort(Address, own.RemoteAddress), 0, detail);
        Close();
    }

    private void Close()
    {
        if (_isClosed)
            return;
        Leave();
        own.Close();
    }

    private void Leave()
    {
        if (_isClosed)
            return;
        _isClosed = true;
        port.Forget(this);
        CountWatches(-_watches);
        shares.Memory.HoldInput(ref _buffered, 0);
        shares.Forget(this);
        _access.Leave();
    }

    internal string Group => _group;

    internal ConvergentCore? Core => Groups?.Find(_group);

    private GossipGroups? Groups => member.Groups?.Gossip as GossipGroups;

    /// <summary>Reads the key of an authorized request, and checks it against the limits of a group.</summary>
    private Refusal? Validate(GossipFrame frame, in ClientRequest request, ref ByteReader r)
    {
        if (!RowKeys.IsName(request.Name) || request.Kind == default)
            return new(AnswerCode.Invalid, $"a name has 1 to {PrimitiveRequest.MaxNameBytes} bytes, and no zero among them");
        _key.Clear();
        RowKeys.WriteScope(_key, request.Kind, request.Name);
        ScopeBytes = _key.Length;
        _key.Bytes(r.Sized());
        int cursorBytes = frame == GossipFrame.List ? 1 : 0; // a page begins at the previous page's last key plus a zero byte
        if (_key.Length > ConvergentState.MaxKeyBytes + cursorBytes || r.Remaining > MaxValueBytes)
            return new(
                AnswerCode.Invalid,
                $"a key has at most {ConvergentState.MaxKeyBytes - ScopeBytes} bytes, and a value less than 1 MiB"
            );
        if (Groups?.UnavailableReasonOf(_group) is { } unavailable)
            return new(AnswerCode.Busy, unavailable);
        if (Core is null)
            return new(AnswerCode.No, Deleted);
        if (frame == GossipFrame.Watch && _watches >= MaxWatches)
            return new(AnswerCode.Invalid, $"a client can have at most {MaxWatches} watches and follows in a group at once");
        bool isModest = _watches * ClientMemory.FollowBytes < ClientMemory.ModestBytes;
        if (frame == GossipFrame.Watch && !shares.Memory.Admits(ClientMemory.FollowBytes, isModest))
            return new(AnswerCode.Invalid, ClientMemory.WatchesFull);
        return null;
    }

    private int ScopeBytes { get; set; }
}
