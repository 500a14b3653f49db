namespace Quorate.Primitives.Tree;

/// <summary>
/// The access lists and the nodes of a tree at one log position. The format puts all lists into the first slice, so that slice is
/// written in parts.
/// </summary>
internal sealed class FrozenTree
{
    private readonly FrozenRows _lists;
    private readonly FrozenRows _nodes;

    /// <summary>Freezes the lists, and appends their number and about the specified bytes of them to the first slice.</summary>
    public FrozenTree(AccessLists lists, FrozenRows nodes, ByteWriter firstSlice, int bytes)
    {
        (_lists, _nodes) = (lists.Freeze(), nodes);
        LackingBytes = checked((int)lists.EncodedBytes);
        firstSlice.Int32(lists.Count);
        WriteLists(bytes, firstSlice);
    }

    /// <summary>Gets the number of bytes that the first slice still lacks. Until it is 0, only those are written.</summary>
    public int LackingBytes { get; private set; }

    /// <inheritdoc cref="FrozenRows.AheadBytes"/>
    public long AheadBytes => _lists.AheadBytes + _nodes.AheadBytes;

    public bool IsWritten => _nodes.IsWritten;

    public bool IsAbandoned => _nodes.IsAbandoned;

    /// <inheritdoc cref="FrozenRows.Write"/>
    public bool Write(int bytes, ByteWriter into)
    {
        if (LackingBytes == 0 || IsAbandoned)
            return _nodes.Write(bytes, into);
        WriteLists(bytes, into);
        return false;
    }

    public void Abandon()
    {
        _lists.Abandon();
        _nodes.Abandon();
    }

    private void WriteLists(int bytes, ByteWriter into)
    {
        int start = into.Length;
        _lists.Write(bytes, into);
        LackingBytes -= into.Length - start;
        if (LackingBytes == 0)
            _lists.Abandon(); // only unused numbers remain
    }
}
