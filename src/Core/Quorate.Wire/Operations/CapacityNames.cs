namespace Quorate.Wire;

/// <summary>
/// Recognizes the maps, counter maps and variables whose names change how much memory they may use (docs/reference/operations/memory.md).
/// </summary>
internal static class CapacityNames
{
    /// <summary>Gets the need of a write that adds data to this primitive.</summary>
    public static CapacityNeed NeedOf(PrimitiveKind kind, ReadOnlySpan<byte> name) =>
        kind is not (PrimitiveKind.Map or PrimitiveKind.CounterMap or PrimitiveKind.Variable) ? CapacityNeed.Data
        : name.EndsWith(":use-reserve"u8) ? CapacityNeed.Reserve
        : name.EndsWith(":leave-headroom"u8) ? CapacityNeed.Headroom
        : CapacityNeed.Data;
}
