namespace Quorate.Primitives;

/// <summary>Reports and compacts the memory of both state machines.</summary>
internal sealed partial class TreeAndSpace : IMeasuredState
{
    public MemoryUse Memory => tree.Memory + Space.Memory;

    public bool Compact() => tree.Compact() || Space.Compact();

    public void TrimBuffers(int max) => Space.TrimBuffers(max);
}
