namespace Quorate.Primitives.Tree;

/// <summary>
/// Enumerates an encoded access control list: Int32 count, then Int32 permissions and a length-prefixed scheme and id for each entry.
/// </summary>
internal ref struct AclReader
{
    private ByteReader _reader;
    private int _left;

    public AclReader(ReadOnlySpan<byte> list)
    {
        _reader = new ByteReader(list);
        _left = Count = Math.Max(0, _reader.Int32());
    }

    public int Count { get; }

    /// <summary>Gets the offset of the next entry.</summary>
    public readonly int Position => _reader.Position;

    public int Perms { get; private set; }

    public ReadOnlySpan<byte> Scheme { get; private set; }

    public ReadOnlySpan<byte> Id { get; private set; }

    /// <summary>Reads the entry at an offset.</summary>
    public static AclReader At(ReadOnlySpan<byte> list, int offset)
    {
        var entry = new AclReader { _reader = new ByteReader(list[offset..]), _left = 1 };
        entry.Next();
        return entry;
    }

    public bool Next()
    {
        if (_left == 0)
            return false;
        _left--;
        Perms = _reader.Int32();
        Scheme = _reader.Sized();
        Id = _reader.Sized();
        return _reader.Ok;
    }
}
