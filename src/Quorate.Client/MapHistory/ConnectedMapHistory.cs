using System.Runtime.CompilerServices;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Implements the history of a map, or of a view of a key range. An undo is an ordinary write of the recorded bytes.</summary>
internal sealed class ConnectedMapHistory<TKey, TValue>(DataRows rows, KeyFormat<TKey> keys, KeyRange range)
    : QuorateMapHistory<TKey, TValue>
    where TKey : notnull
{
    private HistoryCalls WholeMap =>
        range is { First: [], Last: null }
            ? new(rows)
            : throw new InvalidOperationException($"This call affects all keys of {rows}. Use the map instead of a view of a key range.");

    public override async Task EnableAsync(MapHistoryLimits? limits = null, CancellationToken cancellationToken = default)
    {
        limits ??= new();
        var head = new HistoryHead(limits.ChangesPerKey, (long)limits.MaxAge.TotalMilliseconds, 0);
        if (!head.IsValid)
            throw new ArgumentOutOfRangeException(nameof(limits), HistoryHead.ValidLimits);
        await WholeMap.EnableAsync(head, cancellationToken).ConfigureAwait(false);
    }

    public override async Task DisableAsync(CancellationToken cancellationToken = default) =>
        await WholeMap.PurgeAsync(PurgeScope.Disable, [], cancellationToken).ConfigureAwait(false);

    public override Task<MapHistoryStatus?> GetStatusAsync(CancellationToken cancellationToken = default) =>
        GetStatusOfKeyAsync(null, cancellationToken);

    /// <summary>Gets the status from the partition of an encoded key, or with <see langword="null"/> from all partitions.</summary>
    public async Task<MapHistoryStatus?> GetStatusOfKeyAsync(byte[]? key, CancellationToken cancellationToken)
    {
        var heads = await new HistoryCalls(key is null ? rows : rows.ForKey(key)).ReadHeadsAsync(cancellationToken).ConfigureAwait(false);
        if (!Array.TrueForAll(heads, static head => head.IsEnabled))
            return null;
        long unrecorded = heads.Max(static head => head.UnrecordedMillis);
        return new(
            new() { ChangesPerKey = heads[0].ChangesPerKey, MaxAge = TimeSpan.FromMilliseconds(heads[0].MaxAgeMillis) },
            unrecorded == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(unrecorded)
        );
    }

    public override IAsyncEnumerable<RecordedChange<TKey, TValue>> ReadAsync(TKey key, CancellationToken cancellationToken = default) =>
        ReadDecodedAsync(keys.BytesOf(key), cancellationToken).ReadableFirst();

    public override IAsyncEnumerable<RecordedChange<TKey, TValue>> ReadAllAsync(CancellationToken cancellationToken = default) =>
        ReadDecodedAsync(null, cancellationToken).ReadableFirst();

    public override Task<RecordedChange<TKey, TValue>?> UndoAsync(TKey key, CancellationToken cancellationToken = default) =>
        UndoChangeAsync(key, version: 0, cancellationToken);

    public override async Task<RecordedChange<TKey, TValue>?> UndoAsync(
        TKey key,
        long version,
        CancellationToken cancellationToken = default
    ) => version > 0 ? await UndoChangeAsync(key, version, cancellationToken).ConfigureAwait(false) : null;

    public override async Task<long> PurgeAsync(TKey key, CancellationToken cancellationToken = default) =>
        keys.BytesOf(key) is var bytes && range.Contains(bytes)
            ? await new HistoryCalls(rows.ForKey(bytes)).PurgeAsync(PurgeScope.Key, bytes, cancellationToken).ConfigureAwait(false)
            : 0;

    public override async Task<long> PurgeAllAsync(CancellationToken cancellationToken = default) =>
        await WholeMap.PurgeAsync(PurgeScope.All, [], cancellationToken).ConfigureAwait(false);

    /// <summary>Decodes a change. If one of its values cannot be read, the error is thrown when the value is used.</summary>
    public Decoded<RecordedChange<TKey, TValue>> Decode(ListedChange listed)
    {
        var change = listed.Change;
        var read = rows.ReadKey(keys, change.Key);
        if (!read.TryGet(out var key))
            return Decoded<RecordedChange<TKey, TValue>>.Failed(read.Error!);
        var author = ChangeAuthor.Read(change.Author);
        var kind =
            change.IsRemoval ? RecordedChangeKind.Removed
            : change.Kind == StoredChangeKind.Ttl ? RecordedChangeKind.Ttl
            : change.PreviousVersion == 0 ? RecordedChangeKind.Added
            : RecordedChangeKind.Updated;
        return new(
            new(key, kind, listed.Version, DateTimeOffset.FromUnixTimeMilliseconds(change.TimeMillis))
            {
                Before = change.HasPrevious ? ValueOf(key, change.Previous, change.PreviousVersion) : null,
                After = listed.Value is { } value ? ValueOf(key, value, change.EntryVersion(listed.Version)) : null,
                User = author.User,
                ClientName = author.ClientName,
                Application = author.Application,
                ProcessId = author.ProcessId,
            }
        );
    }

    private Versioned<TValue> ValueOf(TKey key, ReadOnlySpan<byte> value, long version) =>
        new(default!, version) { Decoded = rows.Values.Read<TValue, TKey>(value, rows, "key", key) };

    private async IAsyncEnumerable<Decoded<RecordedChange<TKey, TValue>>> ReadDecodedAsync(
        byte[]? key,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await foreach (var (_, listed) in HistoryPages.ReadAsync(rows, key, [], cancellationToken).ConfigureAwait(false))
            if (range.Contains(listed.Change.Key))
                yield return Decode(listed);
    }

    /// <param name="version">The version of the change, or 0 for the last one.</param>
    private async Task<RecordedChange<TKey, TValue>?> UndoChangeAsync(TKey key, long version, CancellationToken cancellationToken)
    {
        byte[] bytes = keys.BytesOf(key);
        if (!range.Contains(bytes))
            return null;
        var view = rows.ForKey(bytes).WithReads(ReadConsistency.Linearizable).InThisCluster();
        var page = await HistoryCalls.ReadAsync(view, new(bytes, Max: 1) { Version = version }, cancellationToken).ConfigureAwait(false);
        if (page.Changes is not [var listed])
            return null;
        string failure = FormattableString.Invariant($"Cannot undo the change of the key \"{key}\" in {rows}");
        if (listed.Change is { PreviousVersion: not 0, HasPrevious: false })
            throw new UndoRefusedException($"{failure}: the previous value was too large to be kept.");
        if ((version == 0 && !listed.IsCurrent) || !await RestoreAsync(view, listed, version == 0, cancellationToken).ConfigureAwait(false))
        {
            throw new UndoRefusedException(
                $"{failure}: the entry has expired or changed since then. Read its history, and name the version of the change to undo."
            );
        }
        return Decode(listed).Value;
    }

    /// <param name="isChecked">Whether the entry must still be as the change left it.</param>
    private async Task<bool> RestoreAsync(DataRows view, ListedChange listed, bool isChecked, CancellationToken cancellationToken)
    {
        var change = listed.Change;
        var condition =
            !isChecked ? DataCondition.Always
            : change.IsRemoval ? DataCondition.IsAbsent
            : DataCondition.HasVersion;
        var call = view.Begin();
        call.Change(
            new DataChange
            {
                Action = change.PreviousVersion == 0 ? DataAction.Remove : DataAction.Set,
                Condition = condition,
                Version = condition == DataCondition.HasVersion ? change.EntryVersion(listed.Version) : keys.Family.Code,
                Key = change.Key,
                Value = change.Previous,
                TtlMillis = change.PreviousTtlMillis,
            }
        );
        bool isDone = await view.ChangeAsync(call, "undo", cancellationToken).ConfigureAwait(false);
        call.Recycle();
        return isDone;
    }
}

/// <summary>Reports that a change cannot be undone. The HTTP API has a status code for it.</summary>
internal sealed class UndoRefusedException(string message) : InvalidOperationException(message);
