namespace Quorate.Wire;

/// <summary>
/// Carries many byte streams over one socket, and presents each as a <see cref="ChannelConnection"/> (partitions.md §3.1). A client
/// consumes whatever arrives, so only its own output needs credit. Both ends move output to the socket in turns.
/// </summary>
/// <param name="isMember">Whether this end accepts channels and returns credit.</param>
/// <param name="spare">The count of unused buffer capacity, which several multiplexers may share.</param>
internal abstract class Multiplexer(bool isMember, SpareBuffers spare) : IConnectionOwner
{
    /// <summary>The maximum number of bytes in <see cref="ChannelFrame.Open"/>: a prefix and a partition number.</summary>
    public const int MaxOpenBytes = 8;

    /// <summary>The unsent bytes up to which the socket takes more output. The rest waits in the channels.</summary>
    public const int MaxSocketBytes = 256 * 1024;

    /// <summary>The bytes that one channel may send while others wait.</summary>
    public const int SliceBytes = 16 * 1024;

    /// <summary>The number of channels that one turn opens, because each costs far more than its frame.</summary>
    public const int MaxOpensPerTurn = 256;

    /// <summary>An idle channel sends up to this much, such as a Ping, ahead of the channels that wait.</summary>
    public const int UrgentBytes = 256;

    private const int HeaderBytes = 9;

    private readonly Dictionary<int, ChannelConnection> _byId = [];
    private readonly LinkedList<ChannelConnection> _channels = new();
    private readonly LinkedList<ChannelConnection> _sending = new();
    private readonly Queue<ChannelConnection> _due = new();

    /// <summary>The channel of the current data frame, or null if it has ended, and the bytes of the frame that are missing.</summary>
    private ChannelConnection? _receiving;
    private int _missing;

    private int _lastId;
    private long _spareBytes;

    public bool IsClosed { get; private set; }
    public int ChannelCount => _channels.Count;

    /// <summary>Gets whether a channel has output that waits for nothing but the socket.</summary>
    public bool HasOutput => _sending.Count > 0;

    /// <summary>Gets whether <see cref="DeliverDue"/> has work.</summary>
    public bool HasDue => _due.Count > 0;

    public SpareBuffers Spare => spare;

    /// <summary>Gets the window that the paced sessions of all channels share.</summary>
    public LinkWindow Link { get; } = LinkWindow.ForClient();

    /// <summary>Gets the position in the socket's output up to which it was sent.</summary>
    public long Sent => Written - Socket.Unsent;

    /// <summary>Gets the number of bytes that this multiplexer has appended to the socket's output.</summary>
    protected long Written { get; private set; }

    protected Connection Socket { get; set; } = null!;

    /// <summary>Gets or sets the credit with which each channel begins, in bytes.</summary>
    protected int Window { get; set; }

    protected LinkedList<ChannelConnection> Channels => _channels;

    public abstract void OnConnected(Connection connection);

    public abstract int OnBytes(Connection connection, ReadOnlySpan<byte> bytes);

    public virtual void OnClosed(Connection connection, CloseReason reason) => Fail(reason);

    /// <summary>Moves output to the socket while it has fewer unsent bytes than the limit. Returns whether anything was moved.</summary>
    public bool Send(int limit)
    {
        long before = Written;
        while (Socket.Unsent < limit && _sending.First is { Value: var channel })
            SendSlice(channel, _sending.Count == 1 ? limit - Socket.Unsent : SliceBytes);
        return Written != before;
    }

    /// <summary>Calls the owners that requested it with <see cref="Connection.Again"/>. New requests wait for the next call.</summary>
    public void DeliverDue()
    {
        for (int left = _due.Count; left > 0; left--)
            _due.Dequeue().DeliverDue();
    }

    /// <summary>Releases the unused capacity of all buffers.</summary>
    public void Trim()
    {
        if (_spareBytes == 0)
            return;
        foreach (var channel in _channels)
            channel.Trim();
    }

