namespace Quorate.Primitives.Tree;

/// <summary>
/// Holds rows that were encoded for a snapshot just before they changed. They are kept in chunks that end between rows, so that deleting
/// much data during a snapshot needs neither one huge buffer nor one huge slice.
/// </summary>
internal sealed class SnapshotPreimages
{
    private const int ChunkBytes = 256 * 1024;
    private const int KeptBytes = 16 * 1024;
    private readonly Queue<byte[]> _sealed = new();
    private readonly ByteWriter _open = new();
    private long _sealedBytes;

    public long Length => _sealedBytes + _open.Length;

    /// <summary>Returns the writer that takes the next row.</summary>
    public ByteWriter NextRow()
    {
        if (_open.Length < ChunkBytes)
            return _open;
        _sealed.Enqueue(_open.Written.ToArray());
        _sealedBytes += _open.Length;
        _open.Clear();
        return _open;
    }

    /// <summary>Moves the oldest chunk into a slice.</summary>
    /// <returns><see langword="true"/> if no rows remain.</returns>
    public bool MoveTo(ByteWriter slice)
    {
        if (_sealed.TryDequeue(out byte[]? chunk))
        {
            _sealedBytes -= chunk.Length;
            slice.Bytes(chunk);
            return Length == 0;
        }
        slice.Bytes(_open.Written);
        _open.Clear();
        _open.Trim(KeptBytes);
        return true;
    }

    public void Clear()
    {
        _sealed.Clear();
        _sealedBytes = 0;
        _open.Release();
    }
}
