using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>The client's end of a connection that carries several sessions to one member (partitions.md §3.2).</summary>
internal sealed class SharedConnection : Multiplexer
{
    private readonly SharedConnections _all;

    /// <summary>The channels whose owners have not received OnConnected.</summary>
    private readonly List<ChannelConnection> _waiting = [];

    /// <summary>The channels that the last turn opened. Their time starts later, because the thread may stall before it sends.</summary>
    private readonly List<ChannelConnection> _opened = [];

    /// <summary>The channels that were opened since the member last sent anything, with the time from which it could respond.</summary>
    private readonly List<(ChannelConnection Channel, long Since)> _unanswered = [];

    private string _dialed = "";
    private bool _hasSentPrefix;

    private SharedConnection(SharedConnections all)
        : base(isMember: false, all.Spare) => _all = all;

    /// <summary>Gets the addresses that are known to lead to this connection's member.</summary>
    public List<string> Addresses { get; } = [];

    public MemberIdentity Member { get; private set; }

    /// <summary>Gets whether the member has confirmed that it multiplexes this connection.</summary>
    public bool IsReady => Window > 0;

    /// <summary>Gets or sets whether the member has accepted a session on one of the channels.</summary>
    public bool HasHadSession { get; set; }

    /// <summary>Gets whether this is an unfinished attempt to reach another member at an address that is connected already.</summary>
    public bool IsExtra { get; private set; }

    public bool HasWork => (HasOutput && Socket.Unsent < MaxSocketBytes) || _opened.Count > 0 || ChannelCount + _waiting.Count == 0;

    public static SharedConnection Dial(SharedConnections all, INetwork network, string address, bool isExtra)
    {
        var connection = new SharedConnection(all) { _dialed = address, IsExtra = isExtra };
        if (!isExtra)
            connection.Addresses.Add(address);
        connection.Socket = network.Connect(address, connection);
        return connection;
    }

    public bool LeadsTo(MemberIdentity member) => !IsClosed && Member.IsSameAs(member);

    /// <summary>Creates a channel. Its owner receives OnConnected or OnClosed later.</summary>
    public ChannelConnection Open(string address, IConnectionOwner owner)
    {
        var channel = new ChannelConnection { RemoteAddress = address, Owner = owner };
        _waiting.Add(channel);
        if (!IsReady)
            _unanswered.Add((channel, _all.Now));
        return channel;
    }

    /// <summary>Passes the waiting channels to another connection to the same member, and closes this one.</summary>
    public void HandOver(SharedConnection other)
    {
        other._waiting.AddRange(_waiting);
        _waiting.Clear();
        Fail(CloseReason.None);
    }

    public void AbortSocket() => Socket.Abort();

    public void Poll()
    {
        if (IsClosed)
            return;
        foreach (var channel in _opened)
            _unanswered.Add((channel, _all.Now));
        _opened.Clear();
        if (IsSilent())
        {
            Fail(new(CloseKind.Unresponsive, "the member stopped responding"));
            return;
        }
        _waiting.RemoveAll(static channel => channel.HasEnded);
        if (IsReady)
        {
            foreach (var channel in _waiting)
                Add(channel).Owner!.OnConnected(channel);
            _opened.AddRange(_waiting);
            _waiting.Clear();
            Send(MaxSocketBytes);
        }
        if (ChannelCount + _waiting.Count == 0)
            Close();
    }

    public override void OnConnected(Connection connection)
    {
        connection.Output.Bytes(TypedFrames.MultiplexMagic);
        connection.Flush();
        _hasSentPrefix = true;
    }

    public override int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        int used = IsReady ? 0 : ReceiveUntilReady(bytes);
        _opened.Clear();
        _unanswered.Clear();
        return IsClosed ? bytes.Length
            : IsReady ? used + Receive(bytes[used..])
            : used;
    }

    /// <summary>A member of an earlier release closes the connection when it reads the prefix.</summary>
    public override void OnClosed(Connection connection, CloseReason reason)
    {
        if (_hasSentPrefix && !IsReady)
            _all.OnCannotMultiplex(_dialed);
        Fail(reason);
    }

    protected override void OnInvalidFrame(ChannelFrame kind) => Fail(CloseReason.Other(ClientLimits.UnreadableFrame));

    protected override void Fail(CloseReason reason)
    {
        IsExtra = false;
        base.Fail(reason);
        foreach (var channel in _waiting)
            channel.Fail(reason);
        _waiting.Clear();
    }

    /// <summary>
    /// Determines whether a session has given up on a new channel while the member sent nothing at all. A member confirms each channel at
    /// once, whatever the state of its partition, so the socket itself must be dead.
    /// </summary>
    private bool IsSilent()
    {
        foreach (var (channel, since) in _unanswered)
            if (channel.HasEnded && _all.Now - since >= ClientLimits.MinResponseTimeoutMicros)
                return true;
        _unanswered.RemoveAll(static one => one.Channel.HasEnded);
        return false;
    }

    /// <summary>Reads the member's confirmation. Returns the bytes consumed.</summary>
    private int ReceiveUntilReady(ReadOnlySpan<byte> bytes)
    {
        var frame = TypedFrames.Next(bytes, out bool broken);
        if (frame.IsEmpty && !broken)
            return 0;
        if (!broken && (MemberFrame)frame[0] == MemberFrame.Multiplexed)
            ReceiveConfirmation(new ByteReader(frame[1..]));
        else
            OnClosed(Socket, CloseReason.Other(ClientLimits.NotQuorate));
        return sizeof(int) + frame.Length;
    }

    private void ReceiveConfirmation(ByteReader r)
    {
        int window = r.Int32();
        var member = new MemberIdentity(ClusterIds.Read(ref r), r.Byte());
        if (r.Failed || window <= 0)
        {
            OnClosed(Socket, CloseReason.Other(ClientLimits.UnreadableFrame));
            return;
        }
        Window = window;
        Member = member;
        IsExtra = false;
        _all.OnIdentified(this, _dialed);
    }
}
