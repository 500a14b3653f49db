using Microsoft.Extensions.Options;
using Orleans.Configuration;
using ReminderKey = (long Hash, string Type, string Key, string Name);

namespace Quorate.Orleans;

internal sealed record StoredReminder(DateTime StartAt, TimeSpan Period);

/// <summary>Implements Orleans' reminder table as one map, sorted by the grain's hash. An ETag is the version of an entry.</summary>
internal sealed class QuorateReminderTable(
    QuorateClients clients,
    IOptions<QuorateReminderTableOptions> options,
    IOptions<ClusterOptions> cluster
) : IReminderTable
{
    private readonly QuorateMap<ReminderKey, byte[]> _map = clients
        .GroupOf(options.Value)
        .GetMap<ReminderKey, byte[]>($"orleans:reminders:{cluster.Value.ServiceId}")
        .WithReads(ReadConsistency.Linearizable)
        .WithTimeout(options.Value.Timeout);

    public Task StartAsync(CancellationToken cancellationToken = default) =>
        cancellationToken.IsCancellationRequested ? Task.FromCanceled(cancellationToken) : Task.CompletedTask;

    public async Task<ReminderTableData> ReadRows(GrainId grainId, CancellationToken cancellationToken)
    {
        long hash = grainId.GetUniformHashCode();
        var rows = await ReadAsync(hash, hash + 1, cancellationToken).ConfigureAwait(false);
        return new(rows.FindAll(row => row.GrainId == grainId));
    }

    /// <summary>Reads the hashes after <paramref name="begin"/>, up to and including <paramref name="end"/>. The range may wrap.</summary>
    public async Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken)
    {
        var rows = await ReadAsync(begin + 1L, (begin < end ? end : uint.MaxValue) + 1L, cancellationToken).ConfigureAwait(false);
        if (begin >= end)
            rows.AddRange(await ReadAsync(0, end + 1L, cancellationToken).ConfigureAwait(false));
        return new(rows);
    }

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName, CancellationToken cancellationToken) =>
        await _map.GetAsync(KeyOf(grainId, reminderName), cancellationToken).ConfigureAwait(false) is { } entry ? RowOf(entry) : null;

    public async Task<string?> UpsertRow(ReminderEntry entry, CancellationToken cancellationToken)
    {
        var start = entry.StartAt.Kind == DateTimeKind.Local ? entry.StartAt.ToUniversalTime() : new(entry.StartAt.Ticks, DateTimeKind.Utc);
        byte[] value = OrleansJson.Write(new StoredReminder(start, entry.Period));
        return StoredForms.ETagOf(
            await _map.SetAsync(KeyOf(entry.GrainId, entry.ReminderName), value, cancellationToken).ConfigureAwait(false)
        );
    }

    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag, CancellationToken cancellationToken) =>
        StoredForms.VersionOf(eTag) is { } version
        && await _map.TryRemoveAsync(KeyOf(grainId, reminderName), version, cancellationToken).ConfigureAwait(false);

    public Task TestOnlyClearTable(CancellationToken cancellationToken) => _map.DeleteAsync(cancellationToken);

    public Task<ReminderTableData> ReadRows(GrainId grainId) => ReadRows(grainId, default);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => ReadRows(begin, end, default);

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) => ReadRow(grainId, reminderName, default);

    public Task<string?> UpsertRow(ReminderEntry entry) => UpsertRow(entry, default);

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) => RemoveRow(grainId, reminderName, eTag, default);

    public Task TestOnlyClearTable() => TestOnlyClearTable(default);

    private static ReminderKey KeyOf(GrainId grain, string name)
    {
        var (type, key) = StoredForms.KeyOf(grain);
        return (grain.GetUniformHashCode(), type, key, name);
    }

    private static ReminderEntry RowOf(Entry<ReminderKey, byte[]> entry)
    {
        var stored = OrleansJson.Read<StoredReminder>(entry.Value);
        return new()
        {
            GrainId = StoredForms.GrainOf(entry.Key.Type, entry.Key.Key),
            ReminderName = entry.Key.Name,
            StartAt = stored.StartAt,
            Period = stored.Period,
            ETag = StoredForms.ETagOf(entry.Version),
        };
    }

    private async Task<List<ReminderEntry>> ReadAsync(long from, long until, CancellationToken cancellationToken)
    {
        var rows = new List<ReminderEntry>();
        await foreach (
            var entry in _map.From((from, "", "", "")).Until((until, "", "", "")).ReadAllAsync(cancellationToken).ConfigureAwait(false)
        )
            rows.Add(RowOf(entry));
        return rows;
    }
}
