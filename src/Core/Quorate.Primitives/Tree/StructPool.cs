using System.Runtime.CompilerServices;

namespace Quorate.Primitives.Tree;

/// <summary>
/// Stores unmanaged structs in pinned chunks, so growth copies nothing and the garbage collector does not scan them. Slot 0 is unused.
/// </summary>
internal sealed class StructPool<T>
    where T : unmanaged
{
    private const int ChunkBits = 10;
    private const int ChunkMask = (1 << ChunkBits) - 1;
    private T[]?[] _chunks = new T[4][];

    /// <summary>One more than the highest slot that was ever used.</summary>
    public int Limit { get; private set; } = 1;

    /// <summary>The slot must have been covered by <see cref="Cover"/> or <see cref="Extend"/>.</summary>
    public ref T this[int slot]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref _chunks[slot >> ChunkBits]![slot & ChunkMask];
    }

    /// <summary>Appends a zeroed slot.</summary>
    public int Extend()
    {
        int slot = Limit;
        Cover(slot);
        return slot;
    }

    /// <summary>Allocates the slot's chunk if necessary.</summary>
    public void Cover(int slot)
    {
        int chunk = slot >> ChunkBits;
        if (chunk >= _chunks.Length)
            Array.Resize(ref _chunks, Math.Max(_chunks.Length * 2, chunk + 1));
        _chunks[chunk] ??= GC.AllocateArray<T>(1 << ChunkBits, pinned: true);
        if (slot >= Limit)
            Limit = slot + 1;
    }

    /// <summary>Removes the highest slot, and releases its chunk if that was the chunk's only slot.</summary>
    public void RemoveLast()
    {
        if (IsCovered(Limit - 1))
            this[Limit - 1] = default;
        Limit--;
        if ((Limit & ChunkMask) == 0)
            _chunks[Limit >> ChunkBits] = null;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool IsCovered(int slot) => slot > 0 && slot < Limit && _chunks[slot >> ChunkBits] is not null;

    public void Clear()
    {
        _chunks = new T[4][];
        Limit = 1;
    }
}
