using System.Globalization;
using Quorate.Runtime.Memory;
using Quorate.Wire;

namespace Quorate.Runtime.Frontends;

/// <summary>
/// The member's end of a connection that carries several sessions (partitions.md §3.1). It passes each channel to the frontend of its
/// partition, which authenticates and serves the channel like any other connection.
/// </summary>
internal sealed class MultiplexedConnection : Multiplexer, IAdmittedClient
{
    /// <summary>The channels that a connection may have before its first session, if maxClientCnxns is set.</summary>
    internal const int MaxChannelsBeforeSession = 8;

    /// <summary>The input that is kept for a channel whose Hello has not been accepted. It suffices for Login and Hello.</summary>
    internal const int MaxFreshBytes = 8 * 1024;

    /// <summary>The channels that a connection may open in a turn whose budget is used up, because other frames wait behind them.</summary>
    internal const int MinOpensPerTurn = 8;

    private readonly MultiplexPort _port;
    private readonly ClientResources _shares;

    // The input that waits for the next turn, old output that no session accounts for, and the charge for both.
    private int _unhandled;
    private int _stalled;
    private int _charged;

    private long _writtenAtCheck;
    private long _microsWithoutSession;
    private bool _hasHadSession;

    public MultiplexedConnection(MultiplexPort port, Connection socket)
        : base(isMember: true, port.Spare)
    {
        _port = port;
        _shares = port.Shares;
        Socket = socket;
        Window = port.WindowBytes;
        Address = ClientAddress.Expand(ClientAddress.HostOf(socket.RemoteAddress));
        Responses = new ResponseBatch(port.Load);
    }

    public string Address { get; }
    public bool IsSecure => Socket.IsSecure;

    /// <summary>Gets false, because <see cref="Check"/> applies the handshake deadline whenever the connection has no session.</summary>
    public bool IsFresh => false;

    internal ResponseBatch Responses { get; }
    internal LinkedListNode<MultiplexedConnection>? Node { get; set; }

    /// <summary>Gets or sets whether the port visits the connection in each turn.</summary>
    internal bool IsActive { get; set; }

    internal bool HasWork => !IsClosed && (HasOutput || HasDue || Responses.HasDeferred || !Socket.Reading);

    public void EndHandshake() => Disconnect(Severity.Info, ClosingReasons.HandshakeTimeout);

    public override void OnConnected(Connection connection) { }

