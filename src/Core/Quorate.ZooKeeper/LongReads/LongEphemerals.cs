using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>Answers getEphemerals in slices.</summary>
internal sealed class LongEphemerals(DataTree tree) : LongAnswer
{
    private readonly RowList _list = new(tree);
    private bool _begun;

    public override long HeldBytes => _list.HeldBytes;
    public override long? ObservedSession => _list.Session;

    public void Begin(long session, ReadOnlySpan<byte> prefix) => _list.BeginEphemerals(session, prefix, Zxid);

    public override bool WriteSlice(DataTree tree, ByteWriter output, ref long left)
    {
        if (!_begun)
        {
            if (!_list.Gather(ref left))
                return false;
            IsTooLong = _list.Bytes + 20 > int.MaxValue;
            if (IsTooLong)
                return false;
            _begun = true;
            output.JuteInt((int)_list.Bytes + 20);
            output.ReplyHeader(Xid, Zxid, ErrorCode.Ok);
            output.JuteInt(_list.Count);
        }
        return _list.Write(output, ref left);
    }

    public override void Removing(DataTree tree, int row) => _list.RemovingEphemeral(row);
}
