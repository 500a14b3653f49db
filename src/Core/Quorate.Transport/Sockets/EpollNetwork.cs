using System.Runtime.InteropServices;
using Quorate.Wire.Platform;

namespace Quorate.Transport.Sockets;

/// <summary>
/// The Linux network, based on level-triggered epoll. Events identify a descriptor by its slot in a table. A freed slot is reused only
/// after the turn ends, so an event of a closed connection never reaches its successor.
/// </summary>
internal sealed unsafe class EpollNetwork : SocketNetwork
{
    public const int EventsPerTurn = 512;
    private const int WakeupSlot = 0;
    private static readonly int s_stride = RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86 ? 12 : 16;

    private readonly Descriptor _epoll;
    private readonly byte[] _events = GC.AllocateArray<byte>(EventsPerTurn * 16, pinned: true);
    private readonly List<object?> _slots = [null];
    private readonly Stack<int> _free = new();
    private readonly List<int> _freed = [];
    private readonly List<EpollConnection> _links = [];
    private int _ready;

    public EpollNetwork(IEventLog eventLog)
        : base(eventLog, new EventWakeup())
    {
        _epoll = new Descriptor(Libc.epoll_create1(Libc.EPOLL_CLOEXEC));
        if (_epoll.IsInvalid)
            throw new NetworkException("cannot create an epoll set: " + Libc.Error(Marshal.GetLastPInvokeError()));
        _slots[WakeupSlot] = Wakeup;
        Control(Libc.EPOLL_CTL_ADD, ((EventWakeup)Wakeup).Number, Libc.EPOLLIN, WakeupSlot);
        // The runtime compiles and fills its table of socket errors at the first error, which would otherwise delay a failover.
        _ = EpollConnection.ReasonOf(Libc.EAGAIN);
    }

    private protected override void Register(SocketListener listener)
    {
        listener.Slot = Take(listener);
        Control(Libc.EPOLL_CTL_ADD, listener.Number, Libc.EPOLLIN, listener.Slot);
    }

    public override void Dispose()
    {
        _epoll.Dispose();
        base.Dispose();
    }

    internal override void Wait(int timeoutMillis)
    {
        foreach (int slot in _freed)
            _free.Push(slot);
        _freed.Clear();
        fixed (byte* events = _events)
            _ready = Libc.epoll_wait(_epoll.Number, events, EventsPerTurn, timeoutMillis);
        if (_ready >= 0)
            return;
        int error = Marshal.GetLastPInvokeError();
        _ready = 0;
        if (error != Libc.EINTR)
            throw new NetworkException("epoll_wait: " + Libc.Error(error));
    }

    protected override void ReadReady()
    {
        foreach (var listener in Listeners)
            if (listener.ResumeAt <= Now)
                Pause(listener, false);
        for (int i = 0; i < _ready; i++)
        {
            var at = _events.AsSpan(i * s_stride);
            uint what = MemoryMarshal.Read<uint>(at);
            switch (_slots[MemoryMarshal.Read<int>(at[(s_stride - 8)..])])
            {
                case EpollConnection connection:
                    connection.Ready(what, ReadBuffer);
                    if (connection is { Urgent: true, Connecting: false, Slot: not 0 } && !_links.Contains(connection))
                        _links.Add(connection);
                    break;
                case SocketListener listener:
                    AcceptAll(listener);
                    break;
                case Wakeup wakeup:
                    wakeup.Drain();
                    break;
                default:
                    break; // closed earlier in this turn
            }
        }
        if (_ready == EventsPerTurn)
            ServeLinks();
        _ready = 0;
    }

    /// <summary>Serves the links to other members, whose events may be queued behind those of thousands of clients.</summary>
    private void ServeLinks()
    {
        foreach (var link in _links.ToArray())
            if (link.Slot != 0)
                link.Ready(Libc.EPOLLIN | Libc.EPOLLOUT, ReadBuffer);
    }

