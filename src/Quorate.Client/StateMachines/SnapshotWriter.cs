using System.Diagnostics;

namespace Quorate.Client.StateMachines;

internal enum SnapshotReason
{
    Due,

    /// <summary>The copy closes, so any command since the last checkpoint makes another one due.</summary>
    Closing,

    /// <summary>The application or a refused command needs a snapshot now, even if the version must rise for it.</summary>
    Needed,
}

/// <summary>Requests checkpoints, stores snapshots and trims the log, under the machine's lock (state-machines.md §5).</summary>
internal sealed class SnapshotWriter(MachineCopy copy, CopyRoster roster, SnapshotComparer comparer)
{
    private const int MinIntervalSeconds = 5;

    /// <summary>Limits the average rate at which a machine with few commands writes snapshots.</summary>
    private const int IdleBytesPerSecond = 100_000;

    /// <summary>Limits how long a copy that frees memory waits for the others.</summary>
    private const int MaxWaitMilliseconds = 2000;
    private bool _hasWarnedOfMemory;

    public bool HasWork(MachineState state, Catalog catalog) =>
        Repairs(state, catalog)
        || copy.NeedsSpace
        || (
            !AwaitsRepair(catalog)
            && IsInUse(state)
            && (catalog.Snapshots.Length > 2 ? MayTrim(state, catalog) : IsCheckpointDue(state) || IsUnstored(state, catalog))
        );

    public async Task RunAsync(SnapshotReason reason, CancellationToken token)
    {
        var grant =
            reason != SnapshotReason.Due
                ? await copy.Store.Lock.AcquireAsync(token).ConfigureAwait(false)
                : await copy.Store.Lock.TryAcquireAsync(TimeSpan.FromSeconds(1), token).ConfigureAwait(false);
        if (grant is null)
            return;
        await using var held = grant.ConfigureAwait(false);
        var store = copy.Store.FencedBy(grant);
        (bool needsSpace, copy.NeedsSpace) = (copy.NeedsSpace, false);
        try
        {
            await WorkAsync(store, needsSpace ? SnapshotReason.Needed : reason, token).ConfigureAwait(false);
        }
        catch (QuorateUnavailableException refusal) when (refusal.IsFull)
        {
            await FreeMemoryAsync(store, token).ConfigureAwait(false);
            throw;
        }
        if (needsSpace || !await store.HasHeadroomAsync(token).ConfigureAwait(false))
            await FreeMemoryAsync(store, token).ConfigureAwait(false);
        else
            _hasWarnedOfMemory = false;
    }

    private static double AgeOf(MachineState state) => Stopwatch.GetElapsedTime(state.CheckpointTimestamp).TotalSeconds;

    private static bool AwaitsRepair(Catalog catalog) => catalog is not { Mismatch: null, Failed: [] };

    /// <summary>Any copy of the machine's version completes the repair that an operator has begun by failing a command.</summary>
    private bool Repairs(MachineState state, Catalog catalog) =>
        catalog.CopyToKeep == copy.Name || (catalog.Failed is not [] && state.Version == copy.Class.Version);

    /// <summary>A copy that has only loaded stores nothing, because the previous release may be unable to read its fields.</summary>
    private bool IsInUse(MachineState state) => copy.IsInUse || state.Position <= 1;

    private static bool IsCheckpointDue(MachineState state) =>
        state.Version == 0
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

