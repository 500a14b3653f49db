namespace Quorate.Storage;

/// <summary>
/// Everything that a member stores in one data directory at one storage level: identity, journal and snapshots (storage.md). The event loop
/// polls it, and <see cref="IDisk"/> does the blocking work.
/// </summary>
internal sealed partial class MemberStore : IDisposable
{
    private readonly IDisk _disk;
    private readonly IDisposable? _lock;
    private readonly string _root;
    private readonly IEventLog _eventLog;
    private DiskException? _preallocationFailure;
    private Instant _now;

    private MemberStore(
        IDisk disk,
        string root,
        IDisposable? held,
        IdentityFile identity,
        Journal journal,
        SnapshotStore snapshots,
        bool fresh,
        IEventLog eventLog
    )
    {
        _disk = disk;
        _root = root;
        _lock = held;
        _eventLog = eventLog;
        Identity = identity;
        IdentityWriter = new IdentityWriter(disk, StorePaths.Identity(root), identity, eventLog);
        Journal = journal;
        Snapshots = snapshots;
        Fresh = fresh;
    }

    public IdentityFile Identity { get; }
    public IdentityWriter IdentityWriter { get; }
    public Journal Journal { get; }
    public SnapshotStore Snapshots { get; }

    /// <summary>Gets the path of the data directory.</summary>
    public string DataDirectory => Path.GetDirectoryName(_root)!;

    /// <summary>Gets whether the directory id was generated at this start, so that no earlier state counts.</summary>
    public bool Fresh { get; }

    /// <summary>Gets whether the root has neither a log entry nor a snapshot.</summary>
    public bool IsEmpty => Journal.Partition(0).Map.Last == 0 && Snapshots.Newest(0).Snapshot.Index == 0;

    /// <summary>Gets the warning that this store has started empty beside data of another storage level, or null.</summary>
    public string? OtherLevel { get; private set; }

    /// <summary>Gets the damaged data that recovery found and that is still needed, by file and offset (§2.1).</summary>
    public IReadOnlyList<StorageDamage> Damage => Journal.Damage;

    /// <summary>Gets a partition's newest configuration, applied or not, or null if it still has the initial one.</summary>
    public ClusterConfiguration? LatestConfiguration(int partition) =>
        Journal.Partition(partition).Configurations is { Count: > 0 } known
            ? known[^1].Configuration
            : Snapshots.ConfigurationOf(partition, Snapshots.Newest(partition))?.Configuration;

    /// <summary>Gets the failure of a journal or identity write, after which the member must stop (storage.md §2.5, §6.1).</summary>
    public DiskException? Failed => Journal.Failed ?? IdentityWriter.Failed ?? Mapped?.Failed ?? _preallocationFailure;

    /// <summary>Gets the number of the newest durable batch. It only increases, even across restarts.</summary>
    public ulong Written => Journal.DurableNumber;

    /// <summary>Gets the number of the newest batch that recovery found, before it wrote its own.</summary>
    public ulong WrittenAtStart => Journal.RecoveredNumber;

    /// <summary>Gets the time at which the store must be polled even without a wakeup.</summary>
    public long NextWake =>
        _disk is MemoryDisk { HasDone: true }
            ? _now.Micros
            : Math.Min(Math.Min(Journal.NextWake, Snapshots.NextWake(_now)), Mapped?.NextWake ?? Instant.Never);

    /// <summary>
    /// Opens or creates the store: takes the lock, increments the run, recovers the journal, chooses snapshots and writes the opening.
    /// Everything is durable on return.
    /// </summary>
    /// <exception cref="StorageRefusal">The data directory cannot be used.</exception>
    /// <exception cref="DiskException">A disk operation failed.</exception>
    public static MemberStore Open(IDisk disk, StorageOptions options, IRandomSource source, IEventLog eventLog)
    {
        var store = OpenAlone(disk, options, source, eventLog);
        try
        {
            if (options.DerivedIdentity is not null || store.TryReopenMapped())
                return store;
            store.Identity.CountLoss();
            store.RemoveMapped();
        }
        catch
        {
            store.Dispose();
            throw;
        }
        store.Dispose();
        return Open(disk, options, source, eventLog);
    }

