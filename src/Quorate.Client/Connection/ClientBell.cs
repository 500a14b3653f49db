using System.Net;
using System.Net.Sockets;

namespace Quorate.Client;

/// <summary>
/// Wakes the client's thread, which sleeps in Select: a datagram socket that sends to itself. A ring costs a system call only when the
/// thread may be asleep. The race that it avoids: 1 the thread finds its queue empty; 2 another one queues work and rings; 3 the thread
/// falls asleep. Hence each side raises its own flag before it reads the other's, with a full fence between: one of the two sees the other.
/// </summary>
internal sealed class ClientBell : IDisposable
{
    private static readonly byte[] s_stroke = [1];
    private readonly byte[] _drop = new byte[8];
    private int _rung, _asleep;

    public ClientBell()
    {
        Socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        Socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Socket.Connect(Socket.LocalEndPoint!);
        Socket.Blocking = false;
    }

    public Socket Socket { get; }

    /// <summary>From any thread, after the work was queued.</summary>
    public void Ring()
    {
        if (Interlocked.Exchange(ref _rung, 1) != 0 || Volatile.Read(ref _asleep) != 1) return;
        try
        {
            Socket.Send(s_stroke, SocketFlags.None, out _);
        }
        catch (ObjectDisposedException)
        {
            return; // the client was closed meanwhile: nobody is left to be woken
        }
    }

    /// <summary>The thread is about to wait; false when it must not, because it was rung.</summary>
    public bool MaySleep()
    {
        Interlocked.Exchange(ref _asleep, 1);
        return Volatile.Read(ref _rung) == 0;
    }

    /// <summary>The thread is awake, and looks at its queue after this.</summary>
    public void Awake(bool wasStruck)
    {
        Volatile.Write(ref _asleep, 0);
        Interlocked.Exchange(ref _rung, 0);
        // One stroke at a time: of a second one, which can only be there when two rings met this, the next wait wakes at once.
        if (wasStruck) Socket.Receive(_drop, 0, _drop.Length, SocketFlags.None, out _);
    }

    public void Dispose() => Socket.Dispose();
}
