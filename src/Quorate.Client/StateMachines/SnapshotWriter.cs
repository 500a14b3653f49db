using System.Diagnostics;

namespace Quorate.Client.StateMachines;

/// <summary>Requests checkpoints, stores snapshots and trims the log, under the machine's lock (state-machines.md §5).</summary>
internal sealed class SnapshotWriter(MachineCopy copy, CopyRoster roster, SnapshotComparer comparer)
{
    private const int MinIntervalSeconds = 5;

    /// <summary>Limits the average rate at which a machine with few commands writes snapshots.</summary>
    private const int IdleBytesPerSecond = 100_000;

    public bool HasWork(MachineState state, Catalog catalog) =>
        catalog.CopyToKeep == copy.Name
        || copy.NeedsSpace
        || (
            catalog.Mismatch is null
            && (catalog.Snapshots.Length > 2 ? MayTrim(state, catalog) : IsCheckpointDue(state) || IsUnstored(state, catalog))
        );

    /// <summary>Does the work that is due. If it is forced, any command since the last checkpoint makes another one due.</summary>
    public async Task RunAsync(bool isForced, CancellationToken token)
    {
        var grant = isForced
            ? await copy.Store.Lock.AcquireAsync(token).ConfigureAwait(false)
            : await copy.Store.Lock.TryAcquireAsync(TimeSpan.FromSeconds(1), token).ConfigureAwait(false);
        if (grant is null)
            return;
        await using var held = grant.ConfigureAwait(false);
        var store = copy.Store.FencedBy(grant);
        (bool needsSpace, copy.NeedsSpace) = (copy.NeedsSpace, false);
        try
        {
            await WorkAsync(store, isForced || needsSpace, token).ConfigureAwait(false);
        }
        catch (QuorateUnavailableException refusal) when (refusal.IsFull)
        {
            await FreeMemoryAsync(store, token).ConfigureAwait(false);
            throw;
        }
        if (needsSpace)
            await FreeMemoryAsync(store, token).ConfigureAwait(false);
    }

    private static double AgeOf(MachineState state) => Stopwatch.GetElapsedTime(state.CheckpointTimestamp).TotalSeconds;

    private bool IsCheckpointDue(MachineState state) =>
        roster.CommonVersion(state.Version) > state.Version
        || state.TailBytes >= state.TailLimit
        || (state.TailBytes > 0 && AgeOf(state) >= Math.Max(MinIntervalSeconds, state.Checkpoint.Bytes.Length / IdleBytesPerSecond));

    /// <summary>A newer class leaves snapshots to the older copies, which could not read its fields.</summary>
    private bool IsUnstored(MachineState state, Catalog catalog) =>
        state.Checkpoint.Info is var own && own.Position > catalog.Position && own.Version == copy.Class.Version;

    /// <summary>Gives the other copies a limited time to pass and compare the snapshot that will be the oldest.</summary>
    private bool MayTrim(MachineState state, Catalog catalog) =>
        roster.Others.TrueForAll(other => other.Copy.ComparedPosition >= catalog.Snapshots[^2].Position)
        || AgeOf(state) >= MinIntervalSeconds
        || state.TailBytes >= 4 * state.TailLimit;

    private async Task WorkAsync(MachineStore store, bool isForced, CancellationToken token)
    {
        await store.ReadCatalogAsync(token).ConfigureAwait(false); // the first fenced call shuts out earlier holders
        await roster.RefreshAsync(token).ConfigureAwait(false);
        var state = await copy.CatchUpAsync(token).ConfigureAwait(false);
        var catalog = await comparer.CompareAsync(state, token).ConfigureAwait(false);
        bool repairs = catalog.CopyToKeep == copy.Name;
        if (state.LoadedAt < catalog.RepairedAt || (catalog.Mismatch is not null && !repairs) || !(isForced || HasWork(state, catalog)))
            return;
        if (catalog.Snapshots.Length > 2 && !repairs)
            catalog = await store.TrimAsync(catalog.Snapshots[^2].Position, token).ConfigureAwait(false);
        if (repairs || IsCheckpointDue(state) || (isForced && state.TailBytes > 0))
            state = await AppendCheckpointAsync(store, state, token).ConfigureAwait(false);
        if (repairs || IsUnstored(state, catalog))
            catalog = await StoreAsync(store, state.Checkpoint, catalog, token).ConfigureAwait(false);
        if (catalog is { Mismatch: null, Snapshots: [_, .., var previous, _] } && MayTrim(state, catalog))
            await store.TrimAsync(previous.Position, token).ConfigureAwait(false);
    }

    private async Task<MachineState> AppendCheckpointAsync(MachineStore store, MachineState state, CancellationToken token)
    {
        var record = new MachineRecord(Guid.NewGuid(), roster.CommonVersion(state.Version), store.Client.TestTime);
        long position = await store.Log.AppendAsync(record.ToBytes(), token).ConfigureAwait(false);
        state = await copy.CatchUpAsync(token).ConfigureAwait(false);
        return state.Checkpoint.Info.Position >= position
            ? state
            : throw new QuorateException($"The checkpoint has failed. {copy.Problems.Summary}");
    }

    private async Task<Catalog> StoreAsync(MachineStore store, Checkpoint checkpoint, Catalog before, CancellationToken token)
    {
        if (!await store.ContainsAsync(checkpoint.Info, token).ConfigureAwait(false))
            throw new QuorateClusterReplacedException($"The log of {store} was replaced during a snapshot.");
        await store.RemovePiecesAfterAsync(before.Position, token).ConfigureAwait(false); // those of an interrupted snapshot
        await store.WritePiecesAsync(checkpoint, token).ConfigureAwait(false);
        return await store.UpdateCatalogAsync(Add, token).ConfigureAwait(false);

        Catalog Add(Catalog catalog) =>
            before.CopyToKeep == copy.Name
                ? new([.. catalog.Snapshots, checkpoint.Info], RepairedAt: checkpoint.Info.Position)
                : catalog with
                {
                    Snapshots = [.. catalog.Snapshots, checkpoint.Info],
                };
    }

    /// <summary>Removes what the newest snapshot does not need. Otherwise, a machine that fills the budget itself would never trim.</summary>
    private async Task FreeMemoryAsync(MachineStore store, CancellationToken token)
    {
        var catalog = await store.ReadCatalogAsync(token).ConfigureAwait(false);
        await store.RemovePiecesAfterAsync(catalog.Position, token).ConfigureAwait(false);
        if (
            catalog is not { Mismatch: null, Snapshots: [_, .., var newest] }
            || await store.ReadAsync(newest, token).ConfigureAwait(false) is null
        )
            return;
        await store.TrimAsync(newest.Position, token).ConfigureAwait(false);
        copy.Problems.Warn("has verified its newest snapshot and removed the previous one, because the cluster is full.");
    }
}
