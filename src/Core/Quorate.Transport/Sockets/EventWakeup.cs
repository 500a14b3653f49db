using Quorate.Wire.Platform;

namespace Quorate.Transport.Sockets;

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
