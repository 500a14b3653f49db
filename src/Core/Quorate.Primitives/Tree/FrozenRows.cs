namespace Quorate.Primitives.Tree;

/// <summary>A table whose numbered rows can be written to a snapshot.</summary>
internal interface IEncodedRows
{
    bool IsInUse(int row);

    void Encode(int row, ByteWriter into);
}

/// <summary>The rows of a table as they were at one log position, while the table keeps changing (storage.md §4.1).</summary>
internal sealed class FrozenRows
{
    private readonly IEncodedRows _table;
    private readonly List<FrozenRows> _open;
    private readonly SnapshotPreimages _ahead = new();
    private readonly SnapshotCursor _cursor = new();

    /// <param name="limit">A number above that of every row.</param>
    /// <param name="open">The views to which the table reports its changes. The view is listed until it is written or abandoned.</param>
    public FrozenRows(IEncodedRows table, int limit, List<FrozenRows> open)
    {
        _table = table;
        _open = open;
        _cursor.Begin(limit);
        open.Add(this);
    }

    /// <summary>Gets the size of the preimages that are not in a slice yet.</summary>
    public long AheadBytes => _ahead.Length;

    public bool IsWritten { get; private set; }

    public bool IsAbandoned { get; private set; }

    /// <summary>Copies a row if the view still needs it, and returns the work of that.</summary>
    public long BeforeChange(int row)
    {
        if (!_cursor.Settle(row))
            return 0;
        long before = _ahead.Length;
        _table.Encode(row, _ahead.NextRow());
        return 2 * (_ahead.Length - before); // a full chunk is copied again
    }

    public void OnCreated(int row) => _cursor.Settle(row);

    /// <summary>Appends about the specified number of bytes of rows. Returns true if no row remains.</summary>
    public bool Write(int bytes, ByteWriter into)
    {
        if (IsWritten || IsAbandoned)
            return true;
        int start = into.Length;
        if (!_ahead.MoveTo(into))
            return false;
        while (into.Length - start < bytes && _cursor.TakeNext() is not 0 and var row)
            if (_table.IsInUse(row))
                _table.Encode(row, into);
        IsWritten = _cursor.IsAtEnd;
        if (IsWritten)
            _open.Remove(this);
        return IsWritten;
    }

    public void Abandon()
    {
        IsAbandoned = true;
        _ahead.Clear();
        _open.Remove(this);
    }
}