    private async Task WorkAsync(MachineStore store, SnapshotReason reason, CancellationToken token)
    {
        await store.ReadCatalogAsync(token).ConfigureAwait(false); // the first fenced call shuts out earlier holders
        await roster.RefreshAsync(token).ConfigureAwait(false);
        var state = await copy.CatchUpAsync(token).ConfigureAwait(false);
        var catalog = await comparer.CompareAsync(state, token).ConfigureAwait(false);
        bool repairs = Repairs(state, catalog);
        bool isForced = reason == SnapshotReason.Needed || (reason == SnapshotReason.Closing && IsInUse(state));
        if (catalog.Voids(state) || (AwaitsRepair(catalog) && !repairs) || !(isForced || HasWork(state, catalog)))
            return;
        if (catalog.Snapshots.Length > 2 && !repairs)
            catalog = await store.TrimAsync(catalog.Snapshots[^2].Position, token).ConfigureAwait(false);
        int version = repairs || reason == SnapshotReason.Needed ? roster.CommonVersion(state.Version) : Math.Max(state.Version, 1);
        if (repairs || version > state.Version || IsCheckpointDue(state) || (isForced && state.TailBytes > 0))
            state = await AppendCheckpointAsync(store, version, token).ConfigureAwait(false);
        if (repairs || IsUnstored(state, catalog))
            catalog = await StoreAsync(store, state.Checkpoint, catalog, repairs, token).ConfigureAwait(false);
        if (catalog is { Mismatch: null, Snapshots: [_, .., var previous, _] } && MayTrim(state, catalog))
            await store.TrimAsync(previous.Position, token).ConfigureAwait(false);
    }

    private async Task<MachineState> AppendCheckpointAsync(MachineStore store, int version, CancellationToken token)
    {
        var record = new MachineRecord(Guid.NewGuid(), version, store.Client.TestTime);
        long position = await store.Log.AppendAsync(record.ToBytes(), token).ConfigureAwait(false);
        var state = await copy.CatchUpAsync(token).ConfigureAwait(false);
        return state.Checkpoint.Info.Position >= position
            ? state
            : throw new QuorateException($"The checkpoint has failed. {copy.Problems.Summary}");
    }

    private async Task<Catalog> StoreAsync(MachineStore store, Checkpoint checkpoint, Catalog before, bool repairs, CancellationToken token)
    {
        if (!await store.ContainsAsync(checkpoint.Info, token).ConfigureAwait(false))
            throw new QuorateClusterReplacedException($"The log of {store} was replaced during a snapshot.");
        await store.RemovePiecesAfterAsync(before.Position, token).ConfigureAwait(false); // those of an interrupted snapshot
        await store.WritePiecesAsync(checkpoint, token).ConfigureAwait(false);
        return await store.UpdateCatalogAsync(Add, token).ConfigureAwait(false);

        Catalog Add(Catalog catalog) =>
            repairs
                ? new([.. catalog.Snapshots, checkpoint.Info], RepairedAt: checkpoint.Info.Position)
                : catalog with
                {
                    Snapshots = [.. catalog.Snapshots, checkpoint.Info],
                };
    }

    /// <summary>Removes what the newest snapshot does not need. Otherwise, machines would keep the last free memory.</summary>
    private async Task FreeMemoryAsync(MachineStore store, CancellationToken token)
    {
        var catalog = await store.ReadCatalogAsync(token).ConfigureAwait(false);
        await store.RemovePiecesAfterAsync(catalog.Position, token).ConfigureAwait(false);
        if (
            AwaitsRepair(catalog)
            || catalog.Snapshots is not [.., var newest]
            || await store.Log.GetAsync(newest.Position - 1, token).ConfigureAwait(false) is null
            || await store.ReadAsync(newest, token).ConfigureAwait(false) is null
        )
            return;
        await WaitForOthersAsync(newest.Position, token).ConfigureAwait(false);
        if ((await store.ReadCatalogAsync(token).ConfigureAwait(false)).Mismatch is not null)
            return;
        await store.TrimAsync(newest.Position, token).ConfigureAwait(false);
        if (!_hasWarnedOfMemory)
            copy.Problems.Warn("keeps only its newest snapshot, which it has verified, because the cluster is nearly full.");
        _hasWarnedOfMemory = true;
    }

    /// <summary>A copy that the trimming overtakes would not learn the results of its commands.</summary>
    private async Task WaitForOthersAsync(long position, CancellationToken token)
    {
        long deadline = Environment.TickCount64 + MaxWaitMilliseconds;
        while (roster.Others.Exists(other => other.Serves && other.Copy.ComparedPosition < position) && Environment.TickCount64 < deadline)
        {
            await Task.Delay(20, token).ConfigureAwait(false);
            await roster.RefreshAsync(token).ConfigureAwait(false);
        }
    }
}
