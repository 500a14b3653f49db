namespace Quorate.Simulation.Network;

/// <summary>A simulated connection: two ends and a pipe in each direction.</summary>
internal sealed class Wire
{
    public static readonly CloseReason ResetByPeer = new(CloseKind.Reset, "connection reset by peer");

    private readonly SimFabric _fabric;
    private readonly Pipe _there,
        _back;

    public Wire(SimFabric fabric, SimConnection dialer, SimNetwork target, string address)
    {
        _fabric = fabric;
        Dialer = dialer;
        Target = target;
        Address = address;
        Acceptor = target.NewEnd(dialer.Home);
        _there = new Pipe(fabric, dialer, Acceptor);
        _back = new Pipe(fabric, Acceptor, dialer);
        dialer.Out = _there;
        dialer.In = _back;
        Acceptor.Out = _back;
        Acceptor.In = _there;
    }

    public SimConnection Dialer { get; }
    public SimConnection Acceptor { get; }
    public SimNetwork Target { get; }
    public string Address { get; }

    public bool Over => Dialer.Over && Acceptor.Over;

    public bool Joins(int a, int b) =>
        (Dialer.Home.Number == a && Acceptor.Home.Number == b) || (Dialer.Home.Number == b && Acceptor.Home.Number == a);

    public bool Touches(SimNetwork machine) => Dialer.Home == machine || Acceptor.Home == machine;

    public void Resume()
    {
        _there.Resume();
        _back.Resume();
    }

    /// <summary>Resets the connection as a middlebox would. Data in flight is lost.</summary>
    public void Break(CloseReason reason)
    {
        _there.Lose();
        _back.Lose();
        Dialer.Home.ClosedLater(Dialer, reason, _fabric.DelayOf(Acceptor.Home.Number, Dialer.Home.Number));
        Acceptor.Home.ClosedLater(Acceptor, reason, _fabric.DelayOf(Dialer.Home.Number, Acceptor.Home.Number));
    }

    /// <summary>
    /// Closes the end of a process that exited. Unless it is <paramref name="silent"/>, the peer gets a reset after the data already sent.
    /// </summary>
    public void EndDies(SimNetwork machine, bool silent)
    {
        if (Dialer.Home == machine)
            Dies(Dialer, _there, silent);
        if (Acceptor.Home == machine)
            Dies(Acceptor, _back, silent);
    }

    private static void Dies(SimConnection end, Pipe outward, bool silent)
    {
        if (end.Over)
            return;
        end.Over = true;
        if (!silent)
            outward.Finish(ResetByPeer);
    }
}

/// <summary>One direction of a connection. Data arrives once, in order and in pieces.</summary>
internal sealed class Pipe(SimFabric fabric, SimConnection from, SimConnection to)
{
    private readonly Queue<Piece> _stalled = new();
    private long _lastArrival;
    private bool _lost,
        _finished;

    /// <summary>The bytes in flight or not yet read by the receiver.</summary>
    public int Outstanding { get; private set; }

    public int Capacity => fabric.WindowBytes - Outstanding;

    public void Send(ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            int n = fabric.Piece(from.Home.Number, to.Home.Number, bytes.Length);
            Outstanding += n;
            Launch(new Piece(bytes[..n].ToArray(), null));
            bytes = bytes[n..];
        }
    }

    /// <summary>Ends the stream after all data sent so far.</summary>
    public void Finish(CloseReason reason)
    {
        if (_finished)
            return;
        _finished = true;
        Launch(new Piece([], reason));
    }

    public void Lose()
    {
        _lost = true;
        _stalled.Clear();
    }

    /// <summary>Frees window space that the receiver has read, and wakes a sender that was waiting for it.</summary>
    public void Consumed(int bytes)
    {
        bool full = Capacity <= 0;
        Outstanding -= bytes;
        if (full && !from.Over && from.Output.Length > 0)
            fabric.Schedule.After(fabric.DelayOf(to.Home.Number, from.Home.Number), () => from.Home.OnCapacityAvailable(from));
    }

    public void Resume()
    {
        if (_stalled.Count == 0 || Held)
            return;
        long at = fabric.Schedule.NowMicros + fabric.DelayOf(from.Home.Number, to.Home.Number);
        _lastArrival = Math.Max(_lastArrival, at);
        fabric.Schedule.At(at, () =>
        {
            while (_stalled.Count > 0 && !Held)
                Arrive(_stalled.Dequeue());
        });
    }

    // A machine without power sends no reset, so the sender keeps retransmitting.
    private bool Held => fabric.IsBlocked(from.Home.Number, to.Home.Number) || (to.Over && !to.Home.Powered);

    private void Launch(Piece piece)
    {
        long drawn = Draw(piece);
        long sent = fabric.Transmit(from.Home.Number, to.Home.Number, piece.Bytes.Length);
        long at = Math.Max(_lastArrival, sent + fabric.DelayOf(from.Home.Number, to.Home.Number));
        _lastArrival = at;
        fabric.Schedule.At(at, () =>
        {
            if (_lost)
                return;
            if (_stalled.Count > 0 || Held)
                _stalled.Enqueue(piece with { Drawn = drawn });
            else
                Arrive(piece with { Drawn = drawn });
        });
    }

    // Adds a piece to the timeline and returns its number there, or -1 if it is not recorded.
    private long Draw(in Piece piece)
    {
        if (
            fabric.Trace.Timeline is not { } timeline
            || fabric.NameOf?.Invoke(from.Home.Number) is not { } sender
            || fabric.NameOf(to.Home.Number) is not { } receiver
        )
            return -1;
        return timeline.Sent(
            sender,
            receiver,
            fabric.Schedule.NowMicros,
            piece.Reason?.Text ?? Picture.FrameNames.Of(piece.Bytes, fabric.Protocol)
        );
    }

    private void Arrive(Piece piece)
    {
        if (_lost)
            return;
        if (piece.Drawn >= 0)
            fabric.Trace.Timeline?.Arrived(piece.Drawn, fabric.Schedule.NowMicros);
        if (to.Over)
        {
            // The receiver has closed, so the sender gets a reset.
            if (!from.Over && piece.Reason is null)
                from.Home.ClosedLater(from, Wire.ResetByPeer, fabric.DelayOf(to.Home.Number, from.Home.Number));
            return;
        }
        if (piece.Reason is { } reason)
            to.Home.Closed(to, reason);
        else
            to.Home.Came(to, piece.Bytes);
    }

    /// <summary>A piece of data in flight.</summary>
    private readonly record struct Piece(byte[] Bytes, CloseReason? Reason, long Drawn = -1);
}