    public override int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        int used = Receive(bytes);
        _unhandled = bytes.Length - used;
        Charge();
        SendOutput();
        if (HasWork)
            OnWork();
        return IsClosed ? bytes.Length : used;
    }

    /// <summary>Makes the port visit the connection at the end of this turn.</summary>
    internal void Activate() => _port.Activate(this);

    internal void Greet()
    {
        var w = Socket.Output;
        int start = TypedFrames.Begin(w, (byte)MemberFrame.Multiplexed);
        w.Int32(Window);
        ClusterIds.Write(w, _port.Identity.Cluster);
        w.Byte(_port.Identity.Member);
        TypedFrames.End(w, start);
        Socket.Flush();
    }

    /// <summary>Moves output to the socket. Returns whether anything was moved.</summary>
    internal bool SendOutput()
    {
        if (IsClosed)
            return false;
        bool hasSent = Send((int)Math.Clamp(_shares.Backlog.CapacityPerConnection, SliceBytes, MaxSocketBytes));

        // Credit and Close frames do not wait for capacity, so a client that never reads must not cause more of them.
        Socket.Reading = Socket.Unsent <= 2 * MaxSocketBytes;
        return hasSent;
    }

    /// <summary>Closes a connection that has had no session for too long, and charges output whose channels may have ended.</summary>
    internal void Check()
    {
        Trim();
        long stalled = _writtenAtCheck - Sent;
        foreach (var channel in Channels)
            if (!channel.IsClosing)
                stalled -= channel.InSocket; // counted as the unread output of its session
        _stalled = (int)Math.Max(0, stalled);
        _writtenAtCheck = Written;
        Charge();
        _microsWithoutSession = HasSession() ? 0 : _microsWithoutSession + MultiplexPort.CheckMicros;
        if (_microsWithoutSession > _shares.Limits.HandshakeMillis * Instant.MicrosPerMilli)
            EndHandshake();
    }

    internal override bool TryHold(ChannelConnection channel, int bytes)
    {
        if (channel.IsClosing && bytes > 0)
            bytes += ClientMemory.ConnectionBytes; // its owner no longer pays for it
        bool isEarly = bytes > MaxFreshBytes && channel.Owner is IAdmittedClient { IsFresh: true };
        bool isPaused = !channel.Reading && !channel.IsClosing;
        if (!isEarly && _shares.Memory.HoldInput(ref channel.Charged, bytes, isPaused))
            return true;
        string reason = isEarly ? ClosingReasons.NotQuorate : ClientMemory.InputFull;
        Log(Severity.Warning, reason, isEarly ? ": it sent too much on a channel before its handshake" : "");
        SendClose(channel);
        channel.Fail(CloseReason.Other(reason));
        return false;
    }

    protected override bool MayOpen(int opened) =>
        opened < MinOpensPerTurn || (opened < MaxOpensPerTurn && _shares.Turns.MayHandle(wasResumed: false));

    protected override void OnWork() => Activate();

    protected override void OnOpen(int id, ReadOnlySpan<byte> first)
    {
        _shares.Meter.Spend(Work.Connection);
        if (_port.Route(first) is not { } frontend)
        {
            Disconnect(Severity.Warning, ClosingReasons.NotQuorate, ": it opened a channel with " + ClientAddress.DescribeBytes(first));
            return;
        }
        if (ChannelCount >= _port.MaxChannels)
        {
            Log(
                Severity.Warning,
                ClosingReasons.TooManyChannels,
                string.Create(CultureInfo.InvariantCulture, $": the limit is {_port.MaxChannels}")
            );
            Write(ChannelFrame.Close, id, 0);
            return;
        }
        if (_shares.Limits.MaxClientCnxns > 0 && ChannelCount >= MaxChannelsBeforeSession && !_hasHadSession && !HasSession())
        {
            Write(ChannelFrame.Close, id, 0); // not logged: a client with many partitions gets here, and tries again
            return;
        }
        Write(ChannelFrame.Credit, id, 0); // shows that the socket works, even if the partition is silent
        var channel = NewChannel(id);
        channel.Owner = frontend.Accept(channel);
        if (channel.Owner is null)
            channel.Abort();
        else
            channel.Receive(first[ClientPort.PrefixBytes..]);
    }

    protected override void OnInvalidFrame(ChannelFrame kind) =>
        Disconnect(
            Severity.Warning,
            ClosingReasons.Undecodable,
            string.Create(CultureInfo.InvariantCulture, $": a channel frame of kind {(byte)kind} is invalid or exceeds its credit")
        );

    protected override void Fail(CloseReason reason)
    {
        if (IsClosed)
            return;
        base.Fail(reason);
        _shares.Memory.HoldInput(ref _charged, 0);
        _port.Remove(this);
    }

    private ChannelConnection NewChannel(int id) =>
        Add(
            new ChannelConnection
            {
                Number = Socket.Number,
                RemoteAddress = Socket.RemoteAddress,
                IsSecure = Socket.IsSecure,
                Certificate = Socket.Certificate,
                Credential = Socket.Credential,
            },
            id
        );

    private bool HasSession()
    {
        foreach (var channel in Channels)
            if (channel.Owner is IAdmittedClient { IsFresh: false })
                return _hasHadSession = true;
        return false;
    }

    private void Charge()
    {
        if (!IsClosed && !_shares.Memory.HoldInput(ref _charged, _unhandled + _stalled))
            Disconnect(Severity.Warning, ClientMemory.InputFull);
    }

    private void Disconnect(Severity level, string reason, string detail = "")
    {
        if (IsClosed)
            return;
        Log(level, reason, detail);
        Fail(CloseReason.Other(reason));
    }

    private void Log(Severity level, string reason, string detail = "") =>
        _shares.Disconnects.Add(level, reason, ClientAddress.WithPort(Address, Socket.RemoteAddress), 0, detail);
}
