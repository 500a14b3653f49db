using System.Collections.Concurrent;

namespace Quorate.Transport.Sockets;

/// <summary>
/// The equivalent of a poll set for a network's TLS connections: it tracks which of them the event loop must service. A connection stays
/// listed while it has unread data, so one that was throttled is visited again.
/// </summary>
internal sealed class TlsPollSet : IDisposable
{
    private readonly SocketNetwork _network;
    private readonly ConcurrentQueue<SecureConnection> _marked = new();
    private readonly CancellationTokenSource _end = new();
    private readonly List<SecureConnection> _open = [];
    private List<SecureConnection> _ready = [];
    private List<SecureConnection> _now = [];

    public TlsPollSet(SocketNetwork network)
    {
        _network = network;
        End = _end.Token;
    }

    /// <summary>Gets whether the next wait must not sleep.</summary>
    public bool IsBusy => _ready.Count > 0 || !_marked.IsEmpty;

    /// <summary>Gets a token that is canceled when the network is disposed.</summary>
    public CancellationToken End { get; }

    /// <summary>Queues a connection for the next turn. Any thread may call it.</summary>
    public void Marked(SecureConnection connection)
    {
        _marked.Enqueue(connection);
        _network.Wakeup.Signal();
    }

    public void List(SecureConnection connection)
    {
        if (connection.IsListed)
            return;
        connection.IsListed = true;
        _ready.Add(connection);
    }

    /// <summary>Reads from and writes to the ready connections.</summary>
    public void Turn(byte[] buffer)
    {
        while (_marked.TryDequeue(out var connection))
        {
            connection.Unmark();
            List(connection);
        }
        (_now, _ready) = (_ready, _now);
        foreach (var connection in _now)
        {
            connection.IsListed = false;
            if (connection.Turn(buffer))
                List(connection);
        }
        _now.Clear();
    }

    /// <summary>Creates a connection with the network's next number. Only the event loop may call it.</summary>
    public SecureConnection NewConnection(HandshakeFailureLog notes, string remote, string certificate = "")
    {
        var connection = new SecureConnection(_network, this, notes)
        {
            Number = _network.NextNumber(),
            RemoteAddress = remote,
            Certificate = certificate,
            ListIndex = _open.Count,
        };
        _open.Add(connection);
        return connection;
    }

    public void Remove(SecureConnection connection)
    {
        // Move the last connection into the gap, so that removal takes constant time.
        var last = _open[^1];
        _open[connection.ListIndex] = last;
        last.ListIndex = connection.ListIndex;
        _open.RemoveAt(_open.Count - 1);
    }

    public void ForEach(Action<SocketConnection> each)
    {
        for (int i = _open.Count - 1; i >= 0; i--)
            each(_open[i]);
    }

    public void Dispose()
    {
        _end.Cancel();
        _end.Dispose();
    }
}
