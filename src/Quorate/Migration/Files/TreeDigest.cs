using System.Text;

namespace Quorate.Migration.Files;

/// <summary>A digest that ZooKeeper stored for the state after a zxid, and its location.</summary>
internal readonly record struct RecordedDigest(string File, long Offset, long Zxid, int Version, long Value);

/// <summary>The state of a node's CRC after path and data, for the two common default character sets of a JVM.</summary>
internal readonly record struct NodeDigest(bool IsCovered, uint Utf8, uint UsAscii)
{
    public static NodeDigest Of(ReadOnlySpan<byte> path, ReadOnlySpan<byte> data)
    {
        if (!ZooKeeperDigest.Covers(path))
            return default;
        uint utf8 = ZooKeeperDigest.Begin(path, data);
        if (Ascii.IsValid(path))
            return new NodeDigest(true, utf8, utf8);
        return new NodeDigest(true, utf8, ZooKeeperDigest.Begin(Encoding.ASCII.GetBytes(Encoding.UTF8.GetString(path)), data));
    }
}

/// <summary>Maintains the digest of a tree and compares it with ZooKeeper's (zookeeper-files.md §5).</summary>
internal sealed class TreeDigest
{
    /// <summary>The default character sets of JVMs before version 18 on Windows and in legacy Unix locales.</summary>
    private static readonly int[] s_codePages =
    [
        874,
        932,
        936,
        949,
        950,
        .. Enumerable.Range(1250, 9),
        20866,
        .. Enumerable.Range(28591, 9),
        28605,
        51932,
        54936,
    ];

    private long _utf8;
    private long _usAscii;
    private long _lastRecorded;
    private RecordedDigest? _firstMismatch;
    private string? _explanation;

    /// <summary>Gets whether the latest comparison matched.</summary>
    public bool IsVerified { get; private set; }

    public void Add(in ImageRow row) => Change(row, 1);

    public void Remove(in ImageRow row) => Change(row, -1);

    /// <summary>Notes why a healthy server's digests can differ from here until the next match.</summary>
    public void ExpectMismatch(string explanation)
    {
        if (_firstMismatch is null)
            _explanation = explanation;
    }

    public void Compare(in RecordedDigest recorded)
    {
        if (recorded.Version != ZooKeeperDigest.Version)
            return;
        IsVerified = recorded.Value == _utf8 || recorded.Value == _usAscii;
        _lastRecorded = recorded.Value;
        if (IsVerified)
        {
            _firstMismatch = null;
            _explanation = null;
        }
        else
            _firstMismatch ??= recorded;
    }

    /// <summary>Reports a mismatch that lasted to the end. A digest covers the whole tree, so a later match clears earlier ones.</summary>
    public void Conclude(ImageTree tree, List<string> warnings)
    {
        if (_firstMismatch is not { } first)
            return;
        IsVerified = MatchesInAnotherCharacterSet(tree);
        if (IsVerified)
            return;
        string reason = $"the data does not match ZooKeeper's digest from zxid 0x{first.Zxid:x} on";
        if (_explanation is null)
        {
            throw new ZooKeeperFileException(
                first.File,
                first.Offset,
                reason,
                "A healthy ZooKeeper records wrong digests after a create request with the container flag, so let it commit one more write "
                    + "while it is otherwise idle, and try again. If the error remains, a log is missing, or this server diverged from its "
                    + $"leader. {ZooKeeperFileException.CopyAdvice}"
            );
        }
        warnings.Add($"In {first.File} at offset {first.Offset}, {reason}. A healthy ZooKeeper can cause this, because {_explanation}.");
    }

    private bool MatchesInAnotherCharacterSet(ImageTree tree)
    {
        int[] nonAscii = [.. tree.Nodes.Where(node => tree[node].Digest.Utf8 != tree[node].Digest.UsAscii)];
        long ofAscii = _utf8 - nonAscii.Sum(node => ZooKeeperDigest.Finish(tree[node].Digest.Utf8, tree[node].Stat));
        return nonAscii.Length > 0
            && s_codePages
                .Select(EncodingOf)
                .Any(encoding =>
                    _lastRecorded - ofAscii
                    == nonAscii.Sum(node => ZooKeeperDigest.Of(encoding.GetBytes(tree.PathOf(node)), tree.DataOf(node), tree[node].Stat))
                );
    }

    private static Encoding EncodingOf(int codePage) =>
        CodePagesEncodingProvider.Instance.GetEncoding(codePage, EncoderFallback.ReplacementFallback, DecoderFallback.ReplacementFallback)
        ?? Encoding.GetEncoding(codePage, EncoderFallback.ReplacementFallback, DecoderFallback.ReplacementFallback);

    private void Change(in ImageRow row, int sign)
    {
        if (!row.Digest.IsCovered)
            return;
        long digest = ZooKeeperDigest.Finish(row.Digest.Utf8, row.Stat);
        _utf8 += sign * digest;
        if (row.Digest.UsAscii != row.Digest.Utf8)
            digest = ZooKeeperDigest.Finish(row.Digest.UsAscii, row.Stat);
        _usAscii += sign * digest;
    }
}
