using System.Net;
using System.Net.Sockets;

namespace Quorate.Transport.Sockets;

/// <summary>
/// Wakes the event loop from other threads, with a system call only if the loop may be asleep. A wakeup could be lost if it came between
/// the loop finding its queues empty and going to sleep. So the signaling thread sets <see cref="_signaled"/> before it reads
/// <see cref="_asleep"/>, and the loop does the reverse, each with a full fence: at least one sees the other's write.
/// </summary>
internal abstract class Wakeup : IDisposable
{
    private int _signaled;
    private int _asleep;

    /// <summary>Wakes the event loop. Call it from any thread after queuing work.</summary>
    public void Signal()
    {
        if (Interlocked.Exchange(ref _signaled, 1) == 0 && Volatile.Read(ref _asleep) == 1)
            SignalDescriptor();
    }

    /// <summary>Announces that the event loop is about to wait. Returns false if it was signaled and must not sleep.</summary>
    internal bool MaySleep()
    {
        Interlocked.Exchange(ref _asleep, 1);
        return Volatile.Read(ref _signaled) == 0;
    }

    /// <summary>Announces that the event loop is awake. It must check all its queues afterward.</summary>
    internal void Awake()
    {
        Volatile.Write(ref _asleep, 0);
        Interlocked.Exchange(ref _signaled, 0);
    }

    /// <summary>Makes the waiting descriptor readable.</summary>
    protected abstract void SignalDescriptor();

    /// <summary>Resets the descriptor after it became readable.</summary>
    internal abstract void Drain();

    public abstract void Dispose();
}

/// <summary>The wakeup on Linux, based on an eventfd.</summary>
internal sealed unsafe class EventWakeup : Wakeup
{
    private readonly Descriptor _descriptor;

    public EventWakeup()
    {
        _descriptor = new Descriptor(Libc.eventfd(0, Libc.EFD_NONBLOCK | Libc.EFD_CLOEXEC));
        if (_descriptor.IsInvalid)
            throw new NetworkException("cannot create an eventfd");
    }

    public int Number => _descriptor.Number;

    protected override void SignalDescriptor()
    {
        ulong one = 1;
        bool held = false;
        try
        {
            _descriptor.DangerousAddRef(ref held); // a late signal may race with the end of the event loop
            Libc.write(_descriptor.Number, (byte*)&one, 8);
        }
        catch (ObjectDisposedException)
        {
            return; // the event loop has ended
        }
        finally
        {
            if (held)
                _descriptor.DangerousRelease();
        }
    }

    internal override void Drain()
    {
        ulong count;
        Libc.read(_descriptor.Number, (byte*)&count, 8);
    }

    public override void Dispose() => _descriptor.Dispose();
}

/// <summary>The portable wakeup, based on a datagram socket that sends to itself.</summary>
internal sealed class SocketWakeup : Wakeup
{
    private static readonly byte[] s_signal = [1];
    private readonly byte[] _drop = new byte[8];

    public SocketWakeup()
    {
        Socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        Socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Socket.Connect(Socket.LocalEndPoint!);
        Socket.Blocking = false;
    }

    public Socket Socket { get; }

    protected override void SignalDescriptor()
    {
        try
        {
            Socket.Send(s_signal, SocketFlags.None, out _);
        }
        catch (ObjectDisposedException)
        {
            return; // the event loop has ended
        }
    }

    internal override void Drain()
    {
        SocketError error;
        do Socket.Receive(_drop, 0, _drop.Length, SocketFlags.None, out error);
        while (error == SocketError.Success);
    }

    public override void Dispose() => Socket.Dispose();
}
