using System.Runtime.CompilerServices;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Implements a map, or a view of a key range, with one row per entry.</summary>
internal sealed partial class ConnectedMap<TKey, TValue>(PartitionClient client, DataRows rows, KeyFormat<TKey> keys, KeyRange range)
    : QuorateMap<TKey, TValue>
    where TKey : notnull
{
    public override string Name => rows.Name;

    public override QuorateMapHistory<TKey, TValue> History => new ConnectedMapHistory<TKey, TValue>(rows, keys, range);

    public PartitionClient Client => client;

    public DataRows Rows => rows;

    /// <summary>Gets what writes report about their keys. Variables and trees use this class too, and report nothing.</summary>
    public KeyFamily Family => rows.Kind == PrimitiveKind.Map ? keys.Family : default;

    // ---- Views

    /// <summary>Gets the view for a read that follows the answer to a command. It shows that command's state or a later one.</summary>
    public ConnectedMap<TKey, TValue> AfterCommand => field ??= new(client, rows.WithReads(ReadConsistency.Session), keys, range);

    /// <inheritdoc cref="DataRows.FailingFast"/>
    public ConnectedMap<TKey, TValue> FailingFast(TimeSpan timeout) => new(client, rows.FailingFast(timeout), keys, range);

    public override QuorateMap<TKey, TValue> FencedBy(Fence fence) =>
        new ConnectedMap<TKey, TValue>(client, rows.FencedBy(fence), keys, range);

    public override QuorateMap<TKey, TValue> WithReads(ReadConsistency consistency) =>
        new ConnectedMap<TKey, TValue>(client, rows.WithReads(consistency), keys, range);

    public override QuorateMap<TKey, TValue> WithTimeout(TimeSpan timeout) =>
        new ConnectedMap<TKey, TValue>(client, rows.WithTimeout(timeout), keys, range);

    public override QuorateMap<TKey, TValue> KeepingTimeToLive() => KeepingTimeToLive(static () => { });

    /// <inheritdoc cref="DataRows.KeepingTtl"/>
    public ConnectedMap<TKey, TValue> KeepingTimeToLive(Action onKept) => new(client, rows.KeepingTtl(onKept), keys, range);

    public override QuorateMap<TKey, TValue> From(TKey first) =>
        new ConnectedMap<TKey, TValue>(client, rows, keys, range.From(keys.BytesOf(first)));

    public override QuorateMap<TKey, TValue> Until(TKey last) =>
        new ConnectedMap<TKey, TValue>(client, rows, keys, range.Until(keys.BytesOf(last)));

    public override QuorateMap<TKey, TValue> Descending() =>
        new ConnectedMap<TKey, TValue>(client, rows, keys, range with { IsBackwards = !range.IsBackwards });

    public override QuorateMapCache<TKey, TValue> CreateCache(MapCacheOptions? options = null) =>
        new ConnectedMapCache<TKey, TValue>(
            new(client, rows.WithReads(ReadConsistency.Linearizable), keys, range),
            keys,
            range,
            options ?? new()
        );

    // ---- One entry

    /// <summary>Gets an entry by its encoded key, and the size of the response.</summary>
    public async Task<(Entry<TKey, TValue>? Entry, int Bytes)> GetWithSizeAsync(TKey key, byte[] encoded)
    {
        var call = rows.Begin();
        call.Get(encoded);
        bool exists = await rows.RunAsync(call, DataOperation.Get, "get", CancellationToken.None).ConfigureAwait(false);
        var read = (exists ? EntryOf(call, key, mayBeUnreadable: false) : null, call.Bytes.Length);
        call.Recycle();
        return read;
    }

    public override Task<Entry<TKey, TValue>?> GetAsync(TKey key, CancellationToken cancellationToken = default) =>
        GetAsync(key, mayBeUnreadable: false, cancellationToken);

    public override async Task<bool> ContainsKeyAsync(TKey key, CancellationToken cancellationToken = default) =>
        FindKey(key) is { } bytes && await rows.ContainsRowAsync(bytes, cancellationToken).ConfigureAwait(false);

    /// <summary>Reads first, so that finding an entry costs no write, and works while the members refuse new data.</summary>
    public override async Task<Entry<TKey, TValue>> GetOrAddAsync(
        TKey key,
        Func<TKey, TValue> valueFactory,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(valueFactory);
        if (await GetAsync(key, cancellationToken).ConfigureAwait(false) is { } found)
            return found;
        var value = valueFactory(key);
        var call = Begin(key, value, DataCondition.IsAbsent, 0, 0);
        if (await rows.ChangeAsync(call, "add", cancellationToken).ConfigureAwait(false))
            return new(key, value, EndWrite(call));
        var existing = ReadCurrentEntry(call, key) ?? throw rows.Unreadable();
        call.Recycle();
        return existing;
    }

    public override Task<long> SetAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        SetAsync(key, value, DataChange.KeepTtl, cancellationToken);

    public override Task<long> SetAsync(TKey key, TValue value, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        SetAsync(key, value, TimesToLive.Millis(timeToLive), cancellationToken);

    public override Task<long> SetPermanentAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        SetAsync(key, value, TimesToLive.None, cancellationToken);

    public override Task<long?> TryAddAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        TrySetAsync(key, value, DataCondition.IsAbsent, 0, 0, "add", cancellationToken);

    public override Task<long?> TryAddAsync(TKey key, TValue value, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        TrySetAsync(key, value, DataCondition.IsAbsent, 0, TimesToLive.Millis(timeToLive), "add", cancellationToken);

    public override Task<long?> TryUpdateAsync(TKey key, TValue value, long version, CancellationToken cancellationToken = default) =>
        TrySetAsync(key, value, DataCondition.HasVersion, version, DataChange.KeepTtl, "update", cancellationToken);

    /// <summary>Replaces an entry if it has this version, and sets its time to live.</summary>
    public Task<long?> TryUpdateAsync(TKey key, TValue value, long version, TimeSpan timeToLive) =>
        TrySetAsync(key, value, DataCondition.HasVersion, version, TimesToLive.Millis(timeToLive), "update", CancellationToken.None);

    public override Task<long?> TryUpdatePermanentAsync(
        TKey key,
        TValue value,
        long version,
        CancellationToken cancellationToken = default
    ) => TrySetAsync(key, value, DataCondition.HasVersion, version, TimesToLive.None, "update", cancellationToken);

    public override Task<Entry<TKey, TValue>> UpdateAsync(
        TKey key,
        Func<Entry<TKey, TValue>?, TValue> change,
        CancellationToken cancellationToken = default
    ) => new MapUpdate<TKey, TValue>(this, key, change, DataChange.KeepTtl).RunAsync(cancellationToken);

    public override Task<Entry<TKey, TValue>> UpdatePermanentAsync(
        TKey key,
        Func<Entry<TKey, TValue>?, TValue> change,
        CancellationToken cancellationToken = default
    ) => new MapUpdate<TKey, TValue>(this, key, change, TimesToLive.None).RunAsync(cancellationToken);

    public override Task<bool> ExpireAfterAsync(TKey key, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        SetTtlAsync(key, TimesToLive.Millis(timeToLive), version: null, cancellationToken);

    public override Task<bool> RemoveTimeToLiveAsync(TKey key, CancellationToken cancellationToken = default) =>
        SetTtlAsync(key, TimesToLive.None, version: null, cancellationToken);

    /// <summary>Sets or removes the time to live of an entry that exists, and has the version if one is given.</summary>
    public Task<bool> SetTtlAsync(TKey key, long ttl, long? version, CancellationToken cancellationToken)
    {
        var condition = version is null ? DataCondition.Exists : DataCondition.HasVersion;
        string verb = ttl == TimesToLive.None ? "remove_time_to_live" : "expire_after";
        return ChangeAsync(key, DataAction.Expire, condition, version ?? 0, ttl, verb, cancellationToken);
    }

    public override async Task<EntryExpiry?> GetTimeToLiveAsync(TKey key, CancellationToken cancellationToken = default)
    {
        if (FindKey(key) is not { } bytes)
            return null;
        var call = TimesToLive.BeginRead(rows, bytes);
        await rows.RunAsync(call, DataOperation.Browse, "get_time_to_live", cancellationToken).ConfigureAwait(false);
        return TimesToLive.EndRead(rows, call) is { } row ? TimesToLive.ExpiryOf(row.TtlMillis, row.RemainingMillis) : null;
    }

    public override Task<bool> RemoveAsync(TKey key, CancellationToken cancellationToken = default) =>
        ChangeAsync(key, DataAction.Remove, DataCondition.Exists, 0, 0, "remove", cancellationToken);

    public override Task<bool> TryRemoveAsync(TKey key, long version, CancellationToken cancellationToken = default) =>
        ChangeAsync(key, DataAction.Remove, DataCondition.HasVersion, version, 0, "remove", cancellationToken);

    public override async Task<IAsyncDisposable> RegisterAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        await RegisterUpdatableAsync(key, value, cancellationToken).ConfigureAwait(false);

    public override async Task<QuorateRegistration<TValue>> RegisterUpdatableAsync(
        TKey key,
        TValue value,
        CancellationToken cancellationToken = default
    )
    {
        var call = rows.Begin();
        int length = WriteEntry(call, key, value);
        var row = new RegisteredRow(client, rows, Family, call.Bytes.Written[..length].ToArray(), call.Bytes.Written[length..].ToArray());
        client.Calls.Return(call);
        await rows.RegisterFenceAsync(cancellationToken).ConfigureAwait(false);
        await row.RegisterAsync(cancellationToken).ConfigureAwait(false);
        return new ConnectedRegistration<TValue>(row, rows.Values);
    }

    // ---- Many entries

    public override Task<IReadOnlyList<Entry<TKey, TValue>?>> GetManyAsync(
        IEnumerable<TKey> keys,
        CancellationToken cancellationToken = default
    ) => MapBatches.ReadAsync(keys, key => GetAsync(key, mayBeUnreadable: true, cancellationToken));

    public override Task SetManyAsync(IEnumerable<KeyValuePair<TKey, TValue>> entries, CancellationToken cancellationToken = default) =>
        MapBatches.SetAsync(this, entries, cancellationToken);

    public override Task RemoveManyAsync(IEnumerable<TKey> keys, CancellationToken cancellationToken = default) =>
        MapBatches.RemoveAsync(this, keys, cancellationToken);

    public override IAsyncEnumerable<Entry<TKey, TValue>> ReadAllAsync(CancellationToken cancellationToken = default) =>
        ReadDecodedAsync(cancellationToken).ReadableFirst();

    /// <summary>Lists the entries, with an error in the place of each one whose key cannot be read.</summary>
    public IAsyncEnumerable<Decoded<Entry<TKey, TValue>>> ReadDecodedAsync(CancellationToken cancellationToken) =>
        RowPages.ReadAsync(rows, range, withValues: true, "read", ReadEntry, cancellationToken);

    public override Task<long> CountAsync(CancellationToken cancellationToken = default) =>
        RowPages.CountAsync(rows, range, "count", cancellationToken);

    public override Task DeleteAsync(CancellationToken cancellationToken = default) =>
        range.IsEmpty
            ? rows.RemoveAsync(KeyRange.None.First, KeyRange.None.End, "delete", cancellationToken)
            : rows.RemoveAsync(range.First, range.End, "delete", cancellationToken);

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async Task<Entry<TKey, TValue>?> GetAsync(TKey key, bool mayBeUnreadable, CancellationToken cancellationToken)
    {
        var call = rows.Begin();
        if (!WriteKey(call, key))
            return null;
        call.Get(call.Bytes.Written);
        bool exists = await rows.RunAsync(call, DataOperation.Get, "get", cancellationToken).ConfigureAwait(false);
        var entry = exists ? EntryOf(call, key, mayBeUnreadable) : null;
        call.Recycle();
        return entry;
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async Task<long> SetAsync(TKey key, TValue value, long ttl, CancellationToken cancellationToken)
    {
        var call = Begin(key, value, DataCondition.Always, 0, ttl);
        await CheckOverwriteAsync(key, cancellationToken).ConfigureAwait(false);
        await rows.ChangeAsync(call, "set", cancellationToken).ConfigureAwait(false);
        return EndWrite(call);
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async Task<long?> TrySetAsync(
        TKey key,
        TValue value,
        DataCondition condition,
        long version,
        long ttl,
        string verb,
        CancellationToken cancellationToken
    )
    {
        var call = Begin(key, value, condition, version, ttl);
        if (condition != DataCondition.IsAbsent)
            await CheckOverwriteAsync(key, cancellationToken).ConfigureAwait(false);
        if (await rows.ChangeAsync(call, verb, cancellationToken).ConfigureAwait(false))
            return EndWrite(call);
        call.Recycle();
        return null;
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async Task<bool> ChangeAsync(
        TKey key,
        DataAction action,
        DataCondition condition,
        long version,
        long ttl,
        string verb,
        CancellationToken cancellationToken
    )
    {
        var call = rows.Begin();
        if (!WriteKey(call, key))
            return false;
        if (condition == DataCondition.HasVersion)
            call.Generation = client.Generation;
        call.Change(
            new DataChange
            {
                Action = action,
                Condition = condition,
                Version = version,
                Key = call.Bytes.Written,
                TtlMillis = ttl,
            }
        );
        bool done = await rows.ChangeAsync(call, verb, cancellationToken).ConfigureAwait(false);
        call.Recycle();
        return done;
    }

    /// <inheritdoc cref="ValueFormat.CheckOverwriteAsync"/>
    public Task CheckOverwriteAsync(TKey key, CancellationToken cancellationToken) =>
        rows.Values.MayDropProperties<TValue, TKey>(rows, key) ? CheckStoredAsync(key, cancellationToken) : Task.CompletedTask;

    private Task CheckStoredAsync(TKey key, CancellationToken cancellationToken) =>
        rows.Values.CheckOverwriteAsync<TValue, TKey>(rows, "key", key, async () =>
            await new ConnectedMap<TKey, byte[]>(client, rows, keys, range).GetAsync(key, cancellationToken).ConfigureAwait(false)
                is { } stored
                ? [stored.Value]
                : []
        );

    /// <summary>Prepares a call that writes an entry.</summary>
    public DataCall Begin(TKey key, TValue value, DataCondition condition, long version, long ttl)
    {
        var call = rows.Begin();
        int length = WriteEntry(call, key, value);
        var written = call.Bytes.Written;
        if (condition != DataCondition.IsAbsent)
            client.Group.Owner.Registrations.OnWriting(rows, written[..length], ttl);
        if (condition == DataCondition.HasVersion)
            call.Generation = client.Generation;
        else
            version = Family.Code;
        call.Change(
            new DataChange
            {
                Action = DataAction.Set,
                Condition = condition,
                Version = version,
                Key = written[..length],
                Value = written[length..],
                TtlMillis = ttl,
            }
        );
        return call;
    }

    /// <summary>Recycles the call of a successful write, and returns the entry's version.</summary>
    public long EndWrite(DataCall call)
    {
        long version = call.Version;
        bool isListed = call is { Ticket: not null, Bytes.Length: > 0 }; // a transaction lists the parts that keep a time to live
        if (call.EndWithNumber() != 0 || isListed)
            TimesToLive.OnKept(rows);
        return version;
    }

    /// <summary>Returns where the value begins.</summary>
    private int WriteEntry(DataCall call, TKey key, TValue value)
    {
        if (!WriteKey(call, key))
            throw new ArgumentOutOfRangeException(nameof(key), key, $"The key is outside the range of this view of {rows}.");
        int length = call.Bytes.Length;
        rows.Values.Write(value, call.Bytes);
        return length;
    }

    /// <summary>Encodes the key. Returns false if it is outside this view's range.</summary>
    private bool WriteKey(DataCall call, TKey key)
    {
        keys.Write(key, call.Bytes);
        return range.Contains(call.Bytes.Written);
    }

    /// <summary>Encodes a key, or returns null if it is outside this view's range.</summary>
    public byte[]? FindKey(TKey key) => keys.BytesOf(key) is var bytes && range.Contains(bytes) ? bytes : null;

    private Entry<TKey, TValue> EntryOf(DataCall call, TKey key, bool mayBeUnreadable)
    {
        var r = new ByteReader(call.Bytes.Written);
        long version = r.Int64();
        var value = r.Sized();
        if (r.Failed)
            throw rows.Unreadable();
        return mayBeUnreadable ? DecodeEntry(key, version, value) : new(key, ValueOf(key, value).Value, version);
    }

    /// <summary>Decodes an entry. If its value cannot be read, the error is thrown when the value is used.</summary>
    private Entry<TKey, TValue> DecodeEntry(TKey key, long version, ReadOnlySpan<byte> value) =>
        new(key, default!, version) { Decoded = ValueOf(key, value) };

    /// <summary>Decodes the current entry from a failed conditional write. Returns null if there is none.</summary>
    public Entry<TKey, TValue>? ReadCurrentEntry(DataCall call, TKey key)
    {
        var r = new ByteReader(call.Bytes.Written);
        r.Int32(); // the index of the failed change
        bool exists = r.Bool();
        long version = r.Int64();
        var value = r.Sized();
        if (r.Failed)
            throw rows.Unreadable();
        return exists ? new(key, ValueOf(key, value).Value, version) : null;
    }

    public Decoded<TValue> ValueOf(TKey key, ReadOnlySpan<byte> value) => rows.Values.Read<TValue, TKey>(value, rows, "key", key);

    private Decoded<Entry<TKey, TValue>> ReadEntry(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
    {
        var read = rows.ReadKey(keys, key);
        return read.TryGet(out var known) ? new(DecodeEntry(known, version, value)) : Decoded<Entry<TKey, TValue>>.Failed(read.Error!);
    }
}
