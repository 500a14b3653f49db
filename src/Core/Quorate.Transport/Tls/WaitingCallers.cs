using System.Net.Sockets;

namespace Quorate.Transport.Sockets;

/// <summary>
/// Holds the callers of a shared port until a thread can begin their handshakes. The newest is served first, because in a long queue the
/// oldest have already given up and dialed again (threads.md). It is thread-safe.
/// </summary>
internal sealed class WaitingCallers(HandshakeFailureLog notes) : IDisposable
{
    /// <summary>A waiting caller has only a socket, as in the listen backlog of any other port.</summary>
    internal const int MaxCount = SocketNetwork.Backlog;

    private readonly LinkedList<Caller> _oldestFirst = [];

    public int Count
    {
        get
        {
            lock (_oldestFirst)
                return _oldestFirst.Count;
        }
    }

    /// <summary>Takes ownership of a socket until a thread calls <paramref name="begin"/>.</summary>
    public void Add(Socket socket, string from, long now, Action<HandshakeThread> begin)
    {
        lock (_oldestFirst)
        {
            _oldestFirst.AddLast(new Caller(socket, from, now + HandshakeSteps.TimeoutMicros, begin));
            if (_oldestFirst.Count > MaxCount)
                DropOldest($"{MaxCount} later callers are waiting for a handshake");
        }
    }

    /// <summary>Returns the action that begins the newest caller's handshake, or null if no caller waits.</summary>
    public Action<HandshakeThread>? TakeNewest()
    {
        lock (_oldestFirst)
        {
            if (_oldestFirst.Last is not { } newest)
                return null;
            _oldestFirst.Remove(newest);
            return newest.Value.Begin;
        }
    }

    public void DropLate(long now)
    {
        lock (_oldestFirst)
            while (_oldestFirst.First?.Value.Deadline <= now)
                DropOldest("its handshake could not begin in time, because too many others are in progress");
    }

    public void Dispose()
    {
        lock (_oldestFirst)
            foreach (var caller in _oldestFirst)
                caller.Socket.Dispose();
    }

    private void DropOldest(string reason)
    {
        var oldest = _oldestFirst.First!.Value;
        _oldestFirst.RemoveFirst();
        oldest.Socket.Dispose();
        notes.Log(oldest.From, reason);
    }

    private sealed record Caller(Socket Socket, string From, long Deadline, Action<HandshakeThread> Begin);
}
