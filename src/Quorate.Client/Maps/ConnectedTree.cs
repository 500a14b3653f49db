using System.Runtime.CompilerServices;

namespace Quorate.Client;

/// <summary>Implements a tree as a map of paths, sorted so that each path is directly followed by its descendants.</summary>
internal sealed class ConnectedTree<T>(PartitionClient client, DataRows rows) : QuorateTree<T>
{
    private const int PageRows = 64;
    private readonly ConnectedMap<string, T> _map = new(client, rows, PathKeys.Instance, KeyRange.All);

    public override string Name => rows.Name;

    public override QuorateTree<T> FencedBy(Fence fence) => new ConnectedTree<T>(client, rows.FencedBy(fence));

    public override QuorateTree<T> WithReads(ReadConsistency consistency) => new ConnectedTree<T>(client, rows.WithReads(consistency));

    public override QuorateTree<T> WithTimeout(TimeSpan timeout) => new ConnectedTree<T>(client, rows.WithTimeout(timeout));

    public override Task DeleteAsync(CancellationToken cancellationToken = default) => _map.DeleteAsync(cancellationToken);

    public override async Task<Versioned<T>?> GetAsync(string path, CancellationToken cancellationToken = default) =>
        await _map.GetAsync(path, cancellationToken).ConfigureAwait(false);

    public override Task<long> SetAsync(string path, T value, CancellationToken cancellationToken = default) =>
        _map.SetAsync(path, value, cancellationToken);

    public override Task<long?> TryUpdateAsync(string path, T value, long version, CancellationToken cancellationToken = default) =>
        _map.TryUpdateAsync(path, value, version, cancellationToken);

    public override async Task<bool> RemoveAsync(string path, CancellationToken cancellationToken = default)
    {
        var all = KeyRange.WithPrefix(PathKeys.Bytes(path));
        return await rows.RemoveAsync(all.First, all.End, "remove", cancellationToken).ConfigureAwait(false) > 0;
    }

    public override IAsyncEnumerable<MapChange<string, T>> WatchAsync(string path, CancellationToken cancellationToken = default) =>
        Subtree(path).WatchAsync(cancellationToken);

    public override IAsyncEnumerable<WatchEvent<MapChange<string, T>>> WatchEventsAsync(
        string path,
        WatchPosition? after = null,
        CancellationToken cancellationToken = default
    ) => Subtree(path).WatchEventsAsync(after, cancellationToken);

    private ConnectedMap<string, T> Subtree(string path) => new(client, rows, PathKeys.Instance, KeyRange.WithPrefix(PathKeys.Bytes(path)));

    public override async IAsyncEnumerable<Entry<string, T?>> ReadChildrenAsync(
        string path,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        byte[] parent = PathKeys.Bytes(path);
        var page = new List<(byte[] Child, Entry<string, T?> Entry)>();
        byte[] last = [];
        var view = rows.InThisCluster();
        var rest = KeyRange.WithPrefix(parent) with { First = [.. parent, 1] }; // a name has at least one byte, and none is 0
        while (rest is not null)
        {
            page.Clear();
            rest = await RowPages
                .ReadPageAsync(view, rest, withValues: true, PageRows, "read_children", Read, page, cancellationToken)
                .ConfigureAwait(false);
            foreach (var (child, entry) in page)
            {
                if (child.AsSpan().SequenceEqual(last))
                    continue; // a descendant of the previous child
                last = child;
                yield return entry;
            }
            if (rest is not null)
                rest = rest.From([.. last[..^1], 1]); // skip the rest of this child's subtree
        }

        (byte[] Child, Entry<string, T?> Entry) Read(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
        {
            var child = key[..(parent.Length + key[parent.Length..].IndexOf((byte)0) + 1)];
            string at = PathKeys.Instance.Read(child);
            if (child.Length < key.Length)
                return (child.ToArray(), new(at, default, 0));
            return (child.ToArray(), new(at, default, version) { Decoded = rows.Values.Read<T?, string>(value, rows, "path", at) });
        }
    }
}

/// <summary>
/// Encodes a path as the UTF-8 of each segment followed by a zero byte, so that a path's descendants sort directly after it. A slash would
/// not work as the separator, because "/a-b" sorts before "/a/b".
/// </summary>
internal sealed class PathKeys() : KeyFormat<string>(default(Wire.KeyFamily))
{
    public static readonly PathKeys Instance = new();
    private static readonly KeyFormat<string> s_text = KeyFormats.Of<string>();

    public override IComparer<string> Order => s_text.Order;

    public static byte[] Bytes(string path) => Instance.BytesOf(path);

    public override void Write(string key, ByteWriter into)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (key == "/")
            return;
        bool isPath = key.StartsWith('/') && !key.EndsWith('/') && !key.Contains('\0') && !key.Contains("//", StringComparison.Ordinal);
        if (!isPath)
            throw new ArgumentException($"\"{key}\" is not a valid path. Use a path such as \"/eu/berlin\".", nameof(key));
        int start = into.Length;
        s_text.Write(key[1..], into);
        into.WrittenMutable[start..].Replace((byte)'/', (byte)0);
        into.Byte(0);
    }

    public override string Read(ReadOnlySpan<byte> key) => key.IsEmpty ? "/" : "/" + s_text.Read(key[..^1]).Replace('\0', '/');

    public override string ReadFirst(ReadOnlySpan<byte> keys, out int length) =>
        throw new NotSupportedException("A path must be the last part of a key.");
}
