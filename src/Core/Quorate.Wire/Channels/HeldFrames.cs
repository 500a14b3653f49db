namespace Quorate.Wire;

/// <summary>Queues the frames that wait for their link, as one stream of bytes that is sent in pieces (links.md §3).</summary>
internal sealed class HeldFrames
{
    private readonly ByteWriter _bytes = new();
    private int _start;

    public int Bytes => _bytes.Length - _start;

    public int SpareBytes => _bytes.Capacity - Bytes;

    /// <summary>Gets the number of bytes that have left the queue so far.</summary>
    public long Taken { get; private set; }

    public void Add(ReadOnlySpan<byte> frame)
    {
        if (_start > Bytes) // moving the rest only when it is the smaller half keeps the cost linear
            Compact();
        _bytes.Bytes(frame);
    }

    /// <summary>Removes the next piece. It is valid until the next call of <see cref="Add"/>.</summary>
    public ReadOnlySpan<byte> Take(int maxBytes)
    {
        var piece = _bytes.Written.Slice(_start, Math.Min(Bytes, maxBytes));
        _start += piece.Length;
        Taken += piece.Length;
        return piece;
    }

    /// <summary>Releases the buffer's capacity if most of it is unused.</summary>
    public void Trim()
    {
        if (SpareBytes <= 2L * Bytes + ByteWriter.SmallBytes)
            return;
        Compact();
        _bytes.Shrink();
    }

    private void Compact()
    {
        _bytes.Consume(_start);
        _start = 0;
    }
}