    /// <summary>
    /// Changes the charge for the bytes that a channel holds and its owner does not account for. Returns false, after ending the channel,
    /// if they do not fit.
    /// </summary>
    internal virtual bool TryHold(ChannelConnection channel, int bytes) => true;

    internal void Enqueue(ChannelConnection channel)
    {
        if (channel.SendNode.List is not null || CreditOf(channel) == 0)
            return;
        if (channel is { Id: >= 0, Pending.Length: <= UrgentBytes, InSocket: 0 })
            _sending.AddFirst(channel.SendNode);
        else
            _sending.AddLast(channel.SendNode);
        OnWork();
    }

    internal void MarkDue(ChannelConnection channel)
    {
        _due.Enqueue(channel);
        OnWork();
    }

    /// <summary>Sends at once if the socket has capacity, because a member that stops has no further turn.</summary>
    internal void CloseAfterOutput(ChannelConnection channel)
    {
        if (Socket.Unsent < MaxSocketBytes || channel.Pending.IsEmpty)
            SendSlice(channel, SliceBytes);
        else
            Enqueue(channel);
        if (!channel.HasEnded)
            TryHold(channel, channel.Output.Length);
    }

    internal void SendClose(ChannelConnection channel)
    {
        if (channel.Id >= 0)
            Write(ChannelFrame.Close, channel.Id, 0);
    }

    /// <summary>Returns a channel's credit, except for the withheld bytes, when it amounts to a quarter of the window.</summary>
    internal void ReturnCredit(ChannelConnection channel, int withheld)
    {
        int credit = channel.Uncredited - withheld;
        if (!isMember || credit <= Window / 4)
            return;
        channel.Uncredited -= credit;
        Write(ChannelFrame.Credit, channel.Id, credit);
    }

    internal void AddSpare(int bytes)
    {
        _spareBytes += bytes;
        spare.Bytes += bytes;
    }

    internal void Remove(ChannelConnection channel)
    {
        TryHold(channel, 0);
        _byId.Remove(channel.Id);
        _channels.Remove(channel.Node);
        if (channel.SendNode.List is not null)
            _sending.Remove(channel.SendNode);
    }

    /// <summary>Called when <see cref="Send"/> or <see cref="DeliverDue"/> has new work.</summary>
    protected virtual void OnWork() { }

    /// <summary>Determines whether this turn may open another channel, after it has opened the specified number.</summary>
    protected virtual bool MayOpen(int opened) => true;

    /// <summary>Handles <see cref="ChannelFrame.Open"/> at a member.</summary>
    protected virtual void OnOpen(int id, ReadOnlySpan<byte> first) { }

    /// <summary>Closes the connection because the other end has violated the protocol.</summary>
    protected abstract void OnInvalidFrame(ChannelFrame kind);

    /// <summary>Adds a channel. Without a number, it is opened when it first sends.</summary>
    protected ChannelConnection Add(ChannelConnection channel, int id = -1)
    {
        channel.Multiplexer = this;
        channel.Id = id;
        _channels.AddLast(channel.Node);
        if (id >= 0)
            _byId.Add(id, channel);
        return channel;
    }

    /// <summary>Closes a socket that has no channels, after its output.</summary>
    protected void Close()
    {
        IsClosed = true;
        Socket.Close();
    }

    /// <summary>Closes the socket without sending more, and ends every channel.</summary>
    protected virtual void Fail(CloseReason reason)
    {
        IsClosed = true;
        Socket.Abort();
        Mutants.Run(Mutant.ChannelOutlivesSocket, () => Remove(_channels.Last!.Value), when: _channels.Count > 1);
        while (_channels.First is { Value: var channel })
            channel.Fail(reason);
    }

