using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using Quorate.Kernel.Typed;

namespace Quorate.Client.Shell;

[Experimental("QUORATE001")]
internal sealed class ConnectedGossip(ConnectedClient client, string name, GossipLine line) : QuorateGossip
{
    public override string Name => name;

    public GossipLine Line => line;

    public ConnectedClient Client => client;

    public override GossipMap<TKey, TValue> GetMap<TKey, TValue>(string name) =>
        new ConnectedGossipMap<TKey, TValue>(new GossipRows(this, PrimitiveKind.Map, name));

    public override GossipSet<T> GetSet<T>(string name) => new ConnectedGossipSet<T>(new GossipRows(this, PrimitiveKind.Set, name));

    public override GossipCounter GetCounter(string name) => new ConnectedGossipCounter(new GossipRows(this, PrimitiveKind.Counter, name));

    public override GossipRegister<T> GetRegister<T>(string name) =>
        new ConnectedGossipRegister<T>(new ConnectedGossipMap<string, T>(new GossipRows(this, PrimitiveKind.Variable, name)));

    public override GossipFlag GetFlag(string name) => new ConnectedGossipFlag(new GossipRows(this, PrimitiveKind.Barrier, name));
}

/// <summary>The entries of one name.</summary>
[Experimental("QUORATE001")]
internal sealed partial class GossipRows
{
    private const int Page = 1_000;
    private readonly ConnectedGossip _group;
    private readonly PrimitiveKind _kind;
    private readonly byte[] _name;
    private readonly DataRows _values;

    public GossipRows(ConnectedGossip group, PrimitiveKind kind, string name)
    {
        (_group, _kind, _name) = (group, kind, Encoding.UTF8.GetBytes(name));
        _values = new DataRows(group.Client.Own.Of(name), kind, name); // which looks at the name, too
    }

    public byte[] BytesOf<T>(T value) => _values.Client.BytesOf(_values, value);

    public T Read<T>(ReadOnlySpan<byte> value)
    {
        var bytes = new ByteWriter(value.Length);
        bytes.Bytes(value);
        return _group.Client.Values.Read<T>(bytes, bytes.Written);
    }

    public Task<byte[]> AskAsync(GossipFrame frame, byte[] key, Action<ByteWriter>? rest, CancellationToken cancellationToken) =>
        _group.Line.AskAsync(frame, w =>
        {
            w.Byte((byte)_kind);
            w.Sized(_name);
            w.Sized(key);
            rest?.Invoke(w);
        }, mayRepeat: frame != GossipFrame.Add, cancellationToken);

    /// <summary>The siblings of one entry.</summary>
    public async Task<byte[]> ReadAsync(byte[] key, CancellationToken cancellationToken) =>
        new ByteReader(await AskAsync(GossipFrame.Read, key, null, cancellationToken).ConfigureAwait(false)).Sized().ToArray();

    public async Task<Seen<T>?> SeeAsync<T>(byte[] key, CancellationToken cancellationToken) =>
        SeenOf<T>(await ReadAsync(key, cancellationToken).ConfigureAwait(false));

    public Seen<T>? SeenOf<T>(ReadOnlySpan<byte> siblings)
    {
        var all = new List<(long Stamp, T Value)>();
        var dots = new ByteWriter(64);
        for (var r = new ByteReader(siblings); !r.AtEnd && r.Ok;)
        {
            dots.Bytes(r.Bytes(16));
            all.Add((r.Int64(), Read<T>(r.Sized())));
        }
        return all.Count == 0 ? null : new Seen<T>([.. all.OrderByDescending(static v => v.Stamp).Select(static v => v.Value)],
            dots.Written.ToArray());
    }

    public Task ChangeAsync(byte[] key, byte[]? value, byte[]? over, CancellationToken cancellationToken) =>
        AskAsync(value is null ? GossipFrame.Remove : GossipFrame.Write, key, w =>
        {
            if (value is not null) w.Sized(value);
            w.Bool(over is not null);
            w.Int32((over?.Length ?? 0) / 16);
            w.Bytes(over);
        }, cancellationToken);

    /// <summary>Each entry's key and siblings.</summary>
    public async IAsyncEnumerable<(byte[] Key, byte[] Siblings)> ListAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        byte[] from = [];
        for (bool more = true; more;)
        {
            byte[] answer = await AskAsync(GossipFrame.List, from, static w => w.Int32(Page), cancellationToken).ConfigureAwait(false);
            var page = ReadPage(answer, out more);
            foreach (var entry in page) yield return entry;
            if (page.Count > 0) from = [.. page[^1].Key, 0];
        }
    }

    private static List<(byte[] Key, byte[] Siblings)> ReadPage(byte[] answer, out bool more)
    {
        var r = new ByteReader(answer);
        var page = new List<(byte[] Key, byte[] Siblings)>();
        for (int left = r.Count(2 * sizeof(int)); left > 0; left--) page.Add((r.Sized().ToArray(), r.Sized().ToArray()));
        more = r.Bool() && r.Ok;
        return page;
    }
}

[Experimental("QUORATE001")]
internal sealed class ConnectedGossipMap<TKey, TValue>(GossipRows rows) : GossipMap<TKey, TValue> where TKey : notnull
{
    private readonly KeyFormat<TKey> _keys = KeyFormats.Of<TKey>();

    public override Task<Seen<TValue>?> SeeAsync(TKey key, CancellationToken cancellationToken = default) =>
        rows.SeeAsync<TValue>(KeyOf(key), cancellationToken);

