using System.Collections.Concurrent;

namespace Quorate.Testing;

/// <summary>
/// The network of one member or client, without sockets (testing.md §1). It is used on its owner's thread, to which
/// <paramref name="post"/> posts.
/// </summary>
internal sealed class InProcessNetwork(InProcessNetwork.Listeners listeners, int machine, Action<Action> post) : INetwork
{
    private const int FirstPort = 7101;

    private readonly ConcurrentDictionary<InProcessConnection, bool> _open = [];
    private int _listening;
    private long _connections;
    private volatile bool _hasEnded;

    /// <summary>The listeners of one cluster, by address.</summary>
    public sealed class Listeners : ConcurrentDictionary<string, (InProcessNetwork Network, Func<Connection, IConnectionOwner?> Accept)>;

    public void Post(Action work) => post(work);

    /// <summary>Listens under a name that DNS never resolves, so that a client with sockets cannot reach another program with it.</summary>
    public string Listen(string address, Func<Connection, IConnectionOwner?> accept)
    {
        string bound = FormattableString.Invariant($"in-memory-{machine}.invalid:{FirstPort + _listening++}");
        listeners[bound] = (this, accept);
        return bound;
    }

    public Connection Connect(string address, IConnectionOwner owner)
    {
        var (server, accept) = listeners[address];
        var near = Open(address);
        var far = server.Open("127.0.0.1:0");
        (near.Owner, near.Peer, far.Peer) = (owner, far, near);
        if (server._hasEnded)
            far.NotifyPeer(CloseReason.Refused);
        else
            server.Post(() => far.Accept(accept));
        return near;
    }

    public void Forget(InProcessConnection connection) => _open.TryRemove(connection, out _);

    /// <summary>Resets all connections, as the exit of a process does. Thread-safe.</summary>
    public void End()
    {
        _hasEnded = true;
        foreach (var connection in _open.Keys)
            connection.NotifyPeer(CloseReason.Reset);
    }

    private InProcessConnection Open(string remote)
    {
        var connection = new InProcessConnection(this) { Number = Interlocked.Increment(ref _connections), RemoteAddress = remote };
        _open[connection] = true;
        return connection;
    }
}
