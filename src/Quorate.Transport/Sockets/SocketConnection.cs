namespace Quorate.Transport.Sockets;

/// <summary>
/// What both kinds of socket share: the bytes of an unfinished frame, the bytes not yet sent, and closing. While idle it holds no buffer (the read buffer is the strand's; what was grown for traffic is let go by the network's sweep).
/// </summary>
internal abstract class SocketConnection(SocketNetwork network) : Connection
{
    /// <summary>What a call on the socket says beside a number of bytes.</summary>
    public const int WouldBlock = -1, Failed = -2;

    /// <summary>Up to so many unconsumed bytes are copied before the next read; above, the read goes behind them in their own buffer, so that a large frame is not copied at every turn.</summary>
    private const int CopiedBytes = 4096;

    private readonly SocketNetwork _network = network;
    private ByteWriter? _held;
    private int _sent, _peak, _tapped, _spare;
    private bool _dirty, _active, _begun, _reading = true;

    public bool Connecting, Closing, Closed, AgainAsked, WantsWrite, InterestMarked;

    /// <summary>It was ready when its turn had no bytes left; and the turn in which it was read last.</summary>
    public bool IsLate;
    public long ReadIn;

    /// <summary>Sweeps that a closing connection has outlived.</summary>
    public int ClosingSweeps;

    /// <summary>Why it broke, until the owner is told.</summary>
    public string? Broken;

    public override int Unsent => Output.Length - _sent;

    /// <summary>Between two turns.</summary>
    public ConnectionState State => new(this, _held is { } held ? held.Array.AsMemory(0, held.Length) : default, _sent, _tapped, _begun, Connecting, Closing);

    public override bool Reading
    {
        get => _reading;
        set
        {
            if (_reading == value) return;
            _reading = value;
            if (value && _held is { Length: > 0 }) Again();
            _network.MarkInterest(this);
        }
    }

    /// <summary>Reads once without waiting: a count, 0 at the end of the stream, WouldBlock or Failed.</summary>
    protected abstract int Receive(Span<byte> into);

    /// <summary>Sends once without waiting: a count, WouldBlock or Failed.</summary>
    protected abstract int Send(ReadOnlySpan<byte> bytes);

    /// <summary>The words for the last Failed.</summary>
    protected abstract string FailureText { get; }

    /// <summary>Lets the socket go; with <paramref name="orderly"/>, what was sent still arrives.</summary>
    protected abstract void CloseSocket(bool orderly);

    /// <summary>Tells the poll set what to wait for.</summary>
    public abstract void ApplyInterest();

    public override void Flush()
    {
        if (_dirty || Closed) return;
        _dirty = true;
        _network.MarkDirty(this);
    }

    public override void Again()
    {
        if (AgainAsked || Closed) return;
        AgainAsked = true;
        _network.MarkAgain(this);
    }

    public override void Close()
    {
        if (Closed || Closing) return;
        Closing = true;
        Owner = null;
        _held = null;
        Flush();
        _network.MarkInterest(this);
    }

    public override void Abort()
    {
        if (Closed) return;
        Owner = null;
        Shut(false);
    }

    /// <summary>
    /// The socket has something, or its end. A client is read once a turn. A member is read until nothing is left, within bounds: its
    /// heartbeat may stand behind much. Nobody is read whose owner has not worked off what it has.
    /// </summary>
    public void ReadReady(byte[] buffer)
    {
        if (Closed || Closing || AgainAsked || !_reading || !_network.MayRead(this)) return;
        TurnParts.Enter(Urgent ? TurnPart.Members : TurnPart.Clients);
        _active = true;
        for (int left = Urgent ? SocketNetwork.MemberReads : 1; left > 0 && ReadOnce(buffer); left--)
        {
        }
    }

    /// <summary>True: there may be more, and the owner takes it.</summary>
    private bool ReadOnce(byte[] buffer)
    {
        int kept = _held?.Length ?? 0, asked, read;
        if (kept <= CopiedBytes)
        {
            asked = buffer.Length - kept;
            read = Receive(buffer.AsSpan(kept));
            if (read > 0)
            {
                _network.WasRead(this, read);
                _network.Tap?.Read(this, buffer.AsSpan(kept, read));
                if (kept > 0)
                {
                    _held!.Written.CopyTo(buffer);
                    _held.Clear();
                }
                Deliver(buffer.AsSpan(0, kept + read));
            }
        }
        else
        {
            var held = _held!;
            held.Ensure(SocketNetwork.ReadBytes / 4);
            asked = Math.Min(SocketNetwork.ReadBytes, held.Capacity - held.Length);
            read = Receive(held.Array.AsSpan(held.Length, asked));
            if (read > 0)
            {
                _network.WasRead(this, read);
                _network.Tap?.Read(this, held.Array.AsSpan(held.Length, read));
                held.Length += read;
                DeliverHeld();
            }
        }
        if (read > 0) return read == asked && !Closed && !Closing && !AgainAsked && _reading;
        if (read != WouldBlock) Break(read == 0 ? "the other end closed" : FailureText);
        return false;
    }

