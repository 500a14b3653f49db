namespace Quorate.Primitives.Tree;

/// <summary>
/// Applies transactions. They contain results, so nothing is validated. A transaction that does not fit the tree means that replicas have
/// diverged, and stops this replica.
/// </summary>
internal sealed partial class DataTree
{
    private readonly ByteWriter _comparedPath = new();

    /// <summary>The nodes of a session whose end is being applied. A replica that was restored has its rows in a different order.</summary>
    private readonly PriorityQueue<int, int> _ending;

    /// <summary>The next node of that session that is not in <see cref="_ending"/> yet, or 0.</summary>
    private int _nextEnding;

    public void Apply(in ApplyContext context, ReadOnlySpan<byte> transaction, IApplySink sink, ByteWriter result) =>
        ApplySome(context, transaction, 0, long.MaxValue, sink, result);

    public int ApplySome(
        in ApplyContext context,
        ReadOnlySpan<byte> transaction,
        int position,
        long maxWork,
        IApplySink sink,
        ByteWriter result
    )
    {
        var r = new ByteReader(transaction[position..]);
        var output = context.WantsResult ? result : null;
        bool hasParts = position > 0 || BeginApply(context, ref r, sink, output);
        for (long began = Meter.Total; hasParts && !r.AtEnd && r.Ok; )
        {
            if (Meter.Total - began > maxWork)
                return transaction.Length - r.Remaining;
            ApplyOne(context, (TreeOp)r.Byte(), ref r, sink, output);
        }
        if (!r.Ok || !r.AtEnd)
            throw new InvariantException("Tree.Transaction", $"index {context.Index}: {transaction.Length} bytes are not a transaction");
        return 0;
    }

    /// <summary>Applies a transaction, except for the parts of a multi. Returns true if those follow.</summary>
    private bool BeginApply(in ApplyContext context, ref ByteReader r, IApplySink sink, ByteWriter? output)
    {
        var op = (TreeOp)r.Byte();
        if (op == TreeOp.Error)
            FailedWrites.CopyError(ref r, output);
        else if (op == TreeOp.FailedMulti)
            FailedWrites.CopyMulti(ref r, output);
        else if (op != TreeOp.Multi)
            ApplyOne(context, op, ref r, sink, output);
        else if (r.Int32() is var count && output is not null)
            TreeTransactions.Multi(output, count);
        return op == TreeOp.Multi;
    }

    public void ApplySessionEnd(in ApplyContext context, long session, IApplySink sink) =>
        ApplySessionEnd(context, session, sink, int.MaxValue);

    public bool ApplySessionEnd(in ApplyContext context, long session, IApplySink sink, int max)
    {
        if (_ending.Count == 0)
            _nextEnding = FirstEphemeral(session);
        for (; _nextEnding != 0 && max > 0; _nextEnding = NextEphemeral(_nextEnding), max--)
            _ending.Enqueue(_nextEnding, _nextEnding);
        for (; max > 0 && _ending.TryDequeue(out int node, out _); max--)
            Remove(context, node, ScratchPath(node), sink);
        return _ending.Count == 0;
    }

    private void ApplyOne(in ApplyContext context, TreeOp op, ref ByteReader r, IApplySink sink, ByteWriter? output)
    {
        switch (op)
        {
            case TreeOp.Create or TreeOp.Create2 or TreeOp.CreateContainer or TreeOp.CreateTtl:
                ApplyCreate(context, op, ref r, sink, output);
                break;
            case TreeOp.Delete or TreeOp.DeleteContainer:
                var path = r.Sized();
                Remove(context, Existing(path), path, sink);
                Done(output, op);
                break;
            case TreeOp.SetData:
                ApplySetData(context, ref r, sink, output);
                break;
            case TreeOp.SetAcl:
                ApplySetAcl(ref r, sink, output);
                break;
            case TreeOp.Check:
                Done(output, op);
                break;
            default:
                throw new InvariantException("Tree.Transaction", $"index {context.Index}: operation {(int)op}");
        }
    }

