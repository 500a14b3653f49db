namespace Quorate.Wire;

/// <summary>
/// Counts the bytes of one sender that the other end has not read, including those in kernels, relays and routers (links.md §2). The sender
/// puts numbered probes between its frames, and the receipt for a probe confirms everything before it.
/// </summary>
internal sealed class LinkPace(LinkWindow window)
{
    private const int MinShareBytes = 1024;
    private const int MinPieceBytes = 2 * 1024;

    /// <summary>More unanswered probes than this say nothing new. Only frames that cannot wait lead to so many.</summary>
    private const int MaxProbes = 16;

    private readonly Queue<(ulong Number, long Written, ProbeStart Start)> _probes = new();
    private long _read;
    private long _probed;

    public long Written { get; private set; }

    /// <summary>Gets the bytes that the other end has not confirmed reading.</summary>
    public long Unread => Written - _read;

    /// <summary>Gets this sender's part of the window.</summary>
    public long Share =>
        window.Senders == 0 ? window.Bytes : Math.Max(MinShareBytes, window.Bytes / (window.Senders + (IsWaiting ? 0 : 1)));

    /// <summary>Gets the size of the pieces in which large data is sent.</summary>
    public int PieceBytes => (int)Math.Min(Share, Math.Clamp(Share / 8, MinPieceBytes, Limits.BulkChunkBytes));

    /// <summary>Gets whether only urgent frames may be sent until the other end has read more.</summary>
    public bool IsFull => Unread >= Share;

    /// <summary>Gets whether a probe is due. A sender whose share is full always has one on its way, or is due one.</summary>
    public bool WantsProbe =>
        Written > _probed
        && _probes.Count < MaxProbes
        && (Written - _probed >= (IsWaiting ? PieceBytes : Share / 2) || window.Unprobed >= window.Bytes / 2);

    private bool IsWaiting => _probes.Count > 0;

    /// <summary>Determines whether a frame may be sent in one piece now.</summary>
    public bool Fits(int bytes) => Unread + bytes <= Share || (!IsFull && bytes <= PieceBytes);

    public void Wrote(int bytes)
    {
        Written += bytes;
        window.Unprobed += bytes;
    }

    /// <summary>Counts bytes that the other end has sent, and that its receipts may have waited for.</summary>
    public void Received(int bytes) => window.Received += bytes;

    /// <summary>Records a probe that follows all bytes written so far.</summary>
    public void OnProbe(ulong number, long now)
    {
        var start = window.OnProbe(now);
        if (!IsWaiting)
            window.Senders++;
        _probed = Written;
        _probes.Enqueue((number, Written, start));
    }

    /// <summary>Handles a receipt, which confirms its probe and all earlier ones.</summary>
    public void OnReceipt(ulong number, long now)
    {
        while (_probes.TryPeek(out var probe) && probe.Number <= number)
        {
            _probes.Dequeue();
            if (!IsWaiting)
                window.Senders--;
            window.OnReceipt(probe.Start, probe.Written - _read, now);
            _read = probe.Written;
        }
    }

    /// <summary>Returns this sender's share to the others.</summary>
    public void Close()
    {
        if (IsWaiting)
            window.Senders--;
        _probes.Clear();
    }
}
