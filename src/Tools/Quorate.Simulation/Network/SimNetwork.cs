namespace Quorate.Simulation.Network;

/// <summary>
/// One machine's network interface for peers and clients. As in the real event loop, a turn calls <see cref="Dispatch"/> to deliver input,
/// polls the process, and calls <see cref="Collect"/> to send flushed output.
/// </summary>
internal sealed class SimNetwork(SimFabric fabric, int number, Action wake) : INetwork
{
    private readonly List<(string Address, Func<Connection, IConnectionOwner?> Accept)> _listeners = [];
    private readonly List<Wire> _arrived = [];
    private readonly List<SimConnection> _dialing = [];
    private List<SimConnection> _marked = [],
        _spare = [];
    private List<SimConnection> _flushed = [],
        _spareFlushed = [];
    private long _numbers;
    private int _ephemeral = 40_000;

    public int Number { get; } = number;

    /// <summary>Whether its connections appear to come from the machine that accepts them.</summary>
    public bool IsLoopback { get; set; }

    /// <summary>Whether the machine has power. Without it, the machine sends nothing, not even resets.</summary>
    public bool Powered { get; private set; } = true;

    /// <summary>The number of connections that the last turn has accepted or read.</summary>
    public int ConnectionsRead { get; private set; }

    public Connection Connect(string address, IConnectionOwner owner)
    {
        var end = new SimConnection(this)
        {
            Number = ++_numbers,
            RemoteAddress = address,
            Owner = owner,
        };
        _dialing.RemoveAll(d => d.Over || d.Out is not null);
        _dialing.Add(end);
        fabric.Connect(end, address);
        return end;
    }

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept)
    {
        if (Accepts(address))
            throw new NetworkException($"{address} is in use");
        _listeners.Add((address, accept));
        return address;
    }

    /// <summary>Ends the process. The kernel resets its connections.</summary>
    public void Kill() => Ends(silent: false);

    /// <summary>Cuts the power. Peers are not notified.</summary>
    public void PowerCut()
    {
        Powered = false;
        Ends(silent: true);
    }

    public void PowerOn()
    {
        Powered = true;
        fabric.PoweredUp();
    }

    /// <summary>Delivers the input that arrived since the last turn.</summary>
    public void Dispatch()
    {
        AcceptSome();
        (_marked, _spare) = (_spare, _marked);
        ConnectionsRead += _spare.Count;
        foreach (var end in _spare)
        {
            end.Marked = false;
            Notify(end);
        }
        _spare.Clear();
    }

    /// <summary>Sends what was flushed in this turn.</summary>
    public void Collect()
    {
        (_flushed, _spareFlushed) = (_spareFlushed, _flushed);
        foreach (var end in _spareFlushed)
        {
            end.Flushed = false;
            Send(end);
        }
        _spareFlushed.Clear();
    }

    /// <summary>Sends the output of urgent connections before the turn ends.</summary>
    public void FlushPeers()
    {
        foreach (var end in _flushed)
            if (end.Urgent)
                Send(end);
    }

    internal bool Accepts(string address) => _listeners.Exists(l => l.Address == address);

    internal SimConnection NewEnd(SimNetwork dialler) =>
        new(this)
        {
            Number = ++_numbers,
            RemoteAddress = dialler.IsLoopback
                ? $"127.0.0.1:{dialler._ephemeral++}"
                : SimFabric.AddressOf(dialler.Number, dialler._ephemeral++),
            Stands = true,
        };

    internal void Mark(SimConnection end)
    {
        if (end.Marked || end.Over)
            return;
        end.Marked = true;
        _marked.Add(end);
        wake();
    }

    internal void MarkFlush(SimConnection end)
    {
        _flushed.Add(end);
        wake();
    }

    internal void Arrived(Wire wire)
    {
        _arrived.Add(wire);
        wake();
    }

    internal void Connected(SimConnection end)
    {
        if (end.Over)
            return;
        end.Stands = end.Connected = true;
        Mark(end);
    }

    internal void Came(SimConnection end, byte[] bytes)
    {
        end.Unread.Bytes(bytes);
        end.InKernel += bytes.Length;
        end.NewBytes = true;
        Mark(end);
    }

    internal void Closed(SimConnection end, CloseReason reason)
    {
        if (end.Over)
            return;
        end.Ended ??= reason;
        Mark(end);
    }

    internal void ClosedLater(SimConnection end, CloseReason reason, long delay) => fabric.Schedule.After(delay, () => Closed(end, reason));

    internal void OnCapacityAvailable(SimConnection end)
    {
        if (!end.Over)
            end.Flush();
    }

    /// <summary>Accepts as many connections as a real turn. The input of the others stays unread until then.</summary>
    private void AcceptSome()
    {
        var accepted = _arrived.GetRange(0, Math.Min(_arrived.Count, Transport.Sockets.SocketNetwork.AcceptsPerTurn));
        foreach (var wire in accepted)
        {
            if (!wire.Acceptor.Over)
                Accept(wire);
            if (wire.Acceptor.NewBytes || wire.Acceptor.Ended is not null)
                Mark(wire.Acceptor);
        }
        _arrived.RemoveRange(0, ConnectionsRead = accepted.Count);
        if (_arrived.Count > 0)
            wake();
    }

    private void Accept(Wire wire)
    {
        IConnectionOwner? owner = null;
        foreach (var l in _listeners)
            if (l.Address == wire.Address)
                owner = l.Accept(wire.Acceptor);
        if (owner is null)
            wire.Acceptor.Abort();
        else
            wire.Acceptor.Owner ??= owner;
    }

    private void Notify(SimConnection end)
    {
        if (end.Over || end.Owner is null || (!end.Stands && end.Ended is null))
            return;
        if (end.Connected)
        {
            end.Connected = false;
            end.Owner.OnConnected(end);
        }
        if (end.Over)
            return;
        // An owner that requested another turn gets it even while reading is suspended.
        if (end.Asked || (end.Reading && end.NewBytes))
        {
            bool asked = end.Asked;
            end.Asked = false;
            if (end.Reading)
            {
                end.NewBytes = false;
                // The process reads everything from the kernel, even if the owner consumes nothing, because a frame may exceed the TCP
                // window.
                int read = end.InKernel;
                end.InKernel = 0;
                if (read > 0)
                    end.In?.Consumed(read);
            }
            int held = end.Unread.Length - end.InKernel;
            int consumed = held == 0 && !asked ? 0 : end.Owner.OnBytes(end, end.Unread.Written[..held]);
            if (end.Over)
                return;
            end.Unread.Consume(consumed);
        }
        if (end.Ended is { } reason && end.Reading && !end.Asked)
        {
            end.Over = true;
            end.Owner.OnClosed(end, reason);
        }
    }

    private void Send(SimConnection end)
    {
        if (end.Over || end.Out is null)
            return;
        int n = Math.Min(end.Output.Length, end.Out.Capacity);
        if (n > 0)
        {
            end.Out.Send(end.Output.Written[..n]);
            end.Output.Consume(n);
        }
        if (!end.Closing || end.Output.Length > 0)
            return;
        end.Over = true;
        end.Out.Finish(new(CloseKind.Closed, "closed by peer"));
    }

    private void Ends(bool silent)
    {
        fabric.ProcessEnds(this, silent);
        foreach (var end in _dialing)
            end.Over = true;
        _dialing.Clear();
        _listeners.Clear();
        foreach (var wire in _arrived)
            wire.Acceptor.Over = true;
        _arrived.Clear();
        _marked.Clear();
        _flushed.Clear();
        _numbers = 0;
    }
}
