namespace Quorate.TestKit.Network;

/// <summary>One address of an <see cref="InMemoryNetwork"/>, with its listener and its connections.</summary>
internal sealed class NetworkEndpoint(InMemoryNetwork network, string address) : INetwork
{
    private readonly Queue<Action> _arrived = new();
    private readonly List<InMemoryConnection> _flushed = [];
    private readonly List<(string Address, InMemoryConnection Connection)> _dialing = [];
    private long _lastNumber;

    public string Address { get; } = address;
    public ITurnHandler? Handler { get; set; }
    public bool Alive { get; private set; } = true;

    /// <summary>Gets or sets the common name that the other end sees on each connection that this endpoint opens.</summary>
    public string Certificate { get; set; } = "";

    /// <summary>Gets or sets whether the process is paused, as by SIGSTOP. Its input waits.</summary>
    public bool Stopped { get; set; }

    internal List<InMemoryConnection> Connections { get; } = [];
    internal Func<Connection, IConnectionOwner?>? Accept { get; private set; }

    public Connection Connect(string address, IConnectionOwner owner)
    {
        var connection = new InMemoryConnection(this)
        {
            Number = ++_lastNumber,
            RemoteAddress = address,
            Owner = owner,
        };
        Connections.Add(connection);
        _dialing.Add((address, connection));
        return connection;
    }

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept)
    {
        Accept = accept;
        return address;
    }

    /// <summary>Ends the process, as by SIGKILL, and resets its connections.</summary>
    public void Kill()
    {
        Alive = false;
        foreach (var connection in Connections.ToArray())
            connection.Break();
    }

    internal void MarkFlushed(InMemoryConnection connection)
    {
        if (!_flushed.Contains(connection))
            _flushed.Add(connection);
    }

    internal void Arrive(Action action) => _arrived.Enqueue(action);

    internal void Receive()
    {
        for (int left = _arrived.Count; left > 0; left--)
            _arrived.Dequeue()();
    }

    internal void Send()
    {
        if (!Alive)
            return;
        foreach (var (to, connection) in _dialing.ToArray())
        {
            var listener = network.FindListener(to);
            if (listener is not null && network.IsHeld(this, listener))
                continue;
            _dialing.Remove((to, connection));
            if (!connection.IsOpen)
                continue;
            if (listener is null)
                Arrive(() => connection.NotifyClosed(CloseReason.Refused));
            else
                Establish(connection, listener);
        }
        foreach (var connection in _flushed.ToArray())
        {
            if (connection.Other is { } other && network.IsHeld(this, other.Endpoint))
                continue;
            _flushed.Remove(connection);
            connection.Send();
        }
    }

    private void Establish(InMemoryConnection local, NetworkEndpoint listener)
    {
        var accepted = new InMemoryConnection(listener)
        {
            Number = ++listener._lastNumber,
            RemoteAddress = Address,
            Certificate = Certificate,
        };
        listener.Connections.Add(accepted);
        local.Other = accepted;
        accepted.Other = local;
        listener.Arrive(() =>
        {
            accepted.Owner = listener.Accept!(accepted);
            if (accepted.Owner is null)
                accepted.Abort();
        });
        Arrive(() =>
        {
            if (local.IsOpen)
                local.Owner?.OnConnected(local);
        });
    }
}
