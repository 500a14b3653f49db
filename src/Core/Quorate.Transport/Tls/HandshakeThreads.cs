using System.Net.Sockets;
using Quorate.Wire.Platform;

namespace Quorate.Transport.Sockets;

/// <summary>Divides the handshakes of a <see cref="TlsNetwork"/> among threads. Each takes a caller whenever it has the capacity.</summary>
internal sealed class HandshakeThreads : IDisposable
{
    private readonly List<Socket> _listeners = [];
    private readonly HandshakeFailureLog _notes;
    private readonly WaitingCallers _callers;
    private readonly HandshakeThread[] _threads;

    /// <param name="maxUnfinished">The limit of all threads together.</param>
    public HandshakeThreads(int count, int maxUnfinished, HandshakeFailureLog notes)
    {
        (_notes, _callers) = (notes, new(notes));
        _threads = [.. Enumerable.Range(0, count).Select(_ => new HandshakeThread(_callers, (maxUnfinished + count - 1) / count))];
    }

    /// <summary>Gets the thread that dials.</summary>
    public HandshakeThread First => _threads[0];

    /// <summary>Takes ownership of a listener. The function runs on the thread that has accepted the caller.</summary>
    public void Listen(Socket listener, Action<Socket, HandshakeThread> accepted)
    {
        _listeners.Add(listener);
        foreach (var thread in _threads)
            thread.Add(new TlsListener(listener, caller => accepted(caller, thread), _notes));
    }

    /// <summary>Takes ownership of a caller that the event loop has accepted. The function runs on the thread that takes it.</summary>
    public void Add(Socket caller, string from, Action<HandshakeThread> begin)
    {
        _callers.Add(caller, from, BootClock.Micros(), begin);
        foreach (var thread in _threads)
            thread.Wake();
    }

    /// <summary>Fails the unfinished handshakes, and closes the listeners and the waiting callers.</summary>
    public void Dispose()
    {
        foreach (var thread in _threads)
            thread.Dispose();
        _listeners.ForEach(Endpoints.StopListening);
        _callers.Dispose();
    }
}
