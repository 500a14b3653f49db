namespace Quorate.Primitives.Tree;

/// <summary>
/// Reads a result record: <see cref="Op"/> and <see cref="Error"/>, the <see cref="Path"/> of a create, and the <see cref="Stat"/> of
/// create2, createContainer, createTTL, setData and setACL. For a multi, call <see cref="Next"/> once per operation. A failed multi
/// contains only errors: 0 before the failed operation, its code, and -2 after it (zookeeper.md §1.5).
/// </summary>
internal ref struct TreeResult
{
    private ByteReader _reader;
    private int _left;
    private ReadOnlySpan<byte> _stat;

    public TreeResult(ReadOnlySpan<byte> record)
    {
        _reader = new ByteReader(record);
        var op = (TreeOp)_reader.Byte();
        if (op is TreeOp.Multi or TreeOp.FailedMulti)
        {
            IsMulti = true;
            Failed = op == TreeOp.FailedMulti;
            Op = TreeOp.Multi;
            _left = Count = _reader.Int32();
        }
        else if (op == TreeOp.Error)
        {
            Op = (TreeOp)_reader.Byte();
            Error = _reader.Int32();
        }
        else
        {
            Op = op;
            Body();
        }
    }

    public TreeOp Op { get; private set; }

    public int Error { get; private set; }

    /// <summary>Gets whether the result has an entry per operation. A malformed multi has none, and its Error is -5.</summary>
    public bool IsMulti { get; }

    /// <summary>Gets whether an operation of the multi failed, so that every entry is an error.</summary>
    public bool Failed { get; }

    /// <summary>Gets the number of operations in the multi.</summary>
    public int Count { get; }

    /// <summary>Gets the final path of a created node, in UTF-8.</summary>
    public ReadOnlySpan<byte> Path { get; private set; }

    public readonly bool HasStat => !_stat.IsEmpty;

    public readonly TreeStat Stat => TreeStat.Read(_stat);

    /// <summary>Moves to the next sub-operation of a multi.</summary>
    public bool Next()
    {
        if (_left <= 0 || _reader.Failed)
            return false;
        _left--;
        Op = (TreeOp)_reader.Byte();
        if (Failed)
        {
            Error = _reader.Int32();
            return _reader.Ok;
        }
        Body();
        return _reader.Ok;
    }

    private void Body()
    {
        Path = default;
        _stat = default;
        Error = _reader.Int32();
        if (Error != 0)
            return;
        if (Op is TreeOp.Create or TreeOp.Create2 or TreeOp.CreateContainer or TreeOp.CreateTtl)
            Path = _reader.Sized();
        if (Op is TreeOp.Create2 or TreeOp.CreateContainer or TreeOp.CreateTtl or TreeOp.SetData or TreeOp.SetAcl)
            _stat = _reader.Bytes(TreeStat.Size);
    }
}
