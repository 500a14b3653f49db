namespace Quorate.Wire.Tls;

/// <summary>Finds the ends of messages in a stream in which each message begins with its length, in four big-endian bytes.</summary>
internal sealed class MessageBoundaries
{
    private int _headerBytes;
    private uint _remaining;

    /// <summary>Consumes the bytes that belong to the current message, and returns their number.</summary>
    public int Take(ReadOnlySpan<byte> bytes)
    {
        int taken = 0;
        for (; _headerBytes < sizeof(int); _headerBytes++)
        {
            if (taken == bytes.Length)
                return taken;
            _remaining = (_remaining << 8) | bytes[taken++];
        }
        uint body = Math.Min(_remaining, (uint)(bytes.Length - taken));
        _remaining -= body;
        if (_remaining == 0)
            _headerBytes = 0;
        return taken + (int)body;
    }
}
