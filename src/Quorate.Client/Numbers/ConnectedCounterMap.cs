using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Implements a counter map with one row per key, whose value is an Int64.</summary>
internal sealed class ConnectedCounterMap<TKey>(DataRows rows) : QuorateCounterMap<TKey>
    where TKey : notnull
{
    public override string Name => rows.Name;

    public DataRows Rows => rows;

    public KeyFormat<TKey> Keys { get; } = KeyFormats.Of<TKey>();

    public override QuorateCounterMap<TKey> FencedBy(Fence fence) => new ConnectedCounterMap<TKey>(rows.FencedBy(fence));

    public override QuorateCounterMap<TKey> WithReads(ReadConsistency consistency) =>
        new ConnectedCounterMap<TKey>(rows.WithReads(consistency));

    public override QuorateCounterMap<TKey> WithTimeout(TimeSpan timeout) => new ConnectedCounterMap<TKey>(rows.WithTimeout(timeout));

    public override Task DeleteAsync(CancellationToken cancellationToken = default) =>
        rows.RemoveAsync([], [], "delete", cancellationToken);

    public override async Task<long> GetAsync(TKey key, CancellationToken cancellationToken = default) =>
        (await ReadAsync(rows, key, cancellationToken).ConfigureAwait(false)).Value;

    public override async Task<long> AddAsync(TKey key, long amount, CancellationToken cancellationToken = default)
    {
        var call = Begin(rows, key, DataAction.Add, amount, DataCondition.Always);
        await rows.ChangeAsync(call, "add", cancellationToken).ConfigureAwait(false);
        return call.EndWithNumber();
    }

    public override Task SetAsync(TKey key, long value, CancellationToken cancellationToken = default) =>
        TrySetAsync(rows, key, value, DataCondition.Always, 0, "set", cancellationToken);

    public override Task<bool> SetIfAbsentAsync(TKey key, long value, CancellationToken cancellationToken = default) =>
        TrySetAsync(rows, key, value, DataCondition.IsAbsent, 0, "set_if_absent", cancellationToken);

    /// <summary>The members compare only versions. A mismatch takes effect at its read, which must therefore be linearizable.</summary>
    public override async Task<bool> CompareAndSetAsync(TKey key, long expected, long value, CancellationToken cancellationToken = default)
    {
        var view = rows.InThisCluster().WithReads(ReadConsistency.Linearizable);
        while (true)
        {
            var (version, current) = await ReadAsync(view, key, cancellationToken).ConfigureAwait(false);
            if (current != expected)
                return false;
            var condition = version == 0 ? DataCondition.IsAbsent : DataCondition.HasVersion;
            if (await TrySetAsync(view, key, value, condition, version, "compare_and_set", cancellationToken).ConfigureAwait(false))
                return true;
        }
    }

    public override async Task<bool> RemoveAsync(TKey key, CancellationToken cancellationToken = default) =>
        await rows.RemoveRowAsync(Keys.BytesOf(key), cancellationToken).ConfigureAwait(false);

    public override IAsyncEnumerable<KeyValuePair<TKey, long>> ReadAllAsync(CancellationToken cancellationToken = default) =>
        RowPages.ReadAsync(rows, KeyRange.All, withValues: true, "read", ReadCounter, cancellationToken).ReadableFirst();

    public override Task<long> CountAsync(CancellationToken cancellationToken = default) =>
        RowPages.CountAsync(rows, KeyRange.All, "count", cancellationToken);

    /// <summary>Reads a counter. Both numbers are 0 if the key does not exist.</summary>
    private async ValueTask<(long Version, long Value)> ReadAsync(DataRows view, TKey key, CancellationToken cancellationToken)
    {
        var call = view.Begin();
        Keys.Write(key, call.Bytes);
        call.Get(call.Bytes.Written);
        bool exists = await view.RunAsync(call, DataOperation.Get, "get", cancellationToken).ConfigureAwait(false);
        var r = new ByteReader(call.Bytes.Written);
        var counter = exists ? (r.Int64(), NumberOf(r.Sized()).Value) : default;
        call.Recycle();
        return counter;
    }

    private async Task<bool> TrySetAsync(
        DataRows view,
        TKey key,
        long value,
        DataCondition condition,
        long version,
        string verb,
        CancellationToken cancellationToken
    )
    {
        var call = Begin(view, key, DataAction.Set, value, condition, version);
        bool isSet = await view.ChangeAsync(call, verb, cancellationToken).ConfigureAwait(false);
        call.Recycle();
        return isSet;
    }

    private DataCall Begin(DataRows view, TKey key, DataAction action, long number, DataCondition condition, long version = 0)
    {
        var call = view.Begin();
        call.Bytes.Int64(number);
        Keys.Write(key, call.Bytes);
        call.Change(
            new DataChange
            {
                Action = action,
                Condition = condition,
                Version = condition == DataCondition.HasVersion ? version : Keys.Family.Code,
                Key = call.Bytes.Written[sizeof(long)..],
                Value = call.Bytes.Written[..sizeof(long)],
            }
        );
        return call;
    }

    /// <summary>Decodes a value. Only a client that implements the wire protocol can have stored something else.</summary>
    private Decoded<long> NumberOf(ReadOnlySpan<byte> value) =>
        value.Length == sizeof(long)
            ? new(BinaryPrimitives.ReadInt64LittleEndian(value))
            : Decoded<long>.Failed(new FormatException($"Cannot read a value of {rows}: it has {value.Length} bytes instead of 8."));

    private Decoded<KeyValuePair<TKey, long>> ReadCounter(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
    {
        var name = rows.ReadKey(Keys, key);
        var number = NumberOf(value);
        return (name.Error ?? number.Error) is { } error
            ? Decoded<KeyValuePair<TKey, long>>.Failed(error)
            : new(new(name.Value, number.Value));
    }
}