    /// <summary>The owner asked again for what it left.</summary>
    public void DeliverHeld()
    {
        TurnParts.Enter(Urgent ? TurnPart.Members : TurnPart.Clients);
        var held = _held;
        if (held == null)
        {
            Deliver([]);
            return;
        }
        int consumed = Owner?.OnBytes(this, held.Written) ?? held.Length;
        _begun |= consumed > 0;
        if (ReferenceEquals(held, _held)) held.Consume(consumed);
        LimitSpare();
    }

    private void Deliver(ReadOnlySpan<byte> bytes)
    {
        int consumed = Owner?.OnBytes(this, bytes) ?? bytes.Length;
        _begun |= consumed > 0;
        if (consumed < bytes.Length && !Closed && !Closing) (_held ??= new ByteWriter()).Bytes(bytes[consumed..]);
        LimitSpare();
    }

    /// <summary>Releases unused capacity while all connections together hold too much of it.</summary>
    private void LimitSpare()
    {
        CountSpare();
        if (_spare == 0 || _network.SpareBytes <= _network.MostSpareBytes) return;
        if (_held is { } held) Shrink(held);
        Shrink(Output);
        CountSpare();
        if (Closing && WantsWrite) GiveUp(); // the other end does not read its last responses
    }

    private void CountSpare()
    {
        int spare = Urgent ? 0 : Output.Capacity - (Closing ? 0 : Output.Length) + (_held is { } held ? held.Capacity - held.Length : 0);
        _network.SpareBytes += spare - _spare;
        _spare = spare;
    }

    /// <summary>A buffer that has just doubled is left alone, so that a growing one is not copied again and again.</summary>
    private static void Shrink(ByteWriter buffer)
    {
        if (buffer.Capacity <= 3L * buffer.Length + 512) return;
        var content = buffer.Written;
        buffer.Release();
        buffer.Bytes(content);
    }

    /// <summary>The turn's send.</summary>
    public void SendMarked()
    {
        _dirty = false;
        SendNow();
        LimitSpare();
    }

    /// <summary>The same, with a tap beside it.</summary>
    public void SendTapped(NetworkTap tap)
    {
        _dirty = false;
        if (!Closed) tap.Output(this, Output.Written[_tapped..]);
        SendNow();
        _tapped = Output.Length;
        if (Unsent > 0) tap.Left(this, Output.Length, Unsent);
        LimitSpare();
    }

    /// <summary>One send; what is left waits until the socket takes more.</summary>
    private void SendNow()
    {
        if (Closed || Connecting || WantsWrite || Broken != null) return;
        int unsent = Output.Length - _sent;
        if (unsent > 0)
        {
            _active = true;
            _peak = Math.Max(_peak, Output.Length);
            int sent = Send(Output.Written[_sent..]);
            if (sent == Failed)
            {
                Break(FailureText);
                return;
            }
            if (sent > 0) _sent += sent;
            if (_sent < Output.Length)
            {
                // Moving the rest to the front only when it is the smaller half keeps the cost of a long queue linear.
                if (_sent > Output.Length / 2)
                {
                    Output.Consume(_sent);
                    _sent = 0;
                }
                WantsWrite = true;
                _network.MarkInterest(this);
                return;
            }
            Output.Clear();
            _sent = 0;
        }
        if (Closing) Shut(true);
    }

    /// <summary>The socket takes more.</summary>
    public void WriteReady()
    {
        if (!WantsWrite) return;
        WantsWrite = false;
        _network.MarkInterest(this);
        if (_network.Tap is { } tap)
        {
            tap.Output(this, Output.Written[_tapped..]);
            SendNow();
            _tapped = Output.Length;
            tap.Took(this, Output.Length, Unsent);
        }
        else SendNow();
        LimitSpare();
    }

    /// <summary>A dial succeeded.</summary>
    public void ConnectedNow()
    {
        Connecting = false;
        _network.MarkInterest(this);
        _network.Tap?.Connected(this);
        Owner?.OnConnected(this);
        if (Output.Length > 0 || Closing) Flush();
    }

    /// <summary>It broke; the owner hears of it in the read phase of a turn, never from inside its own flush.</summary>
    public void Break(string reason)
    {
        if (Closed || Broken != null) return;
        Broken = reason;
        _network.MarkBroken(this);
    }

    public void TellBroken()
    {
        if (Closed) return;
        _network.Tap?.Closed(this, Broken!);
        var owner = Owner;
        Owner = null;
        Shut(false);
        owner?.OnClosed(this, Broken!);
    }

    /// <summary>The door itself gives a closing connection up.</summary>
    public void GiveUp()
    {
        if (!Closed) _network.Tap?.Dropped(this);
        Abort();
    }

    /// <summary>Lets go of buffers that recent traffic does not explain. True when it holds any still.</summary>
    public bool Sweep()
    {
        int capacity = Output.Capacity;
        if (capacity > 0 && Output.Length == 0 && (!_active || (capacity > 65_536 && capacity / 4 > _peak))) Output.Release();
        if (_held is { Length: 0 } && (!_active || _held.Capacity > 65_536)) _held = null;
        CountSpare();
        _active = false;
        _peak = 0;
        return Output.Capacity > 0 || _held != null || Closing;
    }

    private void Shut(bool orderly)
    {
        Closed = true;
        _held = null;
        Output.Release();
        _sent = _tapped = 0;
        CountSpare();
        CloseSocket(orderly);
        _network.Gone(this);
    }
}
