using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>Answers getAllChildrenNumber for a large subtree by walking it in slices.</summary>
internal sealed class LongCount(int top) : LongAnswer
{
    /// <summary>The budget that visiting a node consumes, in reply bytes.</summary>
    private const int NodeBytes = 48;

    private readonly RowSet _counted = new();
    private int _next = -1,
        _count;

    public override bool ObservesAllDeletes => true;

    public override bool WriteSlice(DataTree tree, ByteWriter output, ref long left)
    {
        if (_next < 0)
            _next = tree.NextInSubtree(top, top);
        while (_next != 0)
        {
            if (left <= 0)
                return false;
            left -= NodeBytes;
            if (tree.Czxid(_next) <= Zxid)
                Count(_next);
            _next = tree.NextInSubtree(_next, top);
        }
        int frame = output.BeginFrame();
        output.ReplyHeader(Xid, Zxid, ErrorCode.Ok);
        output.JuteInt(_count);
        output.EndFrame(frame);
        return true;
    }

    public override void Removing(DataTree tree, int row)
    {
        if (_next < 0)
            _next = tree.NextInSubtree(top, top);
        if (row == _next)
            _next = tree.NextInSubtree(row, top);
        if (tree.Czxid(row) <= Zxid && !_counted.Contains(row) && IsBelow(tree, row))
            Count(row);
    }

    private void Count(int row)
    {
        _counted.Add(row);
        _count++;
    }

    private bool IsBelow(DataTree tree, int row)
    {
        for (; row != 0 && row != top; row = tree.ParentOf(row))
            tree.Meter.Spend(Work.Visit);
        return row == top;
    }
}
