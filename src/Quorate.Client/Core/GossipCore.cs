using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>A request to a gossip group. Its callbacks run inside the turns of a <see cref="GossipCore"/>.</summary>
internal abstract class GossipCall(GossipFrame kind, byte[] arguments)
{
    public GossipFrame Kind => kind;
    public byte[] Arguments => arguments;

    /// <summary>
    /// Gets whether the request may be sent again after its answer was lost. A write may not: its first copy could outlive the second one,
    /// and undo later writes.
    /// </summary>
    public bool MayRepeat => kind is GossipFrame.Read or GossipFrame.List or GossipFrame.Watch or GossipFrame.Inventory;

    internal bool IsCanceled { get; set; }

    internal long Id { get; set; }

    /// <summary>Gets or sets when the call fails if no member serves, in monotonic microseconds, or <see cref="Instant.Never"/>.</summary>
    internal long Deadline { get; set; }

    internal long SentAt { get; set; }

    /// <summary>Gets or sets whether the call waits for a member for as long as its caller does.</summary>
    public bool WaitsIndefinitely { get; set; }

    protected internal abstract void OnReply(AnswerCode code, ref ByteReader rest);

    /// <summary>Reports that no member has answered. A call that may not be repeated had no effect.</summary>
    protected internal abstract void OnUnavailable(string reason);

    protected internal abstract void OnOutcomeUnknown(string reason);
}

/// <summary>
/// Keeps one connection to a member that serves a gossip group, and continues at another member when it breaks. There is no session, and
/// it connects only while calls wait. It is driven like <see cref="ClientCore"/>, over the same network, addresses and cluster identity.
/// </summary>
internal sealed class GossipCore(INetwork network, ClientSettings settings, string group) : IConnectionOwner
{
    private const long ConnectMicros = 2_000_000;

    /// <summary>The time that a request gets for each byte ahead of it, which suffices at 1 Mbit/s.</summary>
    private const long MicrosPerByte = 8;

    /// <summary>The size of the pieces of a large write. The member answers each, which shows that the transfer makes progress.</summary>
    private const int PieceBytes = 16 * 1024;

    private readonly MemberDialer _dialer = new(network, settings);
    private readonly SortedDictionary<long, GossipCall> _unsent = [];
    private readonly SortedDictionary<long, GossipCall> _sent = [];
    private Connection? _connection;
    private long _now;
    private long _id;
    private long _handshakeDeadline;
    private long _clockRequestedAt = Instant.Never;
    private int _clockRequests;

    /// <summary>The call whose pieces were sent last on this connection.</summary>
    private GossipCall? _inPieces;

    private long _sentBytes;
    private long _receivedAt;

    /// <summary>The time until which the connection counts as working, because bytes have arrived or may still be on their way.</summary>
    private long _movingUntil;

    private ulong _cluster;
    private RulesLevel _memberLevel;

    /// <summary>The member's last reported time, and the local time of its arrival. Null if the member has no write deadlines.</summary>
    private (long Member, long Local)? _clock;

    public long NextWake { get; private set; } = Instant.Never;
    public bool IsServed { get; private set; }
    public bool IsClosed { get; private set; }

    /// <summary>Gets whether a new core could take over: this one has no connection, and the root knows its cluster, if it has one.</summary>
    public bool IsReplaceable => _connection is null && (_cluster == 0 || settings.Identity.Id != 0);

    /// <summary>Gets why the last connection or attempt ended.</summary>
    public string LastError { get; private set; } = "no response";

    /// <summary>Gets how long a member may take to respond before the client disconnects.</summary>
    private long ResponseTimeout => settings.SessionTimeoutMicros / 3;

    private long ResponseDeadline =>
        _connection is null ? Instant.Never
        : !IsServed ? _handshakeDeadline
        : WaitingSince is not Instant.Never and var since ? Math.Max(since, _movingUntil) + ResponseTimeout
        : Instant.Never;

    private long WaitingSince => Math.Min(_clockRequestedAt, _sent.Count > 0 ? _sent.First().Value.SentAt : Instant.Never);

    public void BeginTurn(Instant now) => _now = now.Micros;

    public void Submit(GossipCall call)
    {
        call.Id = ++_id;
        call.Deadline = call.WaitsIndefinitely ? Instant.Never : _now + settings.SessionTimeoutMicros;
        if (IsClosed)
            call.OnUnavailable("");
        else
            _unsent.Add(call.Id, call);
    }

    /// <summary>Ends a call without a callback. Returns whether it was on its way to a member.</summary>
    /// <remarks>The member must still answer in time. Otherwise, callers with short timeouts would never leave a stalled member.</remarks>
    public bool Cancel(GossipCall call)
    {
        call.IsCanceled = true;
        return !_unsent.Remove(call.Id) && _sent.ContainsKey(call.Id);
    }

