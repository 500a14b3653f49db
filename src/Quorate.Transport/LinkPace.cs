namespace Quorate.Transport;

/// <summary>
/// Tracks how many sent bytes the peer has read, including those in both kernels' buffers, because a heartbeat would wait for all of them.
/// A ping follows every <see cref="LinkLimits.MarkBytes"/>, and its pong confirms everything before it. Large messages wait while the
/// unread bytes exceed a window that adapts to the round-trip time, which bounds delay rather than bytes.
/// </summary>
internal sealed class LinkPace
{
    private readonly Queue<(ulong Ping, long Upto, long At)> _marks = new();
    private long _written;
    private long _read;
    private long _marked;
    private long _window = LinkLimits.FirstWindowBytes;
    private bool _wasFull;

    /// <summary>Gets the bytes that the peer has not confirmed reading.</summary>
    public long Unread => _written - _read;

    public bool WantsMark => _written - _marked >= LinkLimits.MarkBytes;

    /// <summary>Gets whether large messages must wait until the peer has read more.</summary>
    public bool IsFull
    {
        get
        {
            if (Unread < _window)
                return false;
            _wasFull = true;
            return true;
        }
    }

    public void Wrote(int bytes) => _written += bytes;

    /// <summary>Records a ping that follows all bytes written so far.</summary>
    public void Marked(ulong ping, long now)
    {
        _marked = _written;
        _marks.Enqueue((ping, _written, now));
    }

    /// <summary>Handles a pong, which confirms its ping and all earlier ones.</summary>
    public void Answered(ulong ping, long now)
    {
        long took = -1;
        while (_marks.TryPeek(out var mark) && mark.Ping <= ping)
        {
            _marks.Dequeue();
            took = now - mark.At;
            _read = mark.Upto;
        }
        if (took >= LinkLimits.SlowReadMicros)
            _window = Math.Max(LinkLimits.MinWindowBytes, _window / 2);
        else if (took >= 0 && took < LinkLimits.SoonReadMicros && _wasFull)
            _window = Math.Min(LinkLimits.MaxWindowBytes, _window * 2);
        else
            return;
        _wasFull = false;
    }
}
