namespace Quorate.Primitives;

/// <summary>Reports and compacts the memory of both state machines.</summary>
internal sealed partial class PartitionStateMachine : IMeasuredState
{
    public MemoryUse Memory => tree.Memory + Store.Memory;

    public long MemoryOf(MemoryPart part) => part == MemoryPart.Znodes ? tree.Memory.Live : Store.Stored.MemoryOf(part);

    public long ExpandedBytes => Store.LargeAnswers.Bytes;

    public long HistoryBytes => HistorySnapshot.BytesOf(Store.History);

    public bool Compact() => tree.Compact() || Store.Compact();

    public void TrimBuffers(int max) => Store.TrimBuffers(max);
}
