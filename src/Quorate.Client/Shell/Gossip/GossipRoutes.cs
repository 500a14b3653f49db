using System.Net.Sockets;

namespace Quorate.Client.Shell;

/// <summary>
/// Passes the connections of a <see cref="GossipLine"/> through <see cref="QuorateClientOptions.Through"/>, which decides whether an
/// address is reachable and ends a connection when it no longer is. The bytes do not pass through it.
/// </summary>
internal sealed class GossipRoutes : INetwork, IConnectionOwner
{
    private readonly Lock _lock = new();
    private readonly INetwork _through;
    private Route? _route;

    public GossipRoutes(Func<INetwork, Action<Action>, INetwork> through) => _through = through(this, RunLocked);

    /// <summary>Returns the address to connect the socket to. The socket is disposed when the route is cut.</summary>
    /// <exception cref="IOException">There is no route to the address.</exception>
    public string Open(string address, Socket socket)
    {
        lock (_lock)
        {
            _route?.Close(); // a line has one connection at a time
            _route = _through.Connect(address, this) as Route ?? throw new IOException($"{address}: no route to host");
            _route.Socket = socket;
            return _route.RemoteAddress;
        }
    }

    Connection INetwork.Connect(string address, IConnectionOwner owner) => new Route { RemoteAddress = address, Owner = owner };

    string INetwork.Listen(string address, Func<Connection, IConnectionOwner?> accept) =>
        throw new NotSupportedException("a client does not listen");

    void IConnectionOwner.OnConnected(Connection connection) => throw new NotSupportedException("a route carries no bytes");

    int IConnectionOwner.OnBytes(Connection connection, ReadOnlySpan<byte> bytes) =>
        throw new NotSupportedException("a route carries no bytes");

    void IConnectionOwner.OnClosed(Connection connection, string reason) => connection.Abort();

    private void RunLocked(Action work)
    {
        lock (_lock) work();
    }

    private sealed class Route : Connection
    {
        public Socket? Socket { get; set; }

        public override bool Reading { get; set; }

        public override void Flush() => throw new NotSupportedException("a route carries no bytes");

        public override void Again() => throw new NotSupportedException("a route carries no bytes");

        public override void Close() => Owner = null;

        public override void Abort()
        {
            Owner = null;
            Socket?.Dispose();
        }
    }
}
