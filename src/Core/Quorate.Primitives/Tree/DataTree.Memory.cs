namespace Quorate.Primitives.Tree;

/// <summary>Reports the memory of the tree and compacts its names, data and rows.</summary>
internal sealed partial class DataTree : IMeasuredState
{
    // Bytes of a row, of its share of the index, of a side, and of a typical ephemeral node in all.
    internal const int SlotMemory = 64;
    internal const int IndexMemory = 16;
    internal const int SideMemory = 64;
    internal const int EphemeralMemory = 512;

    /// <summary>An access list is kept encoded, decoded and in an index.</summary>
    internal const int AccessListCopies = 4;

    public MemoryUse Memory
    {
        get
        {
            long lists = AccessListCopies * (long)_access.Bytes;
            long rows = (long)_rows.Limit * SlotMemory + (long)Math.Max(_rows.Limit, _indexed) * IndexMemory;
            return new MemoryUse(
                (long)_nodes * (SlotMemory + IndexMemory) + (long)_sideCount * SideMemory + _slabs.Live + lists,
                rows + (long)_sides.Limit * SideMemory + _slabs.Held + lists,
                _ephemerals * EphemeralMemory
            );
        }
    }

    public bool Compact()
    {
        if (!_slabs.BeginStep())
            return Shrink(); // never within a round, which visits rows by number
        while (_slabs.NextRow(_rows.Limit) is not 0 and var node)
        {
            ref var row = ref _rows[node];
            row.Name = _slabs.Relocate(row.Name, row.NameLength);
            row.Data = _slabs.Relocate(row.Data, row.StoredLength);
        }
        return true;
    }
}
