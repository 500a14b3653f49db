using System.Numerics;

namespace Quorate.Simulation;

/// <summary>
/// A page of a simulated file that stores only the bytes before its trailing zeros. Journal blocks usually hold a few hundred bytes and are
/// written very often, so full pages would cause many cache misses.
/// </summary>
internal sealed class SimPage
{
    public const int Bytes = Limits.BlockBytes;
    private const int MinCapacity = 256;
    private byte[] _bytes = [];

    /// <summary>The next page in the file's free list.</summary>
    public SimPage? NextFree { get; set; }

    private int _end; // bytes from this offset on read as zeros

    public void Write(int from, ReadOnlySpan<byte> bytes)
    {
        if (from + bytes.Length >= _end)
        {
            bytes = bytes[..(bytes.LastIndexOfAnyExcept((byte)0) + 1)];
            if (bytes.IsEmpty)
            {
                _end = Math.Min(_end, from);
                return;
            }
            Reach(from, from + bytes.Length);
        }
        bytes.CopyTo(_bytes.AsSpan(from));
    }

    public void Clear(int from, int count)
    {
        if (from + count >= _end)
            _end = Math.Min(_end, from);
        else
            _bytes.AsSpan(from, count).Clear();
    }

    public void Read(int from, Span<byte> into)
    {
        int count = Math.Clamp(_end - from, 0, into.Length);
        if (count > 0)
            _bytes.AsSpan(from, count).CopyTo(into);
        into[count..].Clear();
    }

    public void Flip(int at, byte mask)
    {
        if (at >= _end)
            Reach(at + 1, at + 1);
        _bytes[at] ^= mask;
    }

    /// <summary>Copies the contents of another page, or clears this page if it is null.</summary>
    public void Be(SimPage? other)
    {
        _end = 0;
        if (other is not null)
            Write(0, other._bytes.AsSpan(0, other._end));
    }

    /// <summary>Copies a range from another page.</summary>
    public void Write(int from, int count, SimPage other)
    {
        int filled = Math.Clamp(other._end - from, 0, count);
        if (filled > 0)
            Write(from, other._bytes.AsSpan(from, filled));
        if (filled < count)
            Clear(from + filled, count - filled);
    }

    /// <summary>
    /// Extends the contents to <paramref name="end"/>, and zeroes the gap between the old end and <paramref name="from"/>.
    /// </summary>
    private void Reach(int from, int end)
    {
        if (end > _bytes.Length)
            Array.Resize(ref _bytes, Math.Max(MinCapacity, (int)BitOperations.RoundUpToPowerOf2((uint)end)));
        if (from > _end)
            _bytes.AsSpan(_end, from - _end).Clear();
        _end = end;
    }
}
