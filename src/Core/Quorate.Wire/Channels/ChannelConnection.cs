namespace Quorate.Wire;

/// <summary>
/// One channel of a <see cref="Wire.Multiplexer"/>. To its owner it behaves like a connection of its own. Its input buffer takes the place
/// of the socket's receive buffer, so pausing it stops only this channel's sender.
/// </summary>
internal sealed class ChannelConnection : Connection
{
    /// <summary>The bytes that the member has charged for <see cref="Multiplexer.TryHold"/>.</summary>
    public int Charged;

    private readonly ByteWriter _input = new();

    // The bytes at the start of the output that the socket has taken over, and those of them that it may not have sent.
    private int _moved;
    private int _inSocket;

    /// <summary>The position in the socket's output at which this channel's last frame ends.</summary>
    private long _end;

    /// <summary>The bytes at the end of the input that the owner has not seen, and therefore has not charged.</summary>
    private int _unseen;

    private int _spare;
    private bool _isReading = true;
    private bool _isDue;

    public ChannelConnection()
    {
        (Node, SendNode) = (new(this), new(this));
    }

    /// <summary>Gets or sets the multiplexer. It is null while a client waits for its socket, and after the channel has ended.</summary>
    public Multiplexer? Multiplexer { get; set; }

    /// <summary>Gets or sets the channel number, or -1 until the channel is opened.</summary>
    public int Id { get; set; } = -1;

    /// <summary>Gets or sets the bytes that the client has sent, and for which the member has not returned credit.</summary>
    public int Uncredited { get; set; }

    public bool IsClosing { get; private set; }
    public bool HasEnded { get; private set; }

    /// <summary>Gets its entry in the multiplexer's list of all channels.</summary>
    public LinkedListNode<ChannelConnection> Node { get; }

    /// <summary>Gets its entry in the multiplexer's queue of channels that wait for the socket.</summary>
    public LinkedListNode<ChannelConnection> SendNode { get; }

    /// <summary>Gets the output that has not been moved to the socket.</summary>
    public ReadOnlySpan<byte> Pending => Output.Written[_moved..];

    /// <summary>Gets the unsent bytes, including those in the socket's buffer, so that the limits on unread output cover them.</summary>
    public override int Unsent => Output.Length - _moved + InSocket;

    public override bool Reading
    {
        get => _isReading;
        set
        {
            if (value && !_isReading)
                Again();
            _isReading = value;
        }
    }

    /// <summary>Gets the bytes that may still be in the socket's buffer.</summary>
    public int InSocket => Multiplexer is { } multiplexer ? (int)Math.Clamp(_end - multiplexer.Sent, 0, _inSocket) : 0;

    public override void Flush()
    {
        if (Output.Length > _moved)
            Multiplexer?.Enqueue(this);
    }

    public override void Again()
    {
        if (_isDue || Multiplexer is null)
            return;
        _isDue = true;
        Multiplexer.MarkDue(this);
    }

    public override void Close()
    {
        if (HasEnded || IsClosing)
            return;
        IsClosing = true;
        Owner = null;
        _input.Release();
        if (Multiplexer is { } multiplexer)
            multiplexer.CloseAfterOutput(this);
        else
            End();
    }

    public override void Abort()
    {
        Multiplexer?.SendClose(this);
        End();
    }

    /// <summary>Ends the channel without sending anything, and notifies its owner.</summary>
    public void Fail(CloseReason reason)
    {
        var owner = Owner;
        End();
        owner?.OnClosed(this, reason);
    }

    /// <summary>Passes received bytes to the owner, or keeps them while the owner is paused or has a backlog.</summary>
    public void Receive(ReadOnlySpan<byte> bytes)
    {
        if (Owner is null)
            return;
        if (!_isReading || _isDue)
            Keep(bytes);
        else if (_input.Length > 0)
        {
            _input.Bytes(bytes);
            DeliverKept();
        }
        else
        {
            int used = Owner.OnBytes(this, bytes);
            if (Owner is null)
                return;
            _input.Bytes(bytes[used..]);
            OnDelivered();
        }
    }

    /// <summary>Makes the call that <see cref="Again"/> requested.</summary>
    public void DeliverDue()
    {
        _isDue = false;
        if (Owner is not null)
            DeliverKept();
    }

    /// <summary>Records that the first pending bytes were appended to the socket's output.</summary>
    public void OnMoved(int count, long end)
    {
        _inSocket = InSocket + count;
        _end = end;
        _moved += count;
        if (_moved <= Output.Length / 2)
            return; // moving the rest only when it is the smaller half keeps the cost linear
        Output.Consume(_moved);
        _moved = 0;
        LimitSpare();
    }

    /// <summary>Releases the capacity that the buffers do not need for their content.</summary>
    public void Trim()
    {
        _input.Shrink();
        Output.Shrink();
        CountSpare();
    }

    private static int SpareOf(ByteWriter buffer) => buffer.Capacity > SpareBuffers.SmallBytes ? buffer.Capacity - buffer.Length : 0;

    private void Keep(ReadOnlySpan<byte> bytes)
    {
        _unseen += bytes.Length;
        if (Multiplexer!.TryHold(this, _unseen))
            _input.Bytes(bytes);
    }

    private void DeliverKept()
    {
        if (_unseen > 0)
        {
            _unseen = 0;
            Multiplexer!.TryHold(this, 0);
        }
        int used = Owner!.OnBytes(this, _input.Written);
        if (Owner is null)
            return;
        _input.Consume(used);
        OnDelivered();
    }

    /// <summary>Returns credit. An owner that waits for the rest of a frame gets it also for the bytes that it has left.</summary>
    private void OnDelivered()
    {
        Multiplexer!.ReturnCredit(this, withheld: _isReading && !_isDue ? 0 : _input.Length);
        LimitSpare();
    }

    private void LimitSpare()
    {
        CountSpare();
        if (_spare > 0 && Multiplexer!.Spare.Bytes > SpareBuffers.MaxBytes)
            Trim();
    }

    private void CountSpare()
    {
        int spare = SpareOf(_input) + SpareOf(Output);
        if (spare != _spare)
            Multiplexer!.AddSpare(spare - _spare);
        _spare = spare;
    }

    private void End()
    {
        HasEnded = true;
        Owner = null;
        _moved = 0;
        _input.Release();
        Output.Release();
        CountSpare();
        Multiplexer?.Remove(this);
        Multiplexer = null;
    }
}