    public override async IAsyncEnumerable<KeyValuePair<TKey, Seen<TValue>>> SeeAllAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var (key, siblings) in rows.ListAsync(cancellationToken).ConfigureAwait(false))
            yield return new(_keys.Read(key), rows.SeenOf<TValue>(siblings)!);
    }

    public override async IAsyncEnumerable<KeyValuePair<TKey, Seen<TValue>?>> WatchAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var (key, siblings) in rows.WatchAsync(cancellationToken).ConfigureAwait(false))
            yield return new(_keys.Read(key), rows.SeenOf<TValue>(siblings));
    }

    public async IAsyncEnumerable<Seen<TValue>?> FollowAsync(TKey key, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (byte[] siblings in rows.FollowAsync(KeyOf(key), cancellationToken).ConfigureAwait(false))
            yield return rows.SeenOf<TValue>(siblings);
    }

    public override Task PutAsync(TKey key, TValue value, Seen<TValue>? over = null, CancellationToken cancellationToken = default) =>
        rows.ChangeAsync(KeyOf(key), rows.BytesOf(value), over?.Dots, cancellationToken);

    public override Task RemoveAsync(TKey key, Seen<TValue>? over = null, CancellationToken cancellationToken = default) =>
        rows.ChangeAsync(KeyOf(key), null, over?.Dots, cancellationToken);

    public override async Task<TValue?> MergeAsync(
        TKey key, Func<IReadOnlyList<TValue>, TValue> merge, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(merge);
        var seen = await SeeAsync(key, cancellationToken).ConfigureAwait(false);
        if (seen is null or { Values.Count: 1 }) return seen is null ? default : seen.Newest;
        var merged = merge(seen.Values);
        await PutAsync(key, merged, seen, cancellationToken).ConfigureAwait(false);
        return merged;
    }

    private byte[] KeyOf(TKey key)
    {
        var bytes = new ByteWriter(32);
        _keys.Write(key, bytes);
        return bytes.Written.ToArray();
    }
}

[Experimental("QUORATE001")]
internal sealed class ConnectedGossipSet<T>(GossipRows rows) : GossipSet<T> where T : notnull
{
    private readonly KeyFormat<T>? _keys = KeyFormats.Find<T>();

    public override Task AddAsync(T item, CancellationToken cancellationToken = default) =>
        rows.ChangeAsync(KeyOf(item), [], null, cancellationToken);

    public override Task RemoveAsync(T item, CancellationToken cancellationToken = default) =>
        rows.ChangeAsync(KeyOf(item), null, null, cancellationToken);

    public override async Task<bool> SeesAsync(T item, CancellationToken cancellationToken = default) =>
        (await rows.ReadAsync(KeyOf(item), cancellationToken).ConfigureAwait(false)).Length > 0;

    public override async IAsyncEnumerable<T> SeeAllAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var (key, _) in rows.ListAsync(cancellationToken).ConfigureAwait(false))
            yield return ItemOf(key);
    }

    public override async IAsyncEnumerable<KeyValuePair<T, bool>> WatchAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var (key, siblings) in rows.WatchAsync(cancellationToken).ConfigureAwait(false))
            yield return new(ItemOf(key), siblings.Length > 0);
    }

    private T ItemOf(byte[] key) => _keys is not null ? _keys.Read(key) : rows.Read<T>(key);

    private byte[] KeyOf(T item)
    {
        if (_keys is null) return rows.BytesOf(item);
        var bytes = new ByteWriter(32);
        _keys.Write(item, bytes);
        return bytes.Written.ToArray();
    }
}

[Experimental("QUORATE001")]
internal sealed class ConnectedGossipCounter(GossipRows rows) : GossipCounter
{
    public override async Task<long> AddAsync(long amount, CancellationToken cancellationToken = default) => new ByteReader(
        await rows.AskAsync(GossipFrame.Add, [], w => w.Int64(amount), cancellationToken).ConfigureAwait(false)).Int64();

    public override async Task<long> SeeAsync(CancellationToken cancellationToken = default) =>
        SumOf(await rows.ReadAsync([], cancellationToken).ConfigureAwait(false));

    public override IAsyncEnumerable<long> FollowAsync(CancellationToken cancellationToken = default) =>
        rows.FollowAsync(SumOf, cancellationToken);

    private static long SumOf(byte[] siblings) => GossipCounters.Value(siblings);
}

[Experimental("QUORATE001")]
internal sealed class ConnectedGossipRegister<T>(ConnectedGossipMap<string, T> map) : GossipRegister<T>
{
    public override Task<Seen<T>?> SeeAsync(CancellationToken cancellationToken = default) => map.SeeAsync("", cancellationToken);

    public override IAsyncEnumerable<Seen<T>?> FollowAsync(CancellationToken cancellationToken = default) =>
        map.FollowAsync("", cancellationToken);

    public override Task PutAsync(T value, Seen<T>? over = null, CancellationToken cancellationToken = default) =>
        map.PutAsync("", value, over, cancellationToken);
}

[Experimental("QUORATE001")]
internal sealed class ConnectedGossipFlag(GossipRows rows) : GossipFlag
{
    public override Task RaiseAsync(CancellationToken cancellationToken = default) => rows.ChangeAsync([], [], null, cancellationToken);

    public override Task LowerAsync(CancellationToken cancellationToken = default) => rows.ChangeAsync([], null, null, cancellationToken);

    public override async Task<bool> SeeAsync(CancellationToken cancellationToken = default) =>
        (await rows.ReadAsync([], cancellationToken).ConfigureAwait(false)).Length > 0;

    public override IAsyncEnumerable<bool> FollowAsync(CancellationToken cancellationToken = default) =>
        rows.FollowAsync(static siblings => siblings.Length > 0, cancellationToken);
}
