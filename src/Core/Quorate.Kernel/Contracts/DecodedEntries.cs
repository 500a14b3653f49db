namespace Quorate.Kernel;

/// <summary>The buffer for the entries of one decoded message, which a codec reuses for the next message.</summary>
internal sealed class DecodedEntries<T>
{
    private T[] _entries = [];
    private int _used;

    /// <summary>Sizes the buffer, and clears leftovers of the previous message so that their chunks can be collected.</summary>
    public T[] Take(int count)
    {
        if (_entries.Length < count)
            _entries = new T[Math.Max(count, _entries.Length * 2)];
        else if (_used > count)
            Array.Clear(_entries, count, _used - count);
        _used = count;
        return _entries;
    }
}
