using System.Globalization;
using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>
/// Implements <c>hash</c>: the tree's digest at every 128th zxid. Members must report the same digest for the same zxid; the values differ
/// from ZooKeeper's. The end of a transaction is not signaled, so a digest is taken just before the next change.
/// </summary>
internal sealed class Digests(DataTree tree)
{
    private const int Every = 128,
        Kept = 1024;
    private const long Unknown = -1;
    private readonly Queue<(long Zxid, ulong Digest)> _log = new();

    /// <summary>The zxid of the last change to the tree, and the newest zxid in the digest log.</summary>
    private long _changed = Unknown,
        _newest;

    /// <summary>Called before a change by this transaction. All earlier transactions are applied.</summary>
    public void Changing(long zxid)
    {
        if (zxid == _changed)
            return;
        Take(zxid - 1);
        _changed = zxid;
    }

    /// <summary>Called when the tree may be replaced, after which the time of its last change is unknown.</summary>
    public void Forget() => _changed = Unknown;

    /// <summary>Returns the output, given the last applied zxid.</summary>
    public string Text(long zxid)
    {
        Take(zxid);
        var text = new StringBuilder();
        foreach (var (at, digest) in _log)
            text.Append(CultureInfo.InvariantCulture, $"{at:x}: {(long)digest}\n");
        return text.ToString();
    }

    /// <summary>Records the current digest for the latest multiple of 128, if the tree has not changed since that zxid.</summary>
    private void Take(long upTo)
    {
        long at = upTo & -Every;
        if (_changed == Unknown || at < _changed || at <= _newest || (uint)at == 0)
            return;
        if (_log.Count == Kept)
            _log.Dequeue();
        _log.Enqueue((at, tree.Digest));
        _newest = at;
    }
}
