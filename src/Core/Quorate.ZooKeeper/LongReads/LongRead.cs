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

        /// <summary>The node whose data is read, or 0.</summary>
        public int Row;
        public RowList? Children;
    }

    private const int HeaderBytes = 16,
        PartBytes = 9;

    private readonly Stack<RowList> _spare = [];
    private Part[] _parts = new Part[1];

    /// <summary>The nodes whose data is read, with the last part that reads it, and a copy if the node has changed since.</summary>
    private readonly Dictionary<int, (int LastPart, byte[]? Kept)> _data = [];

    /// <summary>The lists of children by parent. All parts that list a node share one.</summary>
    private readonly Dictionary<int, RowList> _lists = [];
    private int _count,
        _gathered,
        _written,
        _offset;
    private bool _multi,
        _begun;
    private long _length,
        _keptBytes;

    private RowChanges? _changes;
    private RowChanges.Link? _seen;

    public override long HeldBytes => _keptBytes + (_parts.Length > 1024 ? _parts.Length * 128L : 0);

    public override long PinnedBytes => _changes?.Last.Position - _seen?.Position ?? 0;

    public override bool IsFallingBehind => _changes?.Last.Number - _seen?.Number > ManyRows;

    public void Begin(bool multi)
    {
        _multi = multi;
        _count = _gathered = _written = _offset = 0;
        _begun = false;
        _keptBytes = 0;
        _length = HeaderBytes + (multi ? PartBytes : 0);
    }

    public void AddError(int error)
    {
        Add(new Part { Error = error });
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
            Row = row,
        };
        _data[row] = (_count, _data.GetValueOrDefault(row).Kept);
        if (tree.IsComputed(row) && _data[row].Kept is null)
            Keep(row, tree.KeepData(row));
        Add(part);
        _length += 4 + stat.DataLength + TreeStat.Size;
    }

    public void AddChildren(DataTree tree, int op, int row)
    {
        if (!_lists.TryGetValue(row, out var list))
        {
            tree.Meter.Spend(Work.Change);
            _lists[row] = list = _spare.TryPop(out var spare) ? spare : new RowList(tree);
            list.BeginChildren(row, Zxid);
        }
        Add(
            new Part
            {
                Op = op,
                Stat = op == OpCode.GetChildren2 ? tree.Stat(row) : default,
                Children = list,
            }
        );
        _length += 4 + (op == OpCode.GetChildren2 ? TreeStat.Size : 0);
    }

    public override bool WriteSlice(DataTree tree, ByteWriter output, ref long left)
    {
        if (!CatchUp(ref left))
            return false;
        for (; _gathered < _count && _lists.Count > 0 && _length <= int.MaxValue; _gathered++)
        {
            if (_parts[_gathered].Children is not { } list)
                continue;
            long held = list.HeldBytes;
            bool isComplete = list.Gather(ref left);
            _keptBytes += list.HeldBytes - held;
            if (!isComplete)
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

    public override void Observe(RowChanges changes)
    {
        (_changes = changes).Move(ref _seen, changes.Last);
        for (int i = _written; i < _count; i++)
        {
            if (_parts[i].Row != 0)
                changes.ObserveData(_parts[i].Row);
            if (_parts[i].Children is { } list)
                changes.ObserveChildren(list.Parent);
        }
    }

    public override void Reset()
    {
        base.Reset();
        _changes?.Move(ref _seen, null);
        _changes = null;
        for (int i = 0; i < _count; i++)
        {
            if (_parts[i].Children is { } list && _spare.Count < 16 && _lists.Remove(list.Parent))
            {
                list.Reset();
                _spare.Push(list);
            }
            _parts[i] = default;
        }
        _lists.Clear();
        _data.Clear();
        _count = 0;
        if (_parts.Length <= 1024)
            return;
        _parts = new Part[1];
        _lists.TrimExcess();
        _data.TrimExcess();
    }

    /// <summary>Retains what the response needs from the changes since its last slice. Returns false if the budget ends first.</summary>
    private bool CatchUp(ref long left)
    {
        for (; _seen?.Next is { } change && left > 0; _changes!.Move(ref _seen, change))
        {
            left -= Work.Lookup;
            if (change.Data is not null)
                Keep(change.Row, change.Data);
            else if (_lists.TryGetValue(change.Row, out var list))
            {
                long held = list.HeldBytes;
                list.Removed(change.Child);
                _keptBytes += list.HeldBytes - held;
                left -= change.Child.Text.Length;
            }
        }
        return _seen?.Next is null;
    }

    /// <summary>Retains the old data of a node, once for all parts that read it.</summary>
    private void Keep(int row, byte[] old)
    {
        if (!_data.TryGetValue(row, out var data) || data.Kept is not null || data.LastPart < _written)
            return;
        _keptBytes += old.Length;
        _data[row] = (data.LastPart, old);
    }

    private void Add(in Part part)
    {
        if (_count == _parts.Length)
            Array.Resize(ref _parts, _count * 2);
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
        var rest = _data[part.Row].Kept is { } kept ? kept : tree.Data(part.Row);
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
