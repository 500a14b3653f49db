using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Quorate.Primitives.Tree;

/// <summary>
/// Allocates names and data in slabs of up to 1 MiB, in size classes whose free lists are threaded through the free pieces. A value larger
/// than 64 KiB gets its own array. A reference is either the address divided by 8 (which covers 32 GiB) or the array's number, depending on
/// the length. Pieces never change class; compaction releases sparse slabs.
/// </summary>
internal sealed partial class ByteSlabs
{
    /// <summary>Bytes of the largest piece within a slab.</summary>
    public const int MaxPiece = 64 * 1024;

    private const int SlabBits = 20;
    private const int FirstSlabBits = 16;
    private const int SmallSlabBytes = 128 * 1024;
    private const int UnitBits = 3;
    private const int Classes = 52;
    private readonly uint[] _free = new uint[Classes];
    private byte[][] _slabs = [];
    private SlabState[] _states = [];
    private readonly Stack<int> _released = new();
    private int _slabCount;
    private int _used;
    private int _current = -1;
    private long _slabBytes;
    private long _pieceBytes;
    private long _ownBytes;
    private byte[]?[] _own = new byte[4][];
    private int[] _ownFree = new int[4];
    private int _ownCount = 1;
    private int _ownFreeCount;

    /// <summary>Gets the bytes allocated from the heap.</summary>
    public long Reserved => _slabBytes + _ownBytes;

    /// <summary>Bytes of the pieces in use, each rounded up to its class.</summary>
    public long Live => _pieceBytes + _ownBytes;

    /// <summary>Bytes that count against the memory budget: all but a small free part of the newest slab, which always stays.</summary>
    public long Held => _current < 0 ? _ownBytes : Reserved - Math.Min(_slabs[_current].Length - _states[_current].Live, SmallSlabBytes);

    private struct SlabState
    {
        public int Live;
        public bool IsDraining;
    }

    private ref SlabState SlabOf(uint at) => ref _states[at >> (SlabBits - UnitBits)];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Span(uint at, int length) =>
        length == 0 ? default
        : length > MaxPiece ? _own[at].AsSpan(0, length)
        : _slabs[at >> (SlabBits - UnitBits)].AsSpan((int)(at << UnitBits) & ((1 << SlabBits) - 1), length);

    /// <summary>Returns the array of a large piece, which is immutable, or null for a piece within a slab.</summary>
    public byte[]? OwnArray(uint at, int length) => length > MaxPiece ? _own[at] : null;

    /// <summary>Returns the bytes that a piece of this length adds to <see cref="Live"/>.</summary>
    public static int LiveBytesOf(int length) => length is 0 or > MaxPiece ? length : SizeOf(ClassOf(length));

    public uint Store(ReadOnlySpan<byte> bytes)
    {
        uint at = Allocate(bytes.Length);
        bytes.CopyTo(Span(at, bytes.Length));
        return at;
    }

    /// <summary>Replaces a piece's bytes, in place if the size class stays the same.</summary>
    public uint Replace(uint at, int length, ReadOnlySpan<byte> bytes)
    {
        bool same =
            length > 0 && bytes.Length > 0 && length <= MaxPiece && bytes.Length <= MaxPiece && ClassOf(length) == ClassOf(bytes.Length);
        if (!same)
        {
            Free(at, length);
            at = Allocate(bytes.Length);
        }
        bytes.CopyTo(Span(at, bytes.Length));
        return at;
    }

    public void Free(uint at, int length)
    {
        if (length == 0)
            return;
        if (length > MaxPiece)
        {
            _ownBytes -= _own[at]!.Length;
            _own[at] = null;
            if (_ownFreeCount == _ownFree.Length)
                Array.Resize(ref _ownFree, _ownFreeCount * 2);
            _ownFree[_ownFreeCount++] = (int)at;
            return;
        }
        int c = ClassOf(length);
        int size = SizeOf(c);
        ref var slab = ref SlabOf(at);
        slab.Live -= size;
        _pieceBytes -= size;
        if (!slab.IsDraining)
            PushFree(at, c);
    }

    public void Clear()
    {
        Array.Clear(_free);
        Array.Clear(_unfiltered);
        _released.Clear();
        _slabs = [];
        _states = [];
        _own = new byte[4][];
        _slabCount = _used = _ownFreeCount = _nextRow = 0;
        _ownCount = 1;
        _current = -1;
        _slabBytes = _pieceBytes = _ownBytes = 0;
    }

    private uint Allocate(int length)
    {
        if (length == 0)
            return 0;
        if (length > MaxPiece)
            return AllocateOwn(length);
        int c = ClassOf(length);
        int size = SizeOf(c);
        uint at = _free[c];
        if (at != 0)
            _free[c] = BinaryPrimitives.ReadUInt32LittleEndian(Span(at, 4));
        else
        {
            if (_current < 0 || _used + size > _slabs[_current].Length)
                NextSlab();
            at = (uint)(((long)_current << SlabBits) + _used >> UnitBits);
            _used += size;
        }
        SlabOf(at).Live += size;
        _pieceBytes += size;
        return at;
    }

    private uint AllocateOwn(int length)
    {
        int slot;
        if (_ownFreeCount > 0)
            slot = _ownFree[--_ownFreeCount];
        else
        {
            if (_ownCount == _own.Length)
                Array.Resize(ref _own, _ownCount * 2);
            slot = _ownCount++;
        }
        _own[slot] = new byte[length];
        _ownBytes += length;
        return (uint)slot;
    }

    private void NextSlab()
    {
        if (_current >= 0)
            FreeRemainder();
        if (_slabCount == _slabs.Length)
        {
            Array.Resize(ref _slabs, Math.Max(4, _slabCount * 2));
            Array.Resize(ref _states, _slabs.Length);
        }

        // A member has many tables, so a new slab has at most half the size of what this one holds: 64 KiB to 1 MiB.
        int bytes = 1 << Math.Clamp(BitOperations.Log2((ulong)_pieceBytes) - 1, FirstSlabBits, SlabBits);
        _current = _released.Count > 0 ? _released.Pop() : _slabCount++;
        _slabs[_current] = GC.AllocateArray<byte>(bytes, pinned: true);
        _slabBytes += bytes;
        _used = _current == 0 ? 1 << UnitBits : 0; // reference 0 means none
    }

    /// <summary>Adds the unused end of the current slab to the free lists.</summary>
    private void FreeRemainder()
    {
        int slab = _current;
        int end = _slabs[slab].Length;
        while (end - _used >= 1 << UnitBits)
        {
            int room = Math.Min(end - _used, MaxPiece);
            int c = ClassOf(room);
            if (SizeOf(c) > room)
                c--;
            PushFree((uint)(((long)slab << SlabBits) + _used >> UnitBits), c);
            _used += SizeOf(c);
        }
    }

    private void PushFree(uint at, int c)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(Span(at, 4), _free[c]);
        _free[c] = at;
    }

    /// <summary>Returns the size class. The classes are 8, 16, ... 128, and then four for each power of two.</summary>
    private static int ClassOf(int length)
    {
        if (length <= 128)
            return (length + 7 >> 3) - 1;
        int n = length - 1;
        int log = BitOperations.Log2((uint)n);
        return 16 + (log - 7) * 4 + (n >> (log - 2) & 3);
    }

    private static int SizeOf(int c) => c < 16 ? (c + 1) * 8 : (5 + (c & 3)) << ((c - 16 >> 2) + 5);
}
