using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>
/// Answers reads that may be too long for one turn: getData, getChildren, getChildren2 and multiRead (zookeeper.md §1.5).
/// </summary>
internal sealed class LongRead : LongAnswer
{
    /// <summary>One operation of the read.</summary>
    private struct Part
    {
        public int Op,
            Error,
            Length;
        public bool IsNull;
        public TreeStat Stat;

        /// <summary>A copy of the data, taken before the node changed. If null, the data is read from the node.</summary>
        public byte[]? Kept;
        public RowList? Children;
    }

    private const int HeaderBytes = 16,
        PartBytes = 9;

    private readonly Stack<RowList> _spare = [];
    private Part[] _parts = new Part[1];
    private int[] _rows = new int[1]; // each part's row if it reads data, otherwise 0
    private int _count,
        _lists,
        _gathered,
        _written,
        _offset;
    private bool _multi,
        _begun;
    private long _length,
        _keptBytes;

    public override long HeldBytes
    {
        get
        {
            long held = _keptBytes + (_parts.Length > 1024 ? _parts.Length * 128L : 0);
            for (int i = 0; i < _count && _lists > 0; i++)
                held += _parts[i].Children?.HeldBytes ?? 0;
            return held;
        }
    }

    public void Begin(bool multi)
    {
        _multi = multi;
        _count = _lists = _gathered = _written = _offset = 0;
        _begun = false;
        _keptBytes = 0;
        _length = HeaderBytes + (multi ? PartBytes : 0);
    }

    public void AddError(int error)
    {
        Add(new Part { Error = error }, 0);
        _length += 4;
    }

    public void AddData(DataTree tree, int row)
    {
        var stat = tree.Stat(row);
        var part = new Part
        {
            Op = OpCode.GetData,
            IsNull = tree.DataIsNull(row),
            Length = stat.DataLength,
            Stat = stat,
        };
        if (tree.IsComputed(row))
            part.Kept = tree.Data(row).ToArray();
        Add(part, row);
        _length += 4 + stat.DataLength + TreeStat.Size;
    }

    public void AddChildren(DataTree tree, int op, int row)
    {
        var list = _spare.TryPop(out var spare) ? spare : new RowList(tree);
        list.BeginChildren(row, Zxid);
        Add(
            new Part
            {
                Op = op,
                Stat = op == OpCode.GetChildren2 ? tree.Stat(row) : default,
                Children = list,
            },
            0
        );
        _length += 4 + (op == OpCode.GetChildren2 ? TreeStat.Size : 0);
        _lists++;
    }

    public override bool WriteSlice(DataTree tree, ByteWriter output, ref long left)
    {
        for (; _gathered < _count && _lists > 0 && _length <= int.MaxValue; _gathered++)
        {
            if (_parts[_gathered].Children is not { } list)
                continue;
            if (!list.Gather(ref left))
                return false;
            _length += list.Bytes;
        }
        IsTooLong = _length > int.MaxValue;
        if (IsTooLong)
            return false;
        if (!_begun)
        {
            if (left <= 0)
                return false;
            _begun = true;
            output.JuteInt((int)_length);
            output.ReplyHeader(Xid, Zxid, ErrorCode.Ok);
        }
        for (; _written < _count; _written++, _offset = 0)
            if (!Write(tree, ref _parts[_written], output, ref left))
                return false;
        if (_multi)
            output.MultiHeader(-1, true, -1);
        return true;
    }

    public override void AddNeededRows(RowSet rows)
    {
        for (int i = _written; i < _count; i++)
        {
            if (_rows[i] != 0)
                rows.Add(_rows[i]);
            if (_parts[i].Children is { } list)
                rows.Add(list.Parent);
        }
    }

    /// <summary>Retains the current data of a node, once for all parts that read it.</summary>
    public override void Changing(DataTree tree, int row)
    {
        byte[]? kept = null;
        for (int from = _written; from < _count; )
        {
            int at = _rows.AsSpan(from, _count - from).IndexOf(row);
            if (at < 0)
                return;
            from += at;
            if (kept is null)
            {
                kept = tree.KeepData(row);
                _keptBytes += kept.Length;
            }
            _parts[from].Kept = kept;
            _rows[from++] = 0;
        }
    }

    public override void Removing(DataTree tree, int row)
    {
        Changing(tree, row);
        for (int i = _written; i < _count && _lists > 0; i++)
            _parts[i].Children?.Removing(row);
    }

    public override void Reset()
    {
        base.Reset();
        for (int i = 0; i < _count; i++)
        {
            if (_parts[i].Children is { } list && _spare.Count < 16)
            {
                list.Reset();
                _spare.Push(list);
            }
            _parts[i] = default;
        }
        if (_parts.Length > 1024)
            (_parts, _rows) = (new Part[1], new int[1]);
        _count = 0;
    }

    private void Add(in Part part, int row)
    {
        if (_count == _parts.Length)
        {
            Array.Resize(ref _parts, _count * 2);
            Array.Resize(ref _rows, _count * 2);
        }
        _rows[_count] = row;
        _parts[_count++] = part;
        if (_multi)
            _length += PartBytes;
    }

    private bool Write(DataTree tree, ref Part part, ByteWriter output, ref long left)
    {
        if (left <= 0)
            return false;
        if (_offset == 0)
        {
            if (_multi)
                output.MultiHeader(part.Error == ErrorCode.Ok ? part.Op : -1, false, part.Error);
            int length =
                part.Children is { } list ? list.Count
                : part.IsNull ? -1
                : part.Length;
            output.JuteInt(part.Error != ErrorCode.Ok ? part.Error : length);
            left -= PartBytes + 4 + TreeStat.Size;
            _offset = 1; // the part's head is written
        }
        if (part.Error != ErrorCode.Ok)
            return true;
        if (part.Children is { } children)
        {
            if (!children.Write(output, ref left))
                return false;
        }
        else if (!WriteData(tree, part, output, ref left))
            return false;
        if (part.Op != OpCode.GetChildren)
            part.Stat.WriteBigEndian(output.Take(TreeStat.Size));
        return true;
    }

    private bool WriteData(DataTree tree, in Part part, ByteWriter output, ref long left)
    {
        var rest = part.Kept is { } kept ? kept : tree.Data(_rows[_written]);
        rest = rest[(_offset - 1)..];
        while (rest.Length > 0)
        {
            if (left <= 0)
                return false;
            int some = (int)Math.Min(rest.Length, left);
            output.Bytes(rest[..some]);
            rest = rest[some..];
            left -= some;
            _offset += some;
        }
        return true;
    }
}