    public void Poll(Instant now)
    {
        BeginTurn(now);
        if (IsServed && settings.Identity.IsOther(_cluster))
            Disconnect("the cluster was replaced");
        if (ResponseDeadline <= _now)
            Disconnect("the member did not respond in time");
        if (!IsServed)
            FailExpired();
        if (_connection is null && _unsent.Count > 0 && _dialer.DialAt <= _now)
            Dial();
        SendWaiting();
        long next =
            _unsent.Count == 0 || IsServed
                ? Instant.Never
                : Math.Min(_unsent.Values.Min(static call => call.Deadline), _connection is null ? _dialer.DialAt : Instant.Never);
        NextWake = Math.Min(next, ResponseDeadline);
    }

    public void Close()
    {
        IsClosed = true;
        Disconnect("the client was disposed");
        foreach (var call in TakeAll(_unsent))
            call.OnUnavailable("");
    }

    void IConnectionOwner.OnConnected(Connection connection)
    {
        if (connection != _connection)
            return;
        var w = connection.Output;
        w.Bytes(GossipWire.Magic);
        int frame = TypedFrames.Begin(w, (byte)GossipFrame.Hello);
        w.Int64(0);
        w.Text(group);
        w.Text(settings.User);
        w.Text(settings.Password);
        TypedFrames.End(w, frame);
        connection.Flush();
        _handshakeDeadline = _now + ResponseTimeout;
    }

