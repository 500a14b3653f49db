namespace Quorate.Wire;

/// <summary>Recognizes the maps and variables that may use the memory reserve, as locks do (docs/memory.md).</summary>
internal static class ReserveNames
{
    public static bool UsesReserve(PrimitiveKind kind, ReadOnlySpan<byte> name) =>
        kind is PrimitiveKind.Map or PrimitiveKind.Variable && name.EndsWith(":use-reserve"u8);
}
