using System.Runtime.CompilerServices;
using System.Text;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Reads and writes the entries of one gossip primitive.</summary>
internal sealed partial class GossipRows
{
    private const int Page = 1_000;
    private readonly ConnectedGossip _group;
    private readonly PrimitiveKind _kind;
    private readonly byte[] _name;

    public GossipRows(ConnectedGossip group, PrimitiveKind kind, string name)
    {
        _group = group;
        _kind = kind;
        _name = Encoding.UTF8.GetBytes(name);
        Primitive = new DataRows(group.Client.DefaultGroup.PartitionOf(name), kind, name); // also validates the name
    }

    /// <summary>Gets the object that converts and names the keys and values. No call goes through it.</summary>
    public DataRows Primitive { get; }

    public Task<byte[]> SendAsync(
        GossipFrame frame,
        byte[] key,
        Action<ByteWriter>? rest,
        CancellationToken cancellationToken,
        bool isWatching = false
    )
    {
        var w = new ByteWriter();
        w.Byte((byte)_kind);
        w.Sized(_name);
        w.Sized(key);
        rest?.Invoke(w);
        return _group.SendAsync(frame, w.Written.ToArray(), isWatching, cancellationToken);
    }

    /// <summary>Reads the siblings of one entry.</summary>
    public async Task<byte[]> ReadAsync(byte[] key, CancellationToken cancellationToken, bool isWatching = false) =>
        new ByteReader(await SendAsync(GossipFrame.Read, key, null, cancellationToken, isWatching).ConfigureAwait(false)).Sized().ToArray();

    public Seen<T>? SeenOf<T, TKey>(TKey key, ReadOnlySpan<byte> siblings)
    {
        var all = new List<(long Stamp, Decoded<T> Value)>();
        var dots = new ByteWriter(64);
        for (var r = new ByteReader(siblings); !r.AtEnd && r.Ok; )
        {
            dots.Bytes(r.Bytes(16));
            all.Add((r.Int64(), Primitive.Values.Read<T, TKey>(r.Sized(), Primitive, "key", key)));
        }
        var values = DecodedList<T>.Of([.. all.OrderByDescending(static v => v.Stamp).Select(static v => v.Value)]);
        return all.Count == 0 ? null : new Seen<T>(values, dots.Written.ToArray());
    }

    public Task ChangeAsync(byte[] key, byte[]? value, byte[]? over, CancellationToken cancellationToken) =>
        SendAsync(
            value is null ? GossipFrame.Remove : GossipFrame.Write,
            key,
            w =>
            {
                if (value is not null)
                    w.Sized(value);
                w.Bool(over is not null);
                w.Int32((over?.Length ?? 0) / 16);
                w.Bytes(over);
            },
            cancellationToken
        );

    public async IAsyncEnumerable<(byte[] Key, byte[] Siblings)> ListAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken,
        bool isWatching = false
    )
    {
        byte[] from = [];
        for (bool more = true; more; )
        {
            (var page, more) = await ListPageAsync(from, Page, cancellationToken, isWatching).ConfigureAwait(false);
            foreach (var entry in page)
                yield return entry;
            if (page.Count > 0)
                from = [.. page[^1].Key, 0];
        }
    }

    /// <summary>Reads entries from a key on, with one request. A page of large entries has fewer than the limit.</summary>
    public async Task<(List<(byte[] Key, byte[] Siblings)> Entries, bool HasMore)> ListPageAsync(
        byte[] from,
        int limit,
        CancellationToken cancellationToken,
        bool isWatching = false
    )
    {
        byte[] answer = await SendAsync(GossipFrame.List, from, w => w.Int32(limit), cancellationToken, isWatching).ConfigureAwait(false);
        return (ReadPage(answer, out bool more), more);
    }

    private static List<(byte[] Key, byte[] Siblings)> ReadPage(byte[] answer, out bool more)
    {
        var r = new ByteReader(answer);
        var page = new List<(byte[] Key, byte[] Siblings)>();
        for (int left = r.Count(2 * sizeof(int)); left > 0; left--)
            page.Add((r.Sized().ToArray(), r.Sized().ToArray()));
        more = r.Bool() && r.Ok;
        return page;
    }
}
