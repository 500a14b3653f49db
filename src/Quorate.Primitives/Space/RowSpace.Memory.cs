namespace Quorate.Primitives.Space;

internal sealed partial class RowSpace : IMeasuredState
{
    public MemoryUse Memory => _rows.Memory;

    public bool Compact() => _rows.Compact();
}
