using System.Runtime.CompilerServices;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Creates the primitives of a gossip group.</summary>
internal sealed class ConnectedGossip(ConnectedClient client, string name) : QuorateGossip
{
    public override string Name => name;

    /// <summary>Gets how long a member may wait for a change: half of the time after which it counts as hanging.</summary>
    public int WatchMillis => (int)client.SessionTimeout.TotalMilliseconds / 6;

    /// <inheritdoc cref="GossipClientConnection.SendAsync"/>
    public async Task<byte[]> SendAsync(GossipFrame kind, byte[] arguments, bool isWatching, CancellationToken cancellationToken)
    {
        while (true)
        {
            GossipClientConnection? connection = null;
            try
            {
                connection = client.GetGossipConnection(name);
                return await connection.SendAsync(kind, arguments, isWatching, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (isWatching && client.Outlasts(failure))
            {
                await ClientShortage.PauseAsync(cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                connection?.EndUse();
            }
        }
    }

    public ConnectedClient Client => client;

    public override IAsyncEnumerable<PrimitiveInfo> ListPrimitivesAsync(
        string prefix = "",
        QuoratePrimitiveKind? kind = null,
        CancellationToken cancellationToken = default
    ) => new PrimitivePages(client, Name, isKnownGossip: true).ReadAsync(prefix, kind, cancellationToken);

    public override Task<bool> DeletePrimitiveAsync(
        QuoratePrimitiveKind kind,
        string name,
        CancellationToken cancellationToken = default
    ) => PrimitiveDeletion.RunAsync(this, kind, name, cancellationToken);

    public override GossipMap<TKey, TValue> GetMap<TKey, TValue>(string name) => GetMap<TKey, TValue>(name, KeyFormats.Of<TKey>());

    public GossipMap<TKey, TValue> GetMap<TKey, TValue>(string name, KeyFormat<TKey> keys)
        where TKey : notnull => new ConnectedGossipMap<TKey, TValue>(new GossipRows(this, PrimitiveKind.Map, name), keys);

    public override GossipSet<T> GetSet<T>(string name) => new ConnectedGossipSet<T>(new GossipRows(this, PrimitiveKind.Set, name));

    public override GossipCounter GetCounter(string name) => new ConnectedGossipCounter(new GossipRows(this, PrimitiveKind.Counter, name));

    public override GossipRegister<T> GetRegister<T>(string name) =>
        new ConnectedGossipRegister<T>(new(new GossipRows(this, PrimitiveKind.Variable, name), KeyFormats.Of<string>()));

    public override GossipFlag GetFlag(string name) => new ConnectedGossipFlag(new GossipRows(this, PrimitiveKind.Barrier, name));
}

/// <summary>A gossip map, with one entry per key.</summary>
internal sealed class ConnectedGossipMap<TKey, TValue>(GossipRows rows, KeyFormat<TKey> keys) : GossipMap<TKey, TValue>
    where TKey : notnull
{
    public override async Task<Seen<TValue>?> SeeAsync(TKey key, CancellationToken cancellationToken = default) =>
        rows.SeenOf<TValue, TKey>(key, await rows.ReadAsync(keys.BytesOf(key), cancellationToken).ConfigureAwait(false));

    public override IAsyncEnumerable<KeyValuePair<TKey, Seen<TValue>>> SeeAllAsync(CancellationToken cancellationToken = default) =>
        ListAsync(cancellationToken).ReadableFirst();

    public override async IAsyncEnumerable<KeyValuePair<TKey, Seen<TValue>?>> WatchAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        await foreach (var (stored, siblings) in rows.WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            var read = rows.Primitive.ReadKey(keys, stored);
            if (read.TryGet(out var key))
                yield return new(key, rows.SeenOf<TValue, TKey>(key, siblings));
            else
                rows.Primitive.Client.LogSkipped(read.Error!);
        }
    }

    public async IAsyncEnumerable<Seen<TValue>?> FollowAsync(TKey key, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (byte[] siblings in rows.FollowAsync(keys.BytesOf(key), cancellationToken).ConfigureAwait(false))
            yield return rows.SeenOf<TValue, TKey>(key, siblings);
    }

    public override Task PutAsync(TKey key, TValue value, Seen<TValue>? over = null, CancellationToken cancellationToken = default)
    {
        var values = rows.Primitive.Values;
        var (stored, written) = (keys.BytesOf(key), values.BytesOf(value));
        return values.MayDropProperties<TValue, TKey>(rows.Primitive, key) ? CheckAndWriteAsync() : WriteAsync();

        Task WriteAsync() => rows.ChangeAsync(stored, written, over?.Dots, cancellationToken);

        async Task<IReadOnlyList<byte[]>> ReadAsync() =>
            rows.SeenOf<byte[], TKey>(key, await rows.ReadAsync(stored, cancellationToken).ConfigureAwait(false))?.Values ?? [];

        async Task CheckAndWriteAsync()
        {
            await values.CheckOverwriteAsync<TValue, TKey>(rows.Primitive, "key", key, ReadAsync).ConfigureAwait(false);
            await WriteAsync().ConfigureAwait(false);
        }
    }

    public override Task RemoveAsync(TKey key, Seen<TValue>? over = null, CancellationToken cancellationToken = default) =>
        rows.ChangeAsync(keys.BytesOf(key), null, over?.Dots, cancellationToken);

    public override async Task<TValue?> MergeAsync(
        TKey key,
        Func<IReadOnlyList<TValue>, TValue> merge,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(merge);
        var seen = await SeeAsync(key, cancellationToken).ConfigureAwait(false);
        if (seen is null or { Values.Count: 1 })
            return seen is null ? default : seen.Newest;
        var merged = merge(seen.Values);
        await PutAsync(key, merged, seen, cancellationToken).ConfigureAwait(false);
        return merged;
    }

    private async IAsyncEnumerable<Decoded<KeyValuePair<TKey, Seen<TValue>>>> ListAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await foreach (var (stored, siblings) in rows.ListAsync(cancellationToken).ConfigureAwait(false))
        {
            var read = rows.Primitive.ReadKey(keys, stored);
            yield return read.TryGet(out var key)
                ? new(new(key, rows.SeenOf<TValue, TKey>(key, siblings)!))
                : Decoded<KeyValuePair<TKey, Seen<TValue>>>.Failed(read.Error!);
        }
    }
}

/// <summary>A gossip set, whose items are the keys of entries with empty values.</summary>
internal sealed class ConnectedGossipSet<T>(GossipRows rows) : GossipSet<T>
    where T : notnull
{
    private readonly ItemFormat<T> _items = new(rows.Primitive);

    public override Task AddAsync(T item, CancellationToken cancellationToken = default) =>
        rows.ChangeAsync(_items.BytesOf(item), [], null, cancellationToken);

    public override async Task RemoveAsync(T item, CancellationToken cancellationToken = default)
    {
        byte[] key = _items.BytesOf(item);
        foreach (byte[] stored in await FindOlderAsync(key, cancellationToken).ConfigureAwait(false))
            await rows.ChangeAsync(stored, null, null, cancellationToken).ConfigureAwait(false);
        await rows.ChangeAsync(key, null, null, cancellationToken).ConfigureAwait(false);
    }

    public override async Task<bool> SeesAsync(T item, CancellationToken cancellationToken = default) =>
        (await rows.ReadAsync(_items.BytesOf(item), cancellationToken).ConfigureAwait(false)).Length > 0;

    public override IAsyncEnumerable<T> SeeAllAsync(CancellationToken cancellationToken = default) =>
        ListAsync(cancellationToken).ReadableFirst();

    public override async IAsyncEnumerable<KeyValuePair<T, bool>> WatchAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        await foreach (var (key, siblings) in rows.WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            var read = _items.Read(key);
            if (read.TryGet(out var item))
                yield return new(item, siblings.Length > 0);
            else
                rows.Primitive.Client.LogSkipped(read.Error!);
        }
    }

