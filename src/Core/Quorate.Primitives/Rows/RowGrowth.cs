namespace Quorate.Primitives;

/// <summary>Measures how much data one request to a custom primitive adds.</summary>
internal sealed class RowGrowth
{
    /// <summary>The approximate memory of an empty row, so that splitting one row into many counts as growth.</summary>
    private const int RowBytes = 100;

    /// <summary>The part of a response that does not count as data.</summary>
    private const int FreeResponseBytes = 4096;

    private bool _hasChanges;

    /// <summary>Gets the bytes that were added minus those that were removed.</summary>
    public long NetBytes { get; private set; }

    /// <summary>Gets the bytes of the keys and values that were set.</summary>
    public long WrittenBytes { get; private set; }

    /// <summary>Counts a large response, which the members keep if the request has changed something.</summary>
    public void AddResponse(int bytes) => NetBytes += _hasChanges ? Math.Max(0, bytes - FreeResponseBytes) : 0;

    public void BeforeSet(Rows rows, ReadOnlySpan<byte> key, int valueBytes)
    {
        BeforeDelete(rows, key);
        NetBytes += RowBytes + key.Length + valueBytes;
        WrittenBytes += key.Length + valueBytes;
    }

    public void BeforeDelete(Rows rows, ReadOnlySpan<byte> key)
    {
        _hasChanges = true;
        rows.Spend(-1); // the lookup does not count toward the function's limit
        if (rows.TryGet(key, out var row))
            NetBytes -= RowBytes + key.Length + row.Value.Length;
    }
}
