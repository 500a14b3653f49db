using System.Buffers.Binary;

namespace Quorate.Typed;

/// <summary>Queues the read frames of one connection that wait for a read index, in order of arrival.</summary>
internal sealed class WaitingReads
{
    private const int HeaderBytes = 8 + 8 + 4;
    private readonly ByteWriter _bytes = new();
    private int _begin;

    public int Bytes => _bytes.Length - _begin;
    public bool IsEmpty => Bytes == 0;

    public int Capacity => _bytes.Capacity;

    /// <summary>Gets an upper bound of the bytes by which adding a frame enlarges the buffer.</summary>
    public int GrowthFor(int frameBytes)
    {
        int needed = _bytes.Length + HeaderBytes + frameBytes;
        return needed <= Capacity ? 0 : Math.Max(needed, 2 * Capacity + 64) - Capacity;
    }

    /// <summary>Gets the token of the read index that the first frame waits for.</summary>
    public long Token => BinaryPrimitives.ReadInt64LittleEndian(_bytes.Written[_begin..]);

    /// <summary>Gets the time at which the first frame was read.</summary>
    public long ArrivedAt => BinaryPrimitives.ReadInt64LittleEndian(_bytes.Written[(_begin + 8)..]);

    public ReadOnlySpan<byte> Frame => _bytes.Written.Slice(_begin + HeaderBytes, FrameLength);

    private int FrameLength => BinaryPrimitives.ReadInt32LittleEndian(_bytes.Written[(_begin + 16)..]);

    public void Add(long token, long arrivedAt, ReadOnlySpan<byte> frame)
    {
        if (_begin > _bytes.Length / 2)
        {
            _bytes.Consume(_begin);
            _begin = 0;
        }
        _bytes.Int64(token);
        _bytes.Int64(arrivedAt);
        _bytes.Sized(frame);
    }

    /// <param name="keepsBuffer">Whether a small buffer is kept for later frames when it becomes empty.</param>
    public void RemoveFirst(bool keepsBuffer)
    {
        _begin += HeaderBytes + FrameLength;
        if (!IsEmpty)
            return;
        _begin = 0;
        if (!keepsBuffer || Capacity > 64 * 1024)
            _bytes.Release();
        _bytes.Clear();
    }
}