    /// <summary>Handles received frames, and returns the number of bytes consumed.</summary>
    protected int Receive(ReadOnlySpan<byte> bytes)
    {
        int used = 0;
        int opens = 0;
        while (!IsClosed && used < bytes.Length)
        {
            if (Math.Min(_missing, bytes.Length - used) is > 0 and var count)
            {
                _missing -= count;
                if (isMember && _receiving is not null)
                    _receiving.Uncredited += count;
                _receiving?.Receive(bytes.Slice(used, count));
                used += count;
                continue;
            }
            var r = new ByteReader(bytes[used..]);
            var kind = (ChannelFrame)r.Byte();
            int id = r.Int32();
            int value = r.Int32();
            var first = kind == ChannelFrame.Open && value is > 0 and <= MaxOpenBytes ? r.Bytes(value) : [];
            if (r.Failed)
                break;
            if (kind == ChannelFrame.Open && !MayOpen(opens++))
            {
                Socket.Again();
                break;
            }
            used += HeaderBytes + first.Length;
            if (!(kind == ChannelFrame.Open ? TryOpen(id, first) : TryHandle(kind, id, value)))
                OnInvalidFrame(kind);
        }
        return IsClosed ? bytes.Length : used;
    }

    protected void Write(ChannelFrame kind, int id, int value, ReadOnlySpan<byte> bytes = default)
    {
        if (IsClosed)
            return;
        var w = Socket.Output;
        w.Byte((byte)kind);
        w.Int32(id);
        w.Int32(value);
        w.Bytes(bytes);
        Written += HeaderBytes + bytes.Length;
        Socket.Flush();
    }

    private int CreditOf(ChannelConnection channel) => isMember ? int.MaxValue : Window - channel.Uncredited;

    private bool TryOpen(int id, ReadOnlySpan<byte> first)
    {
        if (!isMember || id <= _lastId || first.IsEmpty)
            return false;
        _lastId = id;
        OnOpen(id, first);
        return true;
    }

    private bool TryHandle(ChannelFrame kind, int id, int value)
    {
        if (id < 0 || id > _lastId || value < 0)
            return false;
        _byId.TryGetValue(id, out var channel);
        switch (kind)
        {
            case ChannelFrame.Data:
                if (isMember && value > Window - (channel?.Uncredited ?? 0))
                    return false;
                _receiving = channel;
                Mutants.Swap(Mutant.FrameToOtherChannel, ref _receiving, _channels.First?.Value);
                _missing = value;
                return true;
            case ChannelFrame.Credit when !isMember:
                if (channel is null)
                    return true;
                if (value > channel.Uncredited)
                    return false;
                channel.Uncredited -= value;
                channel.Flush();
                return true;
            case ChannelFrame.Close:
                channel?.Fail(isMember ? CloseReason.Closed : new(CloseKind.Closed, "the member closed the connection"));
                return true;
            default:
                return false;
        }
    }

    /// <summary>Moves some of a channel's output to the socket, and puts the channel at the end of the queue if it has more.</summary>
    private void SendSlice(ChannelConnection channel, int maxBytes)
    {
        if (channel.SendNode.List is not null)
            _sending.Remove(channel.SendNode);
        if (channel.Id < 0 && !channel.Pending.IsEmpty)
        {
            if (_lastId == int.MaxValue)
            {
                Fail(CloseReason.Other("the connection has used all channel numbers"));
                return;
            }
            channel.Id = ++_lastId;
            _byId.Add(channel.Id, channel);
            Move(ChannelFrame.Open, channel, Math.Min(channel.Pending.Length, MaxOpenBytes));
        }
        int count = Math.Min(Math.Min(channel.Pending.Length, maxBytes), CreditOf(channel));
        if (count > 0)
            Move(ChannelFrame.Data, channel, count);
        if (!isMember)
            channel.Uncredited += count;
        if (!channel.Pending.IsEmpty)
            Enqueue(channel);
        else if (channel.IsClosing)
            channel.Abort();
    }

    private void Move(ChannelFrame kind, ChannelConnection channel, int count)
    {
        Write(kind, channel.Id, count, channel.Pending[..count]);
        channel.OnMoved(count, Written);
    }
}