    private async IAsyncEnumerable<Decoded<T>> ListAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var (key, _) in rows.ListAsync(cancellationToken).ConfigureAwait(false))
            yield return _items.Read(key);
    }

    /// <summary>Finds the older encodings of an item, unless it is stored in today's.</summary>
    private async Task<List<byte[]>> FindOlderAsync(byte[] key, CancellationToken cancellationToken)
    {
        var found = new List<byte[]>();
        try
        {
            if (!_items.HasOlderEncodings || (await rows.ReadAsync(key, cancellationToken).ConfigureAwait(false)).Length > 0)
                return found;
            await foreach (var (stored, _) in rows.ListAsync(cancellationToken).ConfigureAwait(false))
                if (_items.IsOlderEncoding(stored, key))
                    found.Add(stored);
            return found;
        }
        catch (QuorateNotAllowedException)
        {
            return found; // a user who may only write cannot have read an older item either
        }
    }
}

/// <summary>A gossip counter: one entry whose siblings are summed.</summary>
internal sealed class ConnectedGossipCounter(GossipRows rows) : GossipCounter
{
    public override async Task<long> AddAsync(long amount, CancellationToken cancellationToken = default) =>
        new ByteReader(await rows.SendAsync(GossipFrame.Add, [], w => w.Int64(amount), cancellationToken).ConfigureAwait(false)).Int64();

    public override async Task<long> SeeAsync(CancellationToken cancellationToken = default) =>
        GossipCounters.Value(await rows.ReadAsync([], cancellationToken).ConfigureAwait(false));

    public override IAsyncEnumerable<long> FollowAsync(CancellationToken cancellationToken = default) =>
        rows.FollowAsync(static siblings => GossipCounters.Value(siblings), cancellationToken);
}

/// <summary>A gossip register: a map with only the empty key.</summary>
internal sealed class ConnectedGossipRegister<T>(ConnectedGossipMap<string, T> map) : GossipRegister<T>
{
    public override Task<Seen<T>?> SeeAsync(CancellationToken cancellationToken = default) => map.SeeAsync("", cancellationToken);

    public override IAsyncEnumerable<Seen<T>?> FollowAsync(CancellationToken cancellationToken = default) =>
        map.FollowAsync("", cancellationToken);

    public override Task PutAsync(T value, Seen<T>? over = null, CancellationToken cancellationToken = default) =>
        map.PutAsync("", value, over, cancellationToken);
}

/// <summary>A gossip flag: one entry that exists while the flag is enabled.</summary>
internal sealed class ConnectedGossipFlag(GossipRows rows) : GossipFlag
{
    public override Task RaiseAsync(CancellationToken cancellationToken = default) => rows.ChangeAsync([], [], null, cancellationToken);

    public override Task LowerAsync(CancellationToken cancellationToken = default) => rows.ChangeAsync([], null, null, cancellationToken);

    public override async Task<bool> SeeAsync(CancellationToken cancellationToken = default) =>
        (await rows.ReadAsync([], cancellationToken).ConfigureAwait(false)).Length > 0;

    public override IAsyncEnumerable<bool> FollowAsync(CancellationToken cancellationToken = default) =>
        rows.FollowAsync(static siblings => siblings.Length > 0, cancellationToken);
}