    private static MemberStore OpenAlone(IDisk disk, StorageOptions options, IRandomSource source, IEventLog eventLog)
    {
        long min = Journal.MinSegmentBytes(options.MaxEntryBytes, 1);
        if (options.SegmentBytes < min || options.SegmentBytes % Limits.BlockBytes != 0)
            throw new StorageRefusal(
                $"SegmentBytes is {options.SegmentBytes}; for entries of up to {options.MaxEntryBytes} bytes "
                    + $"it must be at least {min}, and a multiple of {Limits.BlockBytes}"
            );
        var given = disk;
        disk = AtLevel(disk, options);
        string root = StorePaths.Root(options);
        StoreRoot.Create(disk, options, root);
        var held = TakeLock(disk, root);
        try
        {
            var identity = OpenIdentity(disk, root, options, source, out bool fresh);
            try
            {
                string? otherLevel = fresh && options.DerivedIdentity is null ? DescribeOtherLevel(given, options) : null;
                if (otherLevel is not null)
                    eventLog.Log(LogEvent.DataDirectory, Severity.Warning, otherLevel);
                var store = Recover(disk, root, held, options, identity, source, eventLog, fresh);
                store.OtherLevel = otherLevel;
                return store;
            }
            catch
            {
                identity.Dispose();
                throw;
            }
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    private static IDisk AtLevel(IDisk disk, StorageOptions options) =>
        options.Level switch
        {
            StorageLevel.Memory => new MemoryDisk(),
            StorageLevel.Mapped => new UnsyncedDisk(disk) { SyncedRoot = StorePaths.Root(options) },
            _ => disk,
        };

    private static string? DescribeOtherLevel(IDisk disk, StorageOptions options) =>
        new[] { StorageLevel.Disk, StorageLevel.Mapped }
            .Where(level => level != options.Level && disk.Exists(StorePaths.Identity(StorePaths.Root(options with { Level = level }))))
            .Select(level =>
                $"{options.DataDirectory} holds data of storage level {Name(level)}; "
                + $"this member uses level {Name(options.Level)}, so it starts without that data. "
                + $"The data is left unchanged; to use it again, set storage={Name(level)}"
            )
            .FirstOrDefault();

    private static string Name(StorageLevel level) => level.ToString().ToLowerInvariant();

    /// <summary>
    /// Creates only the identity before the first start, and returns the directory id that the other members must know. It throws like
    /// <see cref="Open"/>, and also if an identity already exists.
    /// </summary>
    public static ulong Prepare(IDisk disk, StorageOptions options, IRandomSource source)
    {
        if (options.Level == StorageLevel.Memory)
            throw new StorageRefusal("a directory cannot be prepared at storage level 'memory', because its id changes with every start");
        string root = StorePaths.Root(options);
        StoreRoot.Create(disk, options, root);
        using var held = TakeLock(disk, root);
        if (disk.Exists(StorePaths.Identity(root)))
            throw new StorageRefusal($"{options.DataDirectory} already belongs to a member");
        using var identity = OpenIdentity(disk, root, options with { Prepared = false }, source, out _);
        return identity.Directory;
    }

    /// <summary>Completes finished disk work, submits the next batch, creates spare segments and advances snapshots.</summary>
    public void Poll(Instant now)
    {
        _now = now;
        TakeCompletions();
        IdentityWriter.SaveSeen();
        SaveAssignments();
        _gossipGroups?.Poll(now);
        History.Poll(now);
        Journal.Poll(now);
        Mapped?.Poll(now);
        TakeCompletions(); // a sync that ran inline on the event loop has already finished
        Snapshots.Poll(now);
    }

    /// <summary>Starts a clean shutdown (§1.6). The caller keeps polling until <see cref="IsClosed"/>.</summary>
    public void BeginClose()
    {
        Journal.BeginClose();
        Mapped?.BeginClose();
    }

    /// <summary>Gets whether all writes have completed or failed.</summary>
    public bool IsClosed =>
        Journal.IsClosed
        && Snapshots.ReadsUnderWay == 0
        && !IdentityWriter.IsSaving
        && _savingAssignments is null
        && _gossipGroups is not { IsSaving: true }
        && !History.IsSaving
        && Mapped is not { IsClosed: false };

    /// <summary>
    /// Gets the error with which a sole voter stops, because no peer can repair its damage (§2.4). Returns null if the partition is
    /// undamaged.
    /// </summary>
    public StorageRefusal? SoleVoterRefusal(int partition)
    {
        foreach (var d in Damage)
            if (d.Partition == partition || d.Partition < 0)
                return partition == 0 ? SoleVoterError(d) : SoleReplicaError(d);
        return null;
    }

    private static StorageRefusal SoleReplicaError(StorageDamage d) =>
        new(
            $"{d.Description}: file {d.File}, offset {d.Offset}. No other member has this partition. Delete the partition's group "
                + "and create it again, or restore this member's entire data directory from a backup"
        );

    private static StorageRefusal SoleVoterError(StorageDamage d) =>
        new(
            $"{d.Description}: file {d.File}, offset {d.Offset}. This member is the only voter, so there is no other copy. "
                + $"Restore {d.File} from a backup and start again, or start with an empty data directory and lose all data"
        );

    /// <summary>Deletes the journals of abandoned directory ids, once the member has caught up and votes again (§2.1).</summary>
    public void RemoveOldDirectories()
    {
        string own = Path.GetFileName(StorePaths.Folder(_root, Identity.Directory));
        foreach (string name in _disk.ListDirectories(_root))
        {
            if (name == own || _disk.Exists(StorePaths.FormerIdentity(_root, name)))
                continue;
            string folder = StorePaths.Join(_root, name);
            string[] files = [.. _disk.List(folder).Select(file => StorePaths.Join(folder, file))];
            if (files.Length == 0)
                continue;
            foreach (string file in MappedFiles(_disk, _root, name).Concat(files))
                _disk.Submit(DiskQueue.Background, new RemoveFileWork(file, null)); // deleting large files must not delay clients
            _eventLog.Log(
                LogEvent.DataDirectory,
                Severity.Info,
                $"the old journal in {folder} is no longer needed: removing its {files.Length} files"
            );
        }
    }

    public void Dispose()
    {
        Mapped?.Dispose();
        Identity.Dispose();
        Journal.Dispose();
        Snapshots.Dispose();
        _lock?.Dispose();
    }

    private void TakeCompletions()
    {
        while (_disk.TryComplete(out var work))
        {
            if (work is PreallocationWork { DeviceFailure: { } failure })
            {
                _preallocationFailure = failure;
                _eventLog.Log(
                    LogEvent.DiskFailed,
                    Severity.Error,
                    $"a preallocated file could not be written: {failure.Message}; this member stops"
                );
            }
            if (
                !ForwardToMapped(work)
                && !Journal.Complete(work)
                && !IdentityWriter.Complete(work)
                && !CompleteAssignments(work)
                && _gossipGroups?.Complete(work, _now) != true
                && !History.Complete(work, _now)
            )
                Snapshots.Complete(work);
        }
        Mapped?.TakeCompletions();
    }

    /// <summary>
    /// Creates the error for a member with a <see cref="StorageOptions.Prepared"/> identity, which cannot rejoin under a new directory id.
    /// </summary>
    private static StorageRefusal LostPromisesError(string reason) =>
        new(
            $"{reason}: this member has lost its votes and promises, so it cannot rejoin under the same identity. "
                + "Create a new key in an empty directory, and replace this member with the new one"
        );

    private static IDisposable TakeLock(IDisk disk, string root)
    {
        try
        {
            return disk.Lock(root);
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Locked)
        {
            throw new StorageRefusal($"{root} is in use by another process");
        }
    }

    private static IdentityFile OpenIdentity(IDisk disk, string root, StorageOptions options, IRandomSource source, out bool fresh)
    {
        fresh = !disk.Exists(StorePaths.Identity(root));
        if (fresh && options.Prepared)
            throw LostPromisesError($"{root} holds no identity file");
        if (fresh)
        {
            StoreRoot.RefuseOrphanedJournal(disk, options);
            var made = IdentityFile.Create(disk, root, StorePaths.Identity(root), options, source);
            if (options.DerivedIdentity is { } own)
                made.TakeFrom(own);
            else if (options.Level == StorageLevel.Memory)
                made.RandomizeRun(source);
            else
                made.IncrementRun(disk.BootId, options.ProcessNonce);
            return made;
        }
        var identity = IdentityFile.Load(disk, root, options);
        if (IsOlderThanMapped(disk, root, identity))
        {
            identity.Dispose();
            throw new StorageRefusal(
                $"{root} is an older copy: {root}.mapped was used by a later start. Put the newest {root} back. If it is lost, empty "
                    + $"{options.DataDirectory} and let this member rejoin, or create a new cluster from the copy with `quorate recover`"
            );
        }
        if (options.Level == StorageLevel.Mapped && !BootIds.AreSame(identity.BootId, disk.BootId))
        {
            // The reboot lost the unsynced data, so the directory needs a new id (§5).
            if (options.Prepared)
            {
                identity.Dispose();
                throw LostPromisesError("the machine was down, so all data at storage level 'mapped' is lost");
            }
            identity.Regenerate(source);
            fresh = true;
        }
        identity.IncrementRun(disk.BootId, options.ProcessNonce);
        return identity;
    }

    private static MemberStore Recover(
        IDisk disk,
        string root,
        IDisposable? held,
        StorageOptions options,
        IdentityFile identity,
        IRandomSource source,
        IEventLog eventLog,
        bool fresh,
        ReplicaAssignments? former = null
    )
    {
        string folder = StorePaths.Folder(root, identity.Directory);
        disk.CreateDirectory(folder);
        disk.SyncDirectory(root);
        var assignments = ReplicaAssignments.Load(disk, StorePaths.Assignments(folder));
        if (former is not null)
            assignments.TakeFrom(former, disk, folder);
        var history = new HistoryFile(disk, folder, eventLog);
        var recovery = new JournalRecovery(disk, options, folder, identity.Key.ToArray()) { Assignments = assignments };
        recovery.Read(identity.Begun, history.LastBatch);
        if (identity.KnowsGroups && recovery.HasGroups && !disk.Exists(StorePaths.Assignments(folder)))
        {
            recovery.CloseFiles();
            throw ReplicaAssignments.Refusal(StorePaths.Assignments(folder), "missing");
        }
        if (recovery.Unknown.Count > 0)
        {
            if (options.DerivedIdentity is null)
                CheckLoss(recovery, recovery.Unknown, options, identity, eventLog);
            recovery.CloseFiles();
            if (options.DerivedIdentity is not null)
                throw new StorageRefusal(recovery.Unknown[0].ToString());
            identity.Regenerate(source);
            return Recover(disk, root, held, options, identity, source, eventLog, fresh: true, assignments);
        }
        foreach (string warning in recovery.Warnings)
            eventLog.Log(LogEvent.Damage, Severity.Warning, warning);
        var journal = new Journal(disk, options, eventLog, folder, identity.Key)
        {
            Directory = identity.Directory,
            Run = identity.Run,
            Assignments = assignments,
        };
        var snapshots = new SnapshotStore(disk, options, eventLog, folder, journal);
        snapshots.OpenAndSync();
        recovery.MakeDurable();
        var opening = journal.Load(recovery);
        try
        {
            snapshots.Choose(recovery.Damage, assignments, opening, identity);
        }
        catch (StorageRefusal)
        {
            journal.Dispose();
            snapshots.Dispose();
            throw;
        }
        if (options.HasUnreplicatedRecords && recovery.Damage.Count > 0)
        {
            journal.Dispose();
            snapshots.Dispose();
            CheckLoss(recovery, recovery.Damage, options, identity, eventLog);
            identity.Regenerate(source);
            return Recover(disk, root, held, options, identity, source, eventLog, fresh: true, assignments);
        }
        if (recovery.Damage.Count > 0 && options.IsSoleVoter?.Invoke(new LostJournal(recovery.Damage, Known(recovery), identity)) == true)
        {
            // Refuse before the opening records the mark, so that restoring the file from a backup repairs the member.
            journal.Dispose();
            snapshots.Dispose();
            throw SoleVoterError(recovery.Damage[0]);
        }
        foreach (var d in recovery.Damage)
            eventLog.Log(LogEvent.Damage, Severity.Error, d.ToString());
        journal.WriteOpening(opening);
        identity.MarkBegun();
        journal.Partition(0);
        history.Journal = journal;
        return new MemberStore(disk, root, held, identity, journal, snapshots, fresh, eventLog)
        {
            Assignments = assignments,
            History = history,
            Opening = (options, source),
        };
    }

    /// <summary>
    /// Handles a loss of unknown content (§2.1). The member may rejoin under a new directory id only if the other voters form a quorum in
    /// every partition. Otherwise this throws, naming the file and offset.
    /// </summary>
    private static void CheckLoss(
        JournalRecovery recovery,
        IReadOnlyList<StorageDamage> lost,
        StorageOptions options,
        IdentityFile identity,
        IEventLog eventLog
    )
    {
        if (options.Prepared)
        {
            recovery.CloseFiles();
            throw LostPromisesError($"{lost[0].Description}: file {lost[0].File}, offset {lost[0].Offset}");
        }
        var known = Known(recovery);
        bool othersSuffice = recovery.Partitions.Count > 0;
        foreach (var p in recovery.Partitions.Values)
        {
            if ((p.Facts.Partition & PartitionLog.RecordsBit) != 0)
                continue; // the main log has the configuration
            int voters = p.Facts.Latest?.VoterCount ?? 0;
            bool self = p.Facts.Latest?.Find(options.Self) is { Voter: true };
            if (voters - (self ? 1 : 0) < voters / 2 + 1)
                othersSuffice = false;
        }
        bool may = options.MayResetDirectory?.Invoke(new LostJournal(lost, known, identity)) ?? othersSuffice;
        var first = lost[0];
        Rules.Reached(Rule.BegunAnew, may);
        Rules.Reached(Rule.RefusedUnknownDamage, !may);
        if (!may)
        {
            recovery.CloseFiles();
            throw new StorageRefusal(
                $"{first.Description}: file {first.File}, offset {first.Offset}. "
                    + "The data cannot be recovered: there is no way to tell what was lost, and the other voters are not a quorum. "
                    + $"Restore {first.File} from a backup and start again. Otherwise, keep this directory, because it may be the only "
                    + "copy, and try `quorate recover`"
            );
        }
        foreach (var d in lost)
            eventLog.Log(LogEvent.Damage, Severity.Error, d.ToString());
        eventLog.Log(
            LogEvent.Damage,
            Severity.Error,
            $"the journal lost data {(options.HasUnreplicatedRecords ? "that no other member has" : "of unknown content")}: "
                + "this member generates a new directory id and rejoins as a learner; its old files are kept until it has caught up"
        );
    }

    /// <summary>
    /// Gets each partition's last configuration from the journal, or else from its assignment. The root's initial one is in the identity.
    /// </summary>
    private static List<(int Partition, ClusterConfiguration Configuration)> Known(JournalRecovery recovery)
    {
        var known = new List<(int, ClusterConfiguration)>();
        foreach (var p in recovery.Partitions.Values)
            if (p.Facts.Latest is { } latest)
                known.Add((p.Facts.Partition, latest));
        var assignments = recovery.Assignments.All;
        Mutants.Swap(Mutant.FirstListForgotten, ref assignments, []);
        foreach (var assignment in assignments)
            if (assignment.State != AssignmentState.Over && !known.Exists(k => k.Item1 == assignment.Partition))
                known.Add((assignment.Partition, assignment.Formed));
        return known;
    }
}