    private protected override void ForEach(Action<SocketConnection> each)
    {
        for (int i = 1; i < _slots.Count; i++)
            if (_slots[i] is EpollConnection connection)
                each(connection);
    }

    internal override SocketConnection NewConnection(string remote = "", string certificate = "") =>
        new EpollConnection(this, null)
        {
            Number = NextNumber(),
            RemoteAddress = remote,
            Certificate = certificate,
        };

    private protected override void Forget(SocketConnection connection)
    {
        var gone = (EpollConnection)connection;
        if (gone.Slot == 0)
            return;
        _slots[gone.Slot] = null;
        _freed.Add(gone.Slot);
        gone.Slot = 0;
        if (gone.Urgent)
            _links.Remove(gone);
    }

    internal void Watch(EpollConnection connection, uint interest)
    {
        if (connection.Slot == 0)
            connection.Slot = Take(connection);
        Control(Libc.EPOLL_CTL_ADD, connection.Descriptor!.Number, interest, connection.Slot);
    }

    internal void Change(EpollConnection connection, uint interest) =>
        Control(Libc.EPOLL_CTL_MOD, connection.Descriptor!.Number, interest, connection.Slot);

    /// <summary>
    /// Removes a descriptor from the epoll set before it is closed. Closing is not enough while a child process holds a copy between fork
    /// and exec, and its events would then reach a free or reused slot.
    /// </summary>
    internal void Unwatch(EpollConnection connection)
    {
        if (!_epoll.IsClosed)
            Control(Libc.EPOLL_CTL_DEL, connection.Descriptor!.Number, 0, connection.Slot);
    }

    private int Take(object item)
    {
        if (!_free.TryPop(out int slot))
        {
            slot = _slots.Count;
            _slots.Add(null);
        }
        _slots[slot] = item;
        return slot;
    }

    private void Control(int operation, int descriptor, uint interest, int slot)
    {
        byte* wanted = stackalloc byte[16];
        new Span<byte>(wanted, 16).Clear();
        *(uint*)wanted = interest;
        *(int*)(wanted + s_stride - 8) = slot;
        if (Libc.epoll_ctl(_epoll.Number, operation, descriptor, wanted) != 0)
            throw new NetworkException("epoll_ctl: " + Libc.Error(Marshal.GetLastPInvokeError()));
    }

    private void Pause(SocketListener listener, bool pause)
    {
        listener.ResumeAt = pause ? Now + AcceptPauseMicros : Instant.Never;
        Control(Libc.EPOLL_CTL_MOD, listener.Number, pause ? 0 : Libc.EPOLLIN, listener.Slot);
    }

    private void AcceptAll(SocketListener listener)
    {
        for (int i = 0; i < AcceptsPerTurn && listener.ResumeAt == Instant.Never; i++)
        {
            var from = listener.From;
            int length = from.Size;
            int accepted;
            fixed (byte* address = from.Buffer.Span)
                accepted = Libc.accept4(listener.Number, address, &length, Libc.SOCK_NONBLOCK | Libc.SOCK_CLOEXEC);
            if (accepted < 0)
            {
                int error = Marshal.GetLastPInvokeError();
                if (error == Libc.EAGAIN)
                    return;
                if (error is Libc.EMFILE or Libc.ENFILE or Libc.ENOBUFS or Libc.ENOMEM)
                {
                    // Epoll is level-triggered, so without a pause the listener would be ready in every turn and the loop would spin.
                    LogThrottled($"cannot accept connections for {AcceptPauseMicros / 1000} ms: {Libc.Error(error)}");
                    Pause(listener, true);
                    return;
                }
                continue; // EINTR or ECONNABORTED affects only this connection
            }
            Libc.SetOption(accepted, Libc.IPPROTO_TCP, Libc.TCP_NODELAY, 1);
            var connection = new EpollConnection(this, new Descriptor(accepted))
            {
                Number = NextNumber(),
                RemoteAddress = Endpoints.Text(listener.Shape.Create(from)),
            };
            connection.Watched();
            connection.Listener = listener;
            Accepted(connection, listener.Accept);
        }
    }
}
