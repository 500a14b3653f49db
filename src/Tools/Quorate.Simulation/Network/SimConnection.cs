namespace Quorate.Simulation.Network;

/// <summary>One end of a simulated connection, held by a member or a client.</summary>
internal sealed class SimConnection(SimNetwork home) : Connection
{
    private bool _reading = true;

    internal SimNetwork Home { get; } = home;
    internal Pipe? Out { get; set; }
    internal Pipe? In { get; set; }
    internal ByteWriter Unread { get; } = new();

    /// <summary>The bytes of <see cref="Unread"/> that the process has not read from the kernel yet. They fill the TCP window.</summary>
    internal int InKernel { get; set; }

    internal bool Over { get; set; }

    /// <summary>Whether the TCP handshake is complete. The connecting end receives no data before that.</summary>
    internal bool Stands { get; set; }

    // Pending notifications and actions for the owner's next turn.
    internal bool Marked,
        Connected,
        NewBytes,
        Asked,
        Flushed,
        Closing;
    internal CloseReason? Ended;

    public override bool Reading
    {
        get => _reading;
        set
        {
            if (value && !_reading && (Unread.Length > 0 || Ended is not null))
            {
                NewBytes |= Unread.Length > 0;
                Home.Mark(this);
            }
            _reading = value;
        }
    }

    public override void Flush()
    {
        if (Over || Flushed)
            return;
        Flushed = true;
        Home.MarkFlush(this);
    }

    public override void Again()
    {
        Asked = true;
        Home.Mark(this);
    }

    public override void Close()
    {
        if (Over || Closing)
            return;
        Closing = true;
        Flush();
    }

    public override void Abort()
    {
        if (Over)
            return;
        Over = true;
        Output.Release();
        Out?.Finish(Wire.ResetByPeer);
    }
}
