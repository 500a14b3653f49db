namespace Quorate.Kernel;

/// <summary>The parts into which a member divides the usage of its memory budget (docs/reference/operations/memory.md).</summary>
internal enum MemoryPart
{
    Primitives,
    Znodes,
    Gossip,
    Sessions,
    FenceMarks,
    WatchInterests,
    Transactions,
    OtherRecords,
    MemoryStorage,
    Unreleased,
}