    private void ApplyCreate(in ApplyContext context, TreeOp op, ref ByteReader r, IApplySink sink, ByteWriter? output)
    {
        var path = r.Sized();
        var data = SubRequest.ReadData(ref r, out bool isNull);
        var acl = r.Sized();
        Meter.Spend(AccessWorkPerByte * acl.Length);
        long owner = r.Int64();
        int cversion = r.Int32();
        int parent = Existing(TreePaths.Parent(path));

        sink.Changing(parent);
        BeforeChange(parent);
        int node = Insert(path, parent, data, isNull ? -1 : data.Length, _access.Intern(acl), owner, context.Zxid, context.TimeMillis);
        OnNodeCreated(path, node);
        _digest -= StatFingerprint(parent);
        ref var side = ref Side(parent);
        side.Cversion = Math.Max(side.Cversion, cversion);
        side.Pzxid = Math.Max(side.Pzxid, context.Zxid);
        _digest += StatFingerprint(parent);

        sink.Event(TreeEvent.Created, path, context.Zxid, _rows[node].Access);
        sink.Event(TreeEvent.ChildrenChanged, TreePaths.EventParent(path), context.Zxid, _rows[parent].Access);
        if (output is null)
            return;
        Done(output, op);
        output.Sized(path);
        if (op != TreeOp.Create)
            Stat(node).WriteTo(output.Take(TreeStat.Size));
    }

    private void ApplySetData(in ApplyContext context, ref ByteReader r, IApplySink sink, ByteWriter? output)
    {
        var path = r.Sized();
        var data = SubRequest.ReadData(ref r, out bool isNull);
        int version = r.Int32();
        int node = Existing(path);

        sink.Changing(node);
        BeforeChange(node);
        if (_quotas.Any)
            _quotas.Changed(path);
        SetData(node, data, isNull ? -1 : data.Length);
        _digest -= StatFingerprint(node);
        ref var side = ref Side(node);
        side.Version = version;
        side.Mzxid = context.Zxid;
        side.Mtime = context.TimeMillis;
        _digest += StatFingerprint(node);

        sink.Event(TreeEvent.DataChanged, path, context.Zxid, _rows[node].Access);
        Done(output, TreeOp.SetData);
        if (output is not null)
            Stat(node).WriteTo(output.Take(TreeStat.Size));
    }

    private void ApplySetAcl(ref ByteReader r, IApplySink sink, ByteWriter? output)
    {
        int node = Existing(r.Sized());
        var acl = r.Sized();
        Meter.Spend(AccessWorkPerByte * acl.Length);
        int aversion = r.Int32();

        sink.Changing(node);
        BeforeChange(node);
        _digest -= StatFingerprint(node);
        int before = _rows[node].Access;
        _rows[node].Access = _access.Intern(acl);
        _access.Release(before);
        Side(node).Aversion = aversion;
        _digest += StatFingerprint(node);

        Done(output, TreeOp.SetAcl);
        if (output is not null)
            Stat(node).WriteTo(output.Take(TreeStat.Size));
    }

    /// <summary>Deletes a node. Its access list is released only after the events are delivered.</summary>
    private void Remove(in ApplyContext context, int node, ReadOnlySpan<byte> path, IApplySink sink)
    {
        int parent = _rows[node].Parent;
        int access = _rows[node].Access;
        if (node == Root || ChildCount(node) != 0)
            throw new InvariantException("Tree.Delete", $"index {context.Index}: the node has children");
        sink.Removing(node);
        sink.Changing(parent);
        BeforeChange(node);
        BeforeChange(parent);
        if (_quotas.Any)
            _quotas.OnDeleted(path);
        Delete(node, path.Length);
        _digest -= StatFingerprint(parent);
        ref var side = ref Side(parent);
        side.Pzxid = Math.Max(side.Pzxid, context.Zxid);
        _digest += StatFingerprint(parent);

        sink.Event(TreeEvent.Deleted, path, context.Zxid, access);
        sink.Event(TreeEvent.ChildrenChanged, TreePaths.EventParent(path), context.Zxid, _rows[parent].Access);
        _access.Release(access);
    }

    private int Existing(ReadOnlySpan<byte> path)
    {
        int node = Find(path);
        if (node == 0)
            throw new InvariantException("Tree.Apply", "a transaction names a node that does not exist");
        return node;
    }

    private static void Done(ByteWriter? output, TreeOp op)
    {
        if (output is null)
            return;
        output.Byte((byte)op);
        output.Int32(0);
    }

    /// <summary>Orders a session's nodes for deletion: by creation, then by path.</summary>
    private int CompareAge(int x, int y)
    {
        Meter.Spend(Work.Visit);
        int age = _rows[x].Czxid.CompareTo(_rows[y].Czxid);
        if (age != 0 || x == y)
            return age;
        if (_rows[x].Parent == _rows[y].Parent)
            return Name(x).SequenceCompareTo(Name(y));
        _comparedPath.Clear();
        WritePath(x, _comparedPath);
        return _comparedPath.Written.SequenceCompareTo(ScratchPath(y));
    }
}
