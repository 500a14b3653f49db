namespace Quorate.Primitives.Space;

internal sealed partial class RowSpace : IMeasuredState
{
    public MemoryUse Memory => _rows.Memory;

    /// <summary>A snapshot in progress remembers rows by their numbers, so no row is renumbered until it is complete.</summary>
    public bool Compact() => _rows.Compact() || (!_snapshotting && _rows.Shrink());
}
