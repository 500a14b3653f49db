using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Implements a list, whose operations the members execute (primitives.md §16).</summary>
internal sealed class ConnectedList<T>(DataRows rows) : QuorateList<T>
{
    private const int MaxReadAttempts = 10;

    public override string Name => rows.Name;

    public override QuorateList<T> FencedBy(Fence fence) => new ConnectedList<T>(rows.FencedBy(fence));

    public override QuorateList<T> WithReads(ReadConsistency consistency) => new ConnectedList<T>(rows.WithReads(consistency));

    public override QuorateList<T> WithTimeout(TimeSpan timeout) => new ConnectedList<T>(rows.WithTimeout(timeout));

    public override async Task AddAsync(T item, CancellationToken cancellationToken = default) =>
        await SendAsync(WithItem(rows.Begin(), item), ListOperation.Add, "add", cancellationToken).ConfigureAwait(false);

    public override async Task InsertAsync(long index, T item, CancellationToken cancellationToken = default)
    {
        if (!await SendAsync(WithItem(Begin(index), item), ListOperation.Insert, "insert", cancellationToken).ConfigureAwait(false))
            throw OutOfRange(index);
    }

    public override async Task SetAsync(long index, T item, CancellationToken cancellationToken = default)
    {
        var call = WithItem(Begin(index), item);
        if (rows.Values.MayDropProperties<T, long>(rows, index))
            await CheckStoredAsync(index, cancellationToken).ConfigureAwait(false);
        if (!await SendAsync(call, ListOperation.Set, "set", cancellationToken).ConfigureAwait(false))
            throw OutOfRange(index);
    }

    public override async Task RemoveAtAsync(long index, CancellationToken cancellationToken = default)
    {
        if (!await SendAsync(Begin(index), ListOperation.Remove, "remove", cancellationToken).ConfigureAwait(false))
            throw OutOfRange(index);
    }

    public override async Task DeleteAsync(CancellationToken cancellationToken = default) =>
        await SendAsync(rows.Begin(), ListOperation.Clear, "delete", cancellationToken).ConfigureAwait(false);

    public override async Task<long> CountAsync(CancellationToken cancellationToken = default)
    {
        var call = rows.Begin();
        await rows.RunAsync(call, (DataOperation)ListOperation.Count, "count", cancellationToken).ConfigureAwait(false);
        return call.EndWithNumber();
    }

    public override async Task<T> GetAsync(long index, CancellationToken cancellationToken = default) =>
        await GetRangeAsync(index, 1, cancellationToken).ConfigureAwait(false) is [var item] ? item : throw OutOfRange(index);

    public override async Task<IReadOnlyList<T>> GetRangeAsync(long index, int count, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(index);
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        var view = rows.InThisCluster();
        for (int attempt = 0; attempt < MaxReadAttempts; attempt++)
            if (await TryReadAsync(view, index, count, cancellationToken).ConfigureAwait(false) is { } items)
                return DecodedList<T>.Of(items);
        throw new QuorateException(
            $"Cannot read {rows}: it changed during each of {MaxReadAttempts} attempts. Read fewer items at once with GetRangeAsync."
        );
    }

    /// <summary>Reads a range as it was at the time of its first page. Returns null if one of its items may have changed since.</summary>
    private async Task<List<Decoded<T>>?> TryReadAsync(DataRows view, long index, int count, CancellationToken cancellationToken)
    {
        var items = new List<Decoded<T>>();
        long? first = null;
        do
        {
            var call = view.Begin();
            call.Arguments.Int64(index + items.Count);
            call.Arguments.Int32(count - items.Count);
            await view.RunAsync(call, (DataOperation)ListOperation.Read, "read", cancellationToken).ConfigureAwait(false);
            int before = items.Count;
            var (length, revision) = ReadPage(call.Bytes, index, items);
            call.Recycle();
            if (first is null)
            {
                first = revision;
                count = (int)Math.Clamp(length - index, 0, count);
            }
            // A list loses its last items without a new revision only if its group loses acknowledged writes.
            else if (revision != first || items.Count == before)
                return null;
        } while (items.Count < count);
        return items;
    }

    /// <summary>Appends a page to the items of the range that starts at <paramref name="index"/>.</summary>
    private (long Length, long Revision) ReadPage(ByteWriter page, long index, List<Decoded<T>> items)
    {
        var r = new ByteReader(page.Written);
        long length = r.Int64();
        long revision = r.Int64();
        for (int left = r.Count(sizeof(int)); left > 0; left--)
            items.Add(rows.Values.Read<T, long>(r.Sized(), rows, "index", index + items.Count));
        return r.Ok ? (length, revision) : throw rows.Unreadable();
    }

    private Task CheckStoredAsync(long index, CancellationToken cancellationToken) =>
        rows.Values.CheckOverwriteAsync<T, long>(rows, "index", index, () =>
            new ConnectedList<byte[]>(rows).GetRangeAsync(index, 1, cancellationToken)
        );

    private DataCall Begin(long index)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(index);
        var call = rows.Begin();
        call.Arguments.Int64(index);
        return call;
    }

    private DataCall WithItem(DataCall call, T item)
    {
        rows.Values.Write(item, call.Bytes);
        call.Arguments.Sized(call.Bytes.Written);
        RequestSize.Check(call.Arguments.Length, "The item has");
        return call;
    }

    /// <summary>Sends a command. Returns false if its index is out of range.</summary>
    private async ValueTask<bool> SendAsync(DataCall call, ListOperation operation, string verb, CancellationToken cancellationToken)
    {
        bool isDone = await rows.RunAsync(call, (DataOperation)operation, verb, cancellationToken).ConfigureAwait(false);
        call.Recycle();
        return isDone;
    }

    private ArgumentOutOfRangeException OutOfRange(long index) => new(nameof(index), index, $"The index is beyond the end of {rows}.");
}
