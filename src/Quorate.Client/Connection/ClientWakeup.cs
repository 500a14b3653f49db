using System.Net;
using System.Net.Sockets;

namespace Quorate.Client;

/// <summary>
/// Wakes the client's thread from Select with a datagram socket that sends to itself. A signal costs a system call only if the thread may
/// be asleep.
/// </summary>
/// <remarks>
/// It avoids this race: (1) the thread finds its queue empty; (2) another thread queues work and signals; (3) the thread goes to sleep.
/// Each side sets its own flag before it reads the other's, with a full fence in between, so at least one sees the other.
/// </remarks>
internal sealed class ClientWakeup : IDisposable
{
    private static readonly byte[] s_datagram = [1];
    private readonly byte[] _discard = new byte[8];
    private int _signaled;
    private int _asleep;

    public ClientWakeup()
    {
        Socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        Socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Socket.Connect(Socket.LocalEndPoint!);
        Socket.Blocking = false;
    }

    public Socket Socket { get; }

    /// <summary>Wakes the thread. Any thread may call it after queuing work.</summary>
    public void Signal()
    {
        if (Interlocked.Exchange(ref _signaled, 1) != 0 || Volatile.Read(ref _asleep) != 1)
            return;
        try
        {
            Socket.Send(s_datagram, SocketFlags.None, out _);
        }
        catch (ObjectDisposedException)
        {
            return; // the client was closed concurrently
        }
    }

    /// <summary>Announces that the thread is about to wait. Returns false if it was already signaled and must not wait.</summary>
    public bool MaySleep()
    {
        Interlocked.Exchange(ref _asleep, 1);
        return Volatile.Read(ref _signaled) == 0;
    }

    /// <summary>Resets the signal. The thread must check its queue afterward.</summary>
    public void Awake(bool wasSignaled)
    {
        Volatile.Write(ref _asleep, 0);
        Interlocked.Exchange(ref _signaled, 0);
        // Read one datagram only. If two signals raced with this, the second datagram ends the next wait immediately.
        if (wasSignaled)
            Socket.Receive(_discard, 0, _discard.Length, SocketFlags.None, out _);
    }

    public void Dispose() => Socket.Dispose();
}
