using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>
/// The network of all sessions of one client. It keeps one connection per member, and gives each session a channel in it (partitions.md
/// §3.2). Until <see cref="Share"/> is called, and for members that cannot multiplex, it dials plain connections. In each turn its owner
/// calls <see cref="BeginTurn"/>, runs the cores, and then calls <see cref="Poll"/>.
/// </summary>
/// <param name="network">The network of sockets.</param>
/// <param name="pingSlot">Selects the times at which this client pings, so that not all clients do so at once.</param>
internal sealed class SharedConnections(INetwork network, int pingSlot) : INetwork
{
    /// <summary>The number of times in a ping interval at which clients ping. Clients on one machine therefore also batch.</summary>
    public const int PingSlots = 32;

    private const int MaxPlainAddresses = 256;
    private const long TrimMicros = 1_000_000;

    private readonly List<SharedConnection> _connections = [];

    /// <summary>The addresses whose members seem unable to multiplex. A Welcome that says otherwise removes the address.</summary>
    private readonly List<string> _plainAddresses = [];

    private long _nextTrim;
    private bool _isSharing;

    /// <summary>Gets whether <see cref="Poll"/> must be called again without waiting. Valid after the sockets have sent.</summary>
    public bool HasWork => _connections.Exists(static connection => connection.HasWork);

    /// <summary>Gets whether a connection got its first session in this turn. The root must then be polled.</summary>
    public bool HasNewConnection { get; private set; }

    internal long Now { get; private set; }
    internal SpareBuffers Spare { get; } = new();

    /// <summary>Starts sharing connections, because the client has a second session.</summary>
    public void Share() => _isSharing = true;

    public void BeginTurn(Instant now)
    {
        Now = now.Micros;
        HasNewConnection = false;
    }

    /// <summary>
    /// Determines whether a connection to <paramref name="address"/> has had a session. Until then, its member may refuse channels.
    /// </summary>
    public bool IsEstablished(string address)
    {
        foreach (var connection in _connections)
            if (connection is { HasHadSession: true, IsClosed: false } && connection.Addresses.Contains(address))
                return true;
        return false;
    }

    /// <summary>Connects waiting channels, moves their output to the sockets, and closes unused and silent connections.</summary>
    public void Poll()
    {
        foreach (var connection in _connections)
            connection.Poll();
        _connections.RemoveAll(static connection => connection.IsClosed);
        if (Now < _nextTrim)
            return;
        _nextTrim = Now + TrimMicros;
        foreach (var connection in _connections)
            connection.Trim();
    }

    /// <summary>Drops the connections without notifying the owners of their channels.</summary>
    public void Abort()
    {
        foreach (var connection in _connections)
            connection.AbortSocket();
        _connections.Clear();
    }

    public Connection Connect(string address, IConnectionOwner owner) => Connect(address, owner, dialsAgain: false);

    /// <summary>Opens a channel or a plain connection.</summary>
    /// <param name="address">The member's address.</param>
    /// <param name="owner">Receives the connection's events.</param>
    /// <param name="dialsAgain">Whether to dial an address that is connected already, because it may lead to several members.</param>
    public Connection Connect(string address, IConnectionOwner owner, bool dialsAgain)
    {
        var connection = _connections.Find(one => !one.IsClosed && one.Addresses.Contains(address));
        if (connection is null && (!_isSharing || _plainAddresses.Contains(address)))
            return network.Connect(address, owner);
        bool isExtra = dialsAgain && connection is { IsReady: true } && !_connections.Exists(static one => one.IsExtra);
        if (connection is null || isExtra)
        {
            connection = SharedConnection.Dial(this, network, address, isExtra);
            _connections.Add(connection);
        }
        return connection.Open(address, owner);
    }

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept) =>
        throw new NotSupportedException("a client does not listen");

    /// <summary>Returns the last time, up to <paramref name="latest"/>, at which all sessions of this client ping together.</summary>
    public long AlignPing(long latest, long interval) => latest - (latest + interval * pingSlot / PingSlots) % interval;

    /// <summary>Records that a member has accepted a session on a channel.</summary>
    public void OnWelcome(ChannelConnection channel)
    {
        if (channel.Multiplexer is SharedConnection { HasHadSession: false } connection)
            connection.HasHadSession = HasNewConnection = true;
    }

    /// <summary>Records what the Welcome on a plain connection says about its member.</summary>
    public void OnPlainWelcome(string address, bool canMultiplex)
    {
        if (canMultiplex)
            _plainAddresses.Remove(address);
        else
            OnCannotMultiplex(address);
    }

    internal void OnCannotMultiplex(string address)
    {
        if (_plainAddresses.Contains(address))
            return;
        if (_plainAddresses.Count == MaxPlainAddresses)
            _plainAddresses.RemoveAt(0);
        _plainAddresses.Add(address);
    }

    /// <summary>Handles a new connection whose member is known now. It gives way to an older one to the same member.</summary>
    internal void OnIdentified(SharedConnection connection, string address)
    {
        var older = _connections.Find(one => one != connection && one.LeadsTo(connection.Member));
        Assign(address, older ?? connection);
        if (older is not null)
            connection.HandOver(older);
    }

    private void Assign(string address, SharedConnection connection)
    {
        foreach (var other in _connections)
            other.Addresses.Remove(address);
        connection.Addresses.Add(address);
    }
}
