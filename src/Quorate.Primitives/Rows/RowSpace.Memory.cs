using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Reports and compacts the memory of the row store.</summary>
internal sealed partial class RowSpace : IMeasuredState
{
    private static ReadOnlySpan<PrimitiveKind> KindsWithBuffers =>
        [PrimitiveKind.Queue, PrimitiveKind.Topic, PrimitiveKind.Log, PrimitiveKind.Transaction];

    public MemoryUse Memory => _rows.Memory;

    /// <summary>A snapshot in progress remembers rows by their numbers, so no row is renumbered until it is complete.</summary>
    public bool Compact() => _rows.Compact() || (!_snapshotting && _rows.Shrink());

    public void TrimBuffers(int most)
    {
        _answer.Trim(most);
        _pending.Rows.Trim(most);
        foreach (var kind in KindsWithBuffers)
            _primitives.GetValueOrDefault(kind)?.TrimBuffers(most);
    }
}
