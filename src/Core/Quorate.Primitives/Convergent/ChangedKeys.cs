namespace Quorate.Primitives.Convergent;

/// <summary>
/// Records the keys that changed most recently at a replica, for watchers. Recording starts with the first watcher. A watcher whose
/// position is too old must list all entries again.
/// </summary>
/// <param name="first">The first position. No other replica uses the same positions, and none is 0.</param>
internal sealed class ChangedKeys(long first)
{
    /// <summary>The number of changes that are kept.</summary>
    public const int Max = 8 * 1024;

    /// <summary>The most bytes of long keys that are kept. Beyond it, fewer changes are kept.</summary>
    public const int MaxLongBytes = 1024 * 1024;

    private const int ShortKeyBytes = 128;

    private int _longBytes;
    private (byte[] Bytes, int Length)[] _keys = [];
    private long _first = first;

    /// <summary>Gets the position after the last change.</summary>
    public long End { get; private set; } = first;

    public void Begin()
    {
        if (_keys.Length == 0)
            _keys = new (byte[], int)[Max];
    }

    public void Add(ReadOnlySpan<byte> key)
    {
        if (_keys.Length == 0)
            return;
        if (End - _first == Max)
            DropOldest();
        ref var slot = ref _keys[End++ % Max];
        if (slot.Bytes is null || slot.Bytes.Length < key.Length)
            slot.Bytes = new byte[Math.Max(key.Length, 32)];
        key.CopyTo(slot.Bytes);
        slot.Length = key.Length;
        if (key.Length > ShortKeyBytes)
            _longBytes += key.Length;
        while (_longBytes > MaxLongBytes)
            DropOldest();
    }

    private void DropOldest()
    {
        ref var slot = ref _keys[_first++ % Max];
        if (slot.Length <= ShortKeyBytes)
            return;
        _longBytes -= slot.Length;
        slot = default;
    }

    /// <summary>Returns whether all changes from this position on are still recorded.</summary>
    public bool Has(long position)
    {
        long first = _first;
        Mutants.Swap(Mutant.LateWatcherMisses, ref first, 1);
        return _keys.Length > 0 && position >= first && position <= End;
    }

    public ReadOnlySpan<byte> this[long position] => _keys[position % Max].Bytes.AsSpan(0, _keys[position % Max].Length);
}
