namespace Quorate.ZooKeeper;

/// <summary>Stores paths in reusable pieces of 16 x 2^k bytes within 64 KiB chunks, so a watch needs no object.</summary>
internal sealed class PathSlab
{
    private const int ChunkBytes = 64 * 1024;
    private const int SmallestBits = 4;
    private const int LargestBits = 16;

    private readonly List<byte[]> _chunks = [];
    private readonly Stack<int>[] _free = new Stack<int>[LargestBits - SmallestBits + 1];
    private readonly List<byte[]?> _large = [];
    private readonly Stack<int> _freeLarge = [];
    private int _used = ChunkBytes;

    public PathSlab()
    {
        for (int i = 0; i < _free.Length; i++)
            _free[i] = [];
    }

    /// <summary>Copies the bytes and returns their handle. A path longer than a chunk gets its own array and a negative handle.</summary>
    public int Keep(ReadOnlySpan<byte> bytes)
    {
        int k = Class(bytes.Length);
        if (k < 0)
            return KeepLarge(bytes);
        if (!_free[k].TryPop(out int handle))
            handle = Cut(1 << (k + SmallestBits));
        bytes.CopyTo(_chunks[handle >> 12].AsSpan((handle & 0xfff) << SmallestBits));
        return handle;
    }

    public ReadOnlySpan<byte> At(int handle, int length) =>
        handle < 0 ? _large[~handle].AsSpan(0, length) : _chunks[handle >> 12].AsSpan((handle & 0xfff) << SmallestBits, length);

    public void Free(int handle, int length)
    {
        if (handle < 0)
        {
            _large[~handle] = null;
            _freeLarge.Push(~handle);
        }
        else
        {
            _free[Class(length)].Push(handle);
        }
    }

    private static int Class(int length)
    {
        int bits = SmallestBits;
        while (bits <= LargestBits && 1 << bits < length)
            bits++;
        return bits > LargestBits ? -1 : bits - SmallestBits;
    }

    private int KeepLarge(ReadOnlySpan<byte> bytes)
    {
        if (!_freeLarge.TryPop(out int slot))
        {
            _large.Add(bytes.ToArray());
            return ~(_large.Count - 1);
        }
        _large[slot] = bytes.ToArray();
        return ~slot;
    }

    /// <summary>Allocates a piece from the newest chunk. A remainder that is too small for it goes to the free lists.</summary>
    private int Cut(int size)
    {
        if (ChunkBytes - _used < size)
        {
            for (int bits = LargestBits; bits >= SmallestBits && _chunks.Count > 0; bits--)
            {
                if (ChunkBytes - _used < 1 << bits)
                    continue;
                _free[bits - SmallestBits].Push(Handle(_chunks.Count - 1, _used));
                _used += 1 << bits;
            }
            _chunks.Add(new byte[ChunkBytes]);
            _used = 0;
        }
        int handle = Handle(_chunks.Count - 1, _used);
        _used += size;
        return handle;
    }

    private static int Handle(int chunk, int offset) => (chunk << 12) | (offset >> SmallestBits);
}
