namespace Quorate.Runtime.Recorder.Capture;

/// <summary>
/// Replays the recorded network: the connections, their input, and how much output each socket accepted. It flushes in the same order as
/// <c>SocketNetwork</c>, so that the output is identical.
/// </summary>
internal sealed class ReplayNetwork(RecordReader record, Action<string> trace) : INetwork
{
    private readonly Dictionary<long, ReplayConnection> _connections = [];
    private readonly List<ReplayConnection> _dirty = [];
    private readonly List<ReplayConnection> _urgent = [];
    private OutputChecksum _checksum;

    public List<Func<Connection, IConnectionOwner?>> Listeners { get; } = [];

    /// <summary>Gets the number of bytes sent.</summary>
    public long Sent { get; private set; }

    /// <summary>Gets or sets the number of sends in this turn.</summary>
    public int Sends { get; set; }

    public ref OutputChecksum Checksum => ref _checksum;

    public ReplayConnection this[long number] =>
        _connections.TryGetValue(number, out var connection)
            ? connection
            : throw new ReplayDifference($"the flight record refers to connection {number}, which the member does not have");

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept) =>
        throw new ReplayDifference($"the member starts to listen on {address}, which it may do only at startup");

    public Connection Connect(string address, IConnectionOwner owner)
    {
        ReplayChecks.Expect(record, RecordEvent.Dialled, $"a connection to {address}");
        var connection = Add(record.Var(), record.Text());
        connection.Connecting = true;
        connection.Owner = owner;
        trace($"dialled {address}: c{connection.Number}");
        return connection;
    }

    public ReplayConnection Add(long number, string remote)
    {
        var connection = new ReplayConnection(this) { Number = number, RemoteAddress = remote };
        _connections[number] = connection;
        return connection;
    }

    /// <summary>Gets or creates a connection that the state image refers to.</summary>
    public Connection Named(long number, string remote, bool open)
    {
        if (_connections.TryGetValue(number, out var known))
            return known;
        var connection = Add(number, remote);
        connection.Closed = !open;
        return connection;
    }

    public void FlushPeers() => SendAll(_urgent);

    public void Flush()
    {
        SendAll(_urgent);
        SendAll(_dirty);
    }

    public void Forget(ReplayConnection connection) => _connections.Remove(connection.Number);

    public void MarkDirty(ReplayConnection connection) => (connection.Urgent ? _urgent : _dirty).Add(connection);

    public void HashOutput(ReplayConnection connection)
    {
        var fresh = connection.Fresh;
        Sends++;
        Sent += fresh.Length;
        _checksum.Add(connection.Number, fresh);
    }

    private void SendAll(List<ReplayConnection> marked)
    {
        for (int i = 0; i < marked.Count; i++)
        {
            var connection = marked[i];
            if (!connection.Closed)
                HashOutput(connection);
            connection.Dirty = false;
            if (record.Peek() == RecordEvent.Left && record.PeekVar() == Sends)
            {
                record.Take();
                record.Var();
                var number = record.Var();
                if (number != connection.Number)
                    throw new ReplayDifference(
                        $"the flight record has a send on connection {number}, but the member sends on {connection.Number}"
                    );
                connection.Left((int)record.Var(), (int)record.Var());
            }
            else
                connection.AllSent();
        }
        marked.Clear();
    }
}

/// <summary>Behaves toward its owner like a <c>SocketConnection</c>, but is driven by the record.</summary>
internal sealed class ReplayConnection(ReplayNetwork network) : Connection
{
    private byte[] _held = [];
    private int _sent;
    private int _hashed;

    public bool Connecting;
    public bool Closing;
    public bool Closed;
    public bool Dirty;

    public override int Unsent => Output.Length - _sent;

    public override bool Reading { get; set; } = true;

    /// <summary>Gets the output that is not in the checksum yet.</summary>
    public ReadOnlySpan<byte> Fresh => Output.Written[_hashed..];

    /// <summary>Restores the connection's buffers from a state image.</summary>
    public void Resume(byte[] output, int sent, int hashed, byte[] held)
    {
        Output.Bytes(output);
        _sent = sent;
        _hashed = hashed;
        _held = held;
    }

    public override void Flush()
    {
        if (Dirty || Closed)
            return;
        Dirty = true;
        network.MarkDirty(this);
    }

    public override void Again() { } // the record says when

    public override void Close()
    {
        if (Closed || Closing)
            return;
        Closing = true;
        Owner = null;
        _held = [];
        Flush();
    }

    public override void Abort()
    {
        if (Closed)
            return;
        Owner = null;
        Shut();
    }

    public void Connected()
    {
        Connecting = false;
        Owner?.OnConnected(this);
        if (Output.Length > 0 || Closing)
            Flush();
    }

    /// <summary>Passes the unconsumed input and the new bytes to the owner.</summary>
    public void Deliver(ReadOnlySpan<byte> fresh)
    {
        byte[] all = [.. _held, .. fresh];
        _held = [];
        int consumed = Owner?.OnBytes(this, all) ?? all.Length;
        if (consumed < all.Length && !Closed && !Closing)
            _held = all[consumed..];
    }

    public void Broke(CloseReason reason)
    {
        if (Closed)
            return;
        var owner = Owner;
        Owner = null;
        Shut();
        owner?.OnClosed(this, reason);
    }

    /// <summary>Applies the recorded length of the output buffer, and the number of its unsent bytes.</summary>
    public void Left(int length, int unsent)
    {
        if (Closed)
            return;
        if (length > Output.Length)
            throw new ReplayDifference($"connection {Number} holds {Output.Length} bytes of output, but {length} were recorded");
        Output.Consume(Output.Length - length);
        _sent = length - unsent;
        _hashed = length;
        if (unsent == 0 && Closing)
            Shut();
    }

    public void AllSent()
    {
        if (!Connecting)
            Left(0, 0);
    }

    private void Shut()
    {
        Closed = true;
        _held = [];
        Output.Release();
        _sent = _hashed = 0;
        network.Forget(this);
    }
}
