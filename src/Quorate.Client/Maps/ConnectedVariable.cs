using System.Runtime.CompilerServices;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Implements a variable as a map with only the empty key.</summary>
internal sealed class ConnectedVariable<T>(QuorateMap<string, T> map) : QuorateVariable<T>
{
    public override string Name => map.Name;

    public QuorateMap<string, T> Map => map;

    public override QuorateVariable<T> FencedBy(Fence fence) => new ConnectedVariable<T>(map.FencedBy(fence));

    public override QuorateVariable<T> WithReads(ReadConsistency consistency) => new ConnectedVariable<T>(map.WithReads(consistency));

    public override QuorateVariable<T> WithTimeout(TimeSpan timeout) => new ConnectedVariable<T>(map.WithTimeout(timeout));

    public override Task DeleteAsync(CancellationToken cancellationToken = default) => map.DeleteAsync(cancellationToken);

    public override async Task<Versioned<T>?> GetAsync(CancellationToken cancellationToken = default) =>
        await map.GetAsync("", cancellationToken).ConfigureAwait(false);

    public override IAsyncEnumerable<Versioned<T>?> FollowAsync(CancellationToken cancellationToken = default) =>
        map.FollowAsync("", cancellationToken);

    public override async IAsyncEnumerable<WatchEvent<Versioned<T>>> WatchEventsAsync(
        WatchPosition? after = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        await foreach (var next in map.WatchEventsAsync(after, cancellationToken).ConfigureAwait(false))
            yield return new(next.Kind, next.Change?.Entry, next.Position) { GapReason = next.GapReason };
    }

    public override Task<long> SetAsync(T value, CancellationToken cancellationToken = default) =>
        map.SetAsync("", value, cancellationToken);

    public override Task<long?> SetIfAbsentAsync(T value, CancellationToken cancellationToken = default) =>
        map.TryAddAsync("", value, cancellationToken);

    public override async Task<bool> CompareAndSetAsync(T expected, T value, CancellationToken cancellationToken = default)
    {
        var rows = ((ConnectedMap<string, T>)map).Rows;
        byte[] wanted = rows.Values.BytesOf(expected);
        return await SingleRow.SetIfAsync(rows, Matches, rows.Values.BytesOf(value), cancellationToken).ConfigureAwait(false);

        bool Matches(byte[]? stored)
        {
            if (stored is null || stored.AsSpan().SequenceEqual(wanted))
                return stored is not null;
            if (!EqualityComparer<T>.Default.Equals(rows.Values.Read<T>(stored, rows).Value, expected))
                return false;
            rows.Values.CheckOverwrite<T, string>(stored, rows, "key", "");
            return true;
        }
    }

    public override Task<long?> TryUpdateAsync(T value, long version, CancellationToken cancellationToken = default) =>
        map.TryUpdateAsync("", value, version, cancellationToken);

    public override async Task<Versioned<T>> UpdateAsync(Func<Versioned<T>?, T> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        return await map.UpdateAsync("", change, cancellationToken).ConfigureAwait(false);
    }
}

/// <summary>Implements a counter as one row with an empty key. The members perform the additions.</summary>
internal sealed class ConnectedCounter(DataRows rows) : QuorateCounter
{
    public override string Name => rows.Name;

    public DataRows Rows => rows;

    public override QuorateCounter FencedBy(Fence fence) => new ConnectedCounter(rows.FencedBy(fence));

    public override QuorateCounter WithReads(ReadConsistency consistency) => new ConnectedCounter(rows.WithReads(consistency));

    public override QuorateCounter WithTimeout(TimeSpan timeout) => new ConnectedCounter(rows.WithTimeout(timeout));

    public override Task DeleteAsync(CancellationToken cancellationToken = default) =>
        rows.RemoveAsync([], [], "delete", cancellationToken);

    public override async Task<long> GetAsync(CancellationToken cancellationToken = default)
    {
        var call = rows.Begin();
        call.Arguments.Sized([]);
        bool exists = await rows.RunAsync(call, DataOperation.Get, "get", cancellationToken).ConfigureAwait(false);
        long value = exists ? ValueOf(call) : 0;
        call.Recycle();
        return value;
    }

    public override async Task SetAsync(long value, CancellationToken cancellationToken = default)
    {
        var call = rows.Begin();
        call.Bytes.Int64(value);
        call.Change(new DataChange { Action = DataAction.Set, Value = call.Bytes.Written });
        await rows.ChangeAsync(call, "set", cancellationToken).ConfigureAwait(false);
        call.Recycle();
    }

    public override Task<bool> SetIfAbsentAsync(long value, CancellationToken cancellationToken = default) =>
        SingleRow.TrySetAsync(rows, version: 0, StoredNumber.Of(value), "set_if_absent", cancellationToken);

    public override Task<bool> CompareAndSetAsync(long expected, long value, CancellationToken cancellationToken = default) =>
        SingleRow.SetIfAsync(
            rows,
            stored => (stored is null ? 0 : NumberOf(stored)) == expected,
            StoredNumber.Of(value),
            cancellationToken
        );

    public override Task<long> AddAsync(long amount, CancellationToken cancellationToken = default) =>
        AddAsync(rows, amount, "add", cancellationToken);

    /// <summary>Adds to a counter row, and returns the new value.</summary>
    public static async Task<long> AddAsync(DataRows rows, long amount, string verb, CancellationToken cancellationToken)
    {
        var call = rows.Begin();
        call.Bytes.Int64(amount);
        call.Change(new DataChange { Action = DataAction.Add, Value = call.Bytes.Written });
        await rows.ChangeAsync(call, verb, cancellationToken).ConfigureAwait(false);
        return call.EndWithNumber();
    }

    private long ValueOf(DataCall call)
    {
        var r = new ByteReader(call.Bytes.Written);
        r.Int64();
        return NumberOf(r.Sized());
    }

    private long NumberOf(ReadOnlySpan<byte> stored)
    {
        var value = new ByteReader(stored);
        long number = value.Int64();
        return value.Ok && value.AtEnd ? number : throw rows.Unreadable();
    }
}
