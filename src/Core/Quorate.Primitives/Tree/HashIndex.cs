using System.Runtime.CompilerServices;

namespace Quorate.Primitives.Tree;

/// <summary>A row that is found by a hash.</summary>
internal interface IHashed
{
    ulong Hash { get; }
}

/// <summary>
/// Indexes row numbers by hash, using open addressing with linear probing. It grows incrementally: new rows go to a second table, and each
/// insertion moves 64 slots from the old one. Vacated slots of the old table keep a tombstone, so its probe sequences stay intact.
/// </summary>
internal sealed class HashIndex<TRow>(StructPool<TRow> rows)
    where TRow : unmanaged, IHashed
{
    private const int FirstSlots = 64;
    private const int ChunkBits = 14;
    private const int Step = 64;
    private Table _now = new(FirstSlots);
    private Table _old = Table.None;
    private int _moved;

    /// <summary>Returns the next row with this hash, or 0. Start with <c>probe = 0</c>. The caller compares the keys.</summary>
    public int Find(ulong hash, ref int probe)
    {
        // Positions of the first table count from 1 up, those of the second from -1 down.
        if (probe >= 0)
        {
            int row = _now.Find(rows, hash, ref probe);
            if (row != 0)
                return row;
            if (_old.Slots == 0)
                return 0;
            probe = 0;
        }
        else
            probe = -probe;
        int found = _old.Slots == 0 ? 0 : _old.Find(rows, hash, ref probe);
        probe = -probe;
        return found;
    }

    public void Add(int row)
    {
        if (_old.Slots != 0)
            Move(Step);
        else if (IsCrowded(_now.Used, _now.Slots))
        {
            _old = _now;
            _now = new Table(checked(_old.Slots * 2));
            _moved = 0;
            Move(Step);
        }
        _now.Add(rows[row].Hash, row);
    }

    public void Remove(int row)
    {
        if (!_now.Remove(rows, row) && !_old.Unlink(rows, row))
            throw new InvariantException("Tree.Index", $"row {row} is not in the index");
    }

    public void Clear()
    {
        _now = new Table(FirstSlots);
        _old = Table.None;
    }

    /// <summary>Indexes all rows that are in use, in a table of the final size. Growing it would visit each row at random again.</summary>
    public void Rebuild(int count, IEncodedRows table)
    {
        Reserve(count);
        AddRange(1, rows.Limit, table);
    }

    /// <summary>Empties the index, and gives it the final size for a number of rows.</summary>
    public void Reserve(int count)
    {
        int slots = FirstSlots;
        while (IsCrowded(count, slots))
            slots = checked(slots * 2);
        _now = new Table(slots);
        _old = Table.None;
    }

    /// <summary>Indexes the rows of a range that are in use, after <see cref="Reserve"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)] // it runs once, at startup
    public void AddRange(int first, int end, IEncodedRows table)
    {
        for (int row = first; row < end; row++)
            if (table.IsInUse(row))
                _now.Add(rows[row].Hash, row);
    }

    private static bool IsCrowded(int count, int slots) => count * 5L > slots * 3L;

    private void Move(int slots)
    {
        int end = Math.Min(_old.Slots, _moved + slots);
        for (int slot = _moved; slot < end; slot++)
            if (_old.At(slot).Row is not 0 and var row)
                Prefetch.Struct(ref rows[row]);
        for (; _moved < end; _moved++)
        {
            int row = _old.At(_moved).Row;
            if (row == 0)
                continue;
            _now.Add(rows[row].Hash, row);
            _old.Set(_moved, HashSlot.Tombstone);
        }
        if (_moved == _old.Slots)
            _old = Table.None;
    }

    /// <summary>A table whose slots are in chunks that are allocated on first write.</summary>
    private sealed class Table
    {
        public static Table None => new(0);

        private readonly int[]?[] _chunks;
        private readonly int _mask;
        private readonly int _chunkMask;

        public Table(int slots)
        {
            Slots = slots;
            _mask = slots - 1;
            _chunkMask = Math.Min(slots, 1 << ChunkBits) - 1;
            _chunks = new int[(slots + (1 << ChunkBits) - 1) >> ChunkBits][];
        }

        public int Slots { get; }

        public int Used { get; private set; }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public HashSlot At(int slot) => new(_chunks[slot >> ChunkBits] is { } chunk ? chunk[slot & _chunkMask] : 0);

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void Set(int slot, HashSlot content) =>
            (_chunks[slot >> ChunkBits] ??= GC.AllocateArray<int>(_chunkMask + 1, pinned: true))[slot & _chunkMask] = content.Bits;

        /// <param name="probe">The distance from the hash's home slot at which the search continues.</param>
        public int Find(StructPool<TRow> rows, ulong hash, ref int probe)
        {
            int home = (int)hash;
            for (; probe < Slots; probe++)
            {
                var content = At(home + probe & _mask);
                if (content.IsEmpty)
                    return 0;
                if (!content.MayHave(hash))
                    continue;
                int row = content.Row;
                ref var found = ref rows[row];
                Prefetch.Struct(ref found);
                if (found.Hash == hash)
                {
                    probe++;
                    return row;
                }
            }
            return 0;
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void Add(ulong hash, int row)
        {
            int slot = (int)hash & _mask;
            while (!At(slot).IsEmpty)
                slot = slot + 1 & _mask;
            Set(slot, HashSlot.Of(row, hash));
            Used++;
        }

        /// <summary>Removes a row and closes the gap after it, so the newer table needs no tombstones.</summary>
        public bool Remove(StructPool<TRow> rows, int row)
        {
            int slot = SlotOf(rows, row);
            if (slot < 0)
                return false;
            int gap = slot;
            for (int next = gap + 1 & _mask; ; next = next + 1 & _mask)
            {
                var other = At(next);
                if (other.IsEmpty)
                    break;
                int home = (int)rows[other.Row].Hash & _mask;
                if ((next - home & _mask) < (next - gap & _mask))
                    continue;
                Set(gap, other);
                gap = next;
            }
            Set(gap, default);
            Used--;
            return true;
        }

        /// <summary>Replaces a row with a tombstone, which probes pass over.</summary>
        public bool Unlink(StructPool<TRow> rows, int row)
        {
            int slot = Slots == 0 ? -1 : SlotOf(rows, row);
            if (slot < 0)
                return false;
            Set(slot, HashSlot.Tombstone);
            return true;
        }

        private int SlotOf(StructPool<TRow> rows, int row)
        {
            int slot = (int)rows[row].Hash & _mask;
            for (int i = 0; i < Slots; i++, slot = slot + 1 & _mask)
            {
                var content = At(slot);
                if (content.Row == row)
                    return slot;
                if (content.IsEmpty)
                    return -1;
            }
            return -1;
        }
    }
}