    int IConnectionOwner.OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        if (connection == _connection)
            _movingUntil = Math.Max(_movingUntil, _receivedAt = _now);
        int used = 0;
        while (connection == _connection)
        {
            var frame = TypedFrames.Next(bytes[used..], out bool broken);
            if (broken)
                Disconnect(ClientLimits.NotQuorate);
            if (frame.IsEmpty)
                break;
            used += sizeof(int) + frame.Length;
            Receive(frame[0], new ByteReader(frame[1..]));
        }
        return connection == _connection ? used : bytes.Length;
    }

    void IConnectionOwner.OnClosed(Connection connection, CloseReason reason)
    {
        if (connection == _connection)
            Disconnect(reason.Text);
    }

    private static GossipCall[] TakeAll(SortedDictionary<long, GossipCall> calls)
    {
        GossipCall[] all = [.. calls.Values.Where(static call => !call.IsCanceled)];
        calls.Clear();
        return all;
    }

    /// <summary>The first attempt goes to an address that the user gave. Later ones also use those that the root has learned.</summary>
    private void Dial()
    {
        if (_dialer.Failures > 0)
            _dialer.AddKnownAddresses();
        _handshakeDeadline = _now + ConnectMicros * _dialer.TimeoutFactor;
        _connection = _dialer.Dial(this);
    }

    private void SendWaiting()
    {
        while (IsServed && _unsent.Count > 0 && _clockRequestedAt == Instant.Never && _sentBytes < ClientLimits.MaxUnsentBytes)
        {
            var call = _unsent.First().Value;
            if (call != _inPieces && NeedsPieces(call))
                SendPieces(call);
            else if (!call.MayRepeat && _clock is { } clock && _now - clock.Local > ResponseTimeout)
                RequestClock(); // clocks drift apart
            else if (call.Kind > GossipFrame.Watch && _memberLevel < Since.AdministrativeDeletes)
                RefuseAsUnsupported(call);
            else
                Send(call);
        }
    }

    /// <summary>Refuses a request in place of an older member, which would close the connection and so fail the other calls.</summary>
    private void RefuseAsUnsupported(GossipCall call)
    {
        _unsent.Remove(call.Id);
        var w = new ByteWriter();
        w.Text($"The member {_dialer.Server} runs a release that does not support this request. Upgrade all members.");
        var reason = new ByteReader(w.Written);
        call.OnReply(AnswerCode.Invalid, ref reason);
    }

    private bool NeedsPieces(GossipCall call) =>
        call.Arguments.Length is > 2 * PieceBytes and <= TypedFrames.MaxBytes && _memberLevel >= Since.FramePieces;

    /// <summary>Sends the fields of a call ahead of it. The call stays unsent, so it has no effect if the connection breaks meanwhile.</summary>
    private void SendPieces(GossipCall call)
    {
        _inPieces = call;
        for (int offset = 0; offset < call.Arguments.Length; offset += PieceBytes)
            RequestClock(
                GossipWire.PieceFrame,
                offset,
                call.Arguments.AsSpan(offset, Math.Min(PieceBytes, call.Arguments.Length - offset))
            );
    }

    private void RequestClock(byte kind = GossipWire.ClockFrame, int offset = 0, ReadOnlySpan<byte> piece = default)
    {
        _clockRequestedAt = _now;
        _clockRequests++;
        var w = _connection!.Output;
        int frame = TypedFrames.Begin(w, kind);
        w.Int64(offset);
        w.Bytes(piece);
        TypedFrames.End(w, frame);
        _connection.Flush();
    }

    /// <summary>Sends a call. A write expires shortly before the earliest time at which the client can give up on this member.</summary>
    private void Send(GossipCall call)
    {
        _unsent.Remove(call.Id);
        _sent.Add(call.Id, call);
        call.SentAt = _now;
        _sentBytes += call.Arguments.Length;

        // A write's deadline is fixed when it is sent, so it must allow for the transfer in advance.
        bool hasPieces = call == _inPieces;
        _inPieces = null;
        long transfer = hasPieces ? 0 : Math.Min(_sentBytes * MicrosPerByte, settings.SessionTimeoutMicros - ResponseTimeout);
        _movingUntil = Math.Max(_movingUntil, Math.Max(WaitingSince, _receivedAt) + transfer);
        var w = _connection!.Output;
        var clock = call.MayRepeat ? null : _clock;
        int flags = (clock is null ? 0 : GossipWire.HasDeadline) | (hasPieces ? GossipWire.HasPieces : 0);
        int frame = TypedFrames.Begin(w, (byte)((byte)call.Kind | flags));
        w.Int64(call.Id);
        if (clock is var (member, local))
            w.Int64(member + (ResponseDeadline - local) - ResponseTimeout / 10);
        w.Bytes(hasPieces ? [] : call.Arguments);
        TypedFrames.End(w, frame);
        _connection.Flush();
    }

    private void Receive(byte kind, ByteReader r)
    {
        long id = r.Int64();
        var code = (AnswerCode)r.Byte();
        if (!IsServed)
            ReceiveHandshake(code, r);
        else if (kind == GossipWire.ClockFrame)
        {
            _clock = (r.Int64(), _now);
            _clockRequests = Math.Max(_clockRequests - 1, 0);
            _clockRequestedAt = _clockRequests > 0 ? _clockRequestedAt : Instant.Never;
        }
        else if (code == AnswerCode.Busy)
        {
            // The member has answered every write that it applied, and applies no further ones from this connection.
            foreach (var refused in TakeAll(_sent))
                _unsent.Add(refused.Id, refused);
            Disconnect(r.Text());
        }
        else if (_sent.Remove(id, out var call))
        {
            _dialer.Failures = 0;
            _sentBytes -= call.Arguments.Length;
            if (!call.IsCanceled)
                call.OnReply(code, ref r);
        }
    }

    private void ReceiveHandshake(AnswerCode code, ByteReader r)
    {
        var refusal = r;
        string reason = r.Text();
        ulong cluster = ClusterIds.Read(ref r);
        _clock = code == AnswerCode.Done && r.Remaining >= sizeof(long) ? (r.Int64(), _now) : null;
        _memberLevel = code != AnswerCode.Done || r.AtEnd ? RulesLevel.Initial : (RulesLevel)r.Byte();
        var identity = settings.Identity;

        // Without a quorum the root cannot learn the cluster. The first member that serves this group then decides.
        if (ClusterLabel.Mismatch(ClusterLabel.Read(ref r)?.Name, identity.RequiredName) is { } otherName)
            Disconnect(otherName);
        else if (identity.IsOther(cluster))
            Disconnect(identity.Describe(cluster));
        else if (identity.Id == 0 && _cluster != 0 && cluster != 0 && cluster != _cluster)
            Disconnect("the member is in another cluster");
        else if (code == AnswerCode.Done)
        {
            IsServed = true;
            _cluster = cluster;
        }
        else
        {
            Disconnect(reason);
            if (code == AnswerCode.Busy)
                return;
            foreach (var call in TakeAll(_unsent))
            {
                var rest = refusal;
                call.OnReply(code, ref rest);
            }
        }
    }

    private void Disconnect(string reason)
    {
        _connection?.Abort();
        _connection = null;
        IsServed = false;
        _sentBytes = _movingUntil = _clockRequests = 0;
        _inPieces = null;
        LastError = $"{_dialer.Server}: {reason}";
        _clockRequestedAt = Instant.Never;
        _dialer.OnMemberFailed();
        _dialer.ScheduleRetry(_now, failed: true);
        foreach (var call in TakeAll(_sent))
        {
            if (call.MayRepeat)
                _unsent.Add(call.Id, call);
            else
                call.OnOutcomeUnknown(LastError);
        }
    }

    private void FailExpired()
    {
        foreach (var call in _unsent.Values.Where(call => call.Deadline <= _now).ToArray())
        {
            _unsent.Remove(call.Id);
            call.OnUnavailable(LastError);
        }
    }
}
