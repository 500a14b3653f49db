using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Reports and compacts the memory of the row store.</summary>
internal sealed partial class RowStore : IMeasuredState
{
    private static ReadOnlySpan<PrimitiveKind> KindsWithBuffers =>
        [PrimitiveKind.Queue, PrimitiveKind.Topic, PrimitiveKind.Log, PrimitiveKind.Transaction];

    public MemoryUse Memory => _rows.Memory;

    public long DataBytes => _rows.Bytes;

    /// <summary>A snapshot in progress remembers rows by their numbers, so no row is renumbered until it is complete.</summary>
    public bool Compact() => _rows.Compact() || (_frozen.Count == 0 && _rows.Shrink());

    public void TrimBuffers(int max)
    {
        _answer.Trim(max);
        _pending.Rows.Trim(max);
        foreach (var kind in KindsWithBuffers)
            _primitives.GetValueOrDefault(kind)?.TrimBuffers(max);
    }
}
