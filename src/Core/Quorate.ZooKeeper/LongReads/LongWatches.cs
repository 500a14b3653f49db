using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>
/// Answers setWatches and setWatches2 with many paths. Each path is checked against the state during its slice: an earlier change is
/// reported as missed, and a later one fires the watch. Events follow the reply, which carries the zxid at which it began, so another
/// reconnect loses no change.
/// </summary>
internal sealed class LongWatches(ConnectionWatches watches, int lists, ReadOnlySpan<byte> body) : LongAnswer
{
    /// <summary>The budget that restoring a watch consumes, in reply bytes.</summary>
    private const int PathBytes = 256;

    private readonly byte[] _body = body.ToArray();
    private readonly ByteWriter _scratch = new();
    private int _at = 8,
        _list = -1,
        _left;

    public override long HeldBytes => _body.Length;

    public override bool WriteSlice(DataTree tree, ByteWriter output, ref long left)
    {
        var r = new JuteReader(_body);
        long seen = r.Long();
        r.Bytes(_at - 8);
        while (true)
        {
            if (left <= 0)
            {
                _at = r.Position;
                return false;
            }
            if (_left == 0)
            {
                if (++_list == lists)
                    break;
                _left = r.Count(4, out _);
                continue;
            }
            _left--;
            _scratch.Clear();
            var path = r.String(_scratch, out _);
            left -= PathBytes + path.Length;
            watches.Restore(output, _list, path, seen);
        }
        output.HeaderFrame(Xid, Zxid, ErrorCode.Ok);
        return true;
    }
}
