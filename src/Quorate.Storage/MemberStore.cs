namespace Quorate.Storage;

/// <summary>
/// All that a member keeps on one data directory at one level (storage.md): identity, journal, snapshots. Pumped by the member's strand; the disk door does the waiting.
/// </summary>
internal sealed partial class MemberStore : IDisposable
{
    private readonly IDisk _disk;
    private readonly IDisposable? _lock;
    private readonly string _root;
    private readonly INotes _notes;
    private Instant _now;

    private MemberStore(IDisk disk, string root, IDisposable? held, IdentityFile identity, Journal journal, SnapshotStore snapshots, bool fresh, INotes notes)
    {
        _disk = disk;
        _root = root;
        _lock = held;
        _notes = notes;
        Identity = identity;
        Journal = journal;
        Snapshots = snapshots;
        Fresh = fresh;
    }

    public IdentityFile Identity { get; }
    public Journal Journal { get; }
    public SnapshotStore Snapshots { get; }

    /// <summary>Where an operator finds it.</summary>
    public string DataDirectory => Path.GetDirectoryName(_root)!;

    /// <summary>The directory id was drawn at this start: nothing of before counts.</summary>
    public bool Fresh { get; }

    /// <summary>What recovery found damaged and still needed, by file and offset (§2.1). The marks that Start is told come from it.</summary>
    public IReadOnlyList<StorageDamage> Damage => Journal.Damage;

    /// <summary>The newest configuration that a partition's journal or snapshot knows, applied or not; null while that is the formed
    /// list.</summary>
    public ClusterConfiguration? LatestConfiguration(int partition) =>
        Journal.Partition(partition).Configurations is { Count: > 0 } known ? known[^1].Configuration
        : Snapshots.ConfigurationOf(partition, Snapshots.Newest(partition))?.Configuration;

    /// <summary>A failed write or sync of the journal or of the identity: the member stops (storage.md §2.5, §6.1).</summary>
    public DiskException? Failed => Journal.Failed ?? _unsaved ?? Mapped?.Failed;

    /// <summary>The newest batch of the journal that is durable: it only grows, also over a restart.</summary>
    public ulong Written => Journal.DurableNumber;

    /// <summary>When Pump has something to do without a bell.</summary>
    public long NextWake => _disk is MemoryDisk { HasDone: true } ? _now.Micros
        : Math.Min(Math.Min(Journal.NextWake, Snapshots.NextWake(_now)), Mapped?.NextWake ?? Instant.Never);

    /// <summary>
    /// Opens or creates: lock, identity, run raised, journal recovered, snapshots chosen, opening written; all of it durable when it returns. Throws <see cref="StorageRefusal"/> with one clear line, or
    /// <see cref="DiskException"/> when the disk says no.
    /// </summary>
    public static MemberStore Open(IDisk disk, StorageOptions options, ISeed seed, INotes notes)
    {
        var store = OpenAlone(disk, options, seed, notes);
        try
        {
            if (options.Beside is not null || store.TryReopenMapped()) return store;
            store.Identity.CountLoss();
            store.RemoveMapped();
        }
        catch
        {
            store.Dispose();
            throw;
        }
        store.Dispose();
        return Open(disk, options, seed, notes);
    }

    private static MemberStore OpenAlone(IDisk disk, StorageOptions options, ISeed seed, INotes notes)
    {
        long least = Journal.LeastSegmentBytes(options.MaxEntryBytes, 1);
        if (options.SegmentBytes < least || options.SegmentBytes % Limits.BlockBytes != 0)
            throw new StorageRefusal($"SegmentBytes is {options.SegmentBytes}; for entries of up to {options.MaxEntryBytes} bytes it must be at least {least}, and a multiple of {Limits.BlockBytes}");
        var given = disk;
        disk = AtLevel(disk, options.Level);
        string root = StorePaths.Root(options);
        CreateRoot(disk, options, root);
        var held = TakeLock(disk, root);
        try
        {
            var identity = OpenIdentity(disk, root, options, seed, out bool fresh);
            try
            {
                if (fresh && options.Beside is null) NoteOtherLevel(given, options, notes);
                return Recover(disk, root, held, options, identity, seed, notes, fresh);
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

    private static IDisk AtLevel(IDisk disk, StorageLevel level) => level switch
    {
        StorageLevel.Memory => new MemoryDisk(),
        StorageLevel.Mapped => new UnsyncedDisk(disk),
        _ => disk,
    };

    /// <summary>Each level has a state of its own (<see cref="StorePaths"/>): whoever changes the level of a member that is alone would else find an empty tree, and no word why.</summary>
    private static void NoteOtherLevel(IDisk disk, StorageOptions options, INotes notes)
    {
        foreach (var level in new[] { StorageLevel.Disk, StorageLevel.Mapped })
        {
            if (level == options.Level || !disk.Exists(StorePaths.Identity(StorePaths.Root(options with { Level = level })))) continue;
            notes.Note(NoteKind.DataDirectory, 2, $"{options.DataDirectory} holds what this member kept at storage level {Name(level)}; at level {Name(options.Level)} it begins without that. Nothing of it is touched: it is there again with storage={Name(level)}");
        }
    }

    private static string Name(StorageLevel level) => level.ToString().ToLowerInvariant();

    /// <summary>
    /// Makes the identity and nothing else, before the first start: the others must know the directory's id by then. Returns it. Throws as <see cref="Open"/> does, also when the directory is somebody's already.
    /// </summary>
    public static ulong Prepare(IDisk disk, StorageOptions options, ISeed seed)
    {
        if (options.Level == StorageLevel.Memory) throw new StorageRefusal("at storage level memory a directory lasts for one run: nobody can know it beforehand");
        string root = StorePaths.Root(options);
        CreateRoot(disk, options, root);
        using var held = TakeLock(disk, root);
        if (disk.Exists(StorePaths.Identity(root))) throw new StorageRefusal($"{options.DataDirectory} is a member's already");
        using var identity = OpenIdentity(disk, root, options with { Prepared = false }, seed, out _);
        return identity.Directory;
    }

    /// <summary>Takes what the disk finished, seals and submits the next batch, makes segments ahead, moves snapshots on.</summary>
    public void Pump(Instant now)
    {
        _now = now;
        TakeCompletions();
        SaveSeen();
        SaveSeats();
        _gossipGroups?.Pump(now);
        Journal.Pump(now);
        Mapped?.Pump(now);
        TakeCompletions(); // a door that syncs on the strand has finished already
        Snapshots.Pump(now);
    }

    /// <summary>From now on everything gathered goes out at once, and the empty batch behind it (§1.6); pump until <see cref="IsClosed"/>.</summary>
    public void BeginClose()
    {
        Journal.BeginClose();
        Mapped?.BeginClose();
    }

    /// <summary>Everything is on the disk, or never will be.</summary>
    public bool IsClosed => Journal.IsClosed && Snapshots.ReadsUnderWay == 0 && _saving is null && _savingSeats is null
        && _gossipGroups is not { IsSaving: true } && Mapped is not { IsClosed: false };

    /// <summary>
    /// The line with which a group of one voter stops (§2.4): nobody else holds what is lost. Null when this partition has no damage.
    /// </summary>
    public StorageRefusal? RefusalAlone(int partition)
    {
        foreach (var d in Damage)
            if (d.Partition == partition || d.Partition < 0) return partition == 0 ? Alone(d) : AloneInGroup(d);
        return null;
    }

    private static StorageRefusal AloneInGroup(StorageDamage d) =>
        new($"{d.What}: file {d.File}, offset {d.Offset}. No other member has this partition. Delete its group and make it again, " +
            "or put back a copy of this member's whole data directory");

    private static StorageRefusal Alone(StorageDamage d) =>
        new($"{d.What}: file {d.File}, offset {d.Offset}. This member is the only voter, so nobody else holds it. Choices: restore {d.File} from a backup and start again; or start with an empty data directory and lose everything");

    /// <summary>The member is caught up and votes again: journals of directory ids that it gave up may go (§2.1).</summary>
    public void RemoveOldDirectories()
    {
        string own = Path.GetFileName(StorePaths.Folder(_root, Identity.Directory));
        foreach (string name in _disk.ListDirectories(_root))
        {
            if (name == own || _disk.Exists(StorePaths.FormerIdentity(_root, name))) continue;
            string folder = Path.Join(_root, name);
            string[] files = [.. _disk.List(folder).Select(file => Path.Join(folder, file))];
            if (files.Length == 0) continue;
            foreach (string file in FilesBeside(_disk, _root, name).Concat(files))
                _disk.Submit(DiskQueue.Background, new RemoveFile(file, null)); // whole segments: not while clients wait
            _notes.Note(NoteKind.DataDirectory, 1, $"the old journal in {folder} is not needed any more: its {files.Length} files are removed");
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
            if (!GiveMapped(work) && !Journal.Take(work) && !TakeSaved(work) && !TakeSeats(work)
                && _gossipGroups?.Take(work, _now) != true) Snapshots.Take(work);
        Mapped?.TakeCompletions();
    }

    private static void CreateRoot(IDisk disk, StorageOptions options, string root)
    {
        disk.CreateDirectory(root);
        if (options.Level != StorageLevel.Disk) return;
        // The names on the way to the identity must be as durable as it is. The data directory's own parent may be out of our reach; then its name is the operator's.
        disk.SyncDirectory(options.DataDirectory);
        if (Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(options.DataDirectory)) is not { Length: > 0 } parent) return;
        try
        {
            disk.SyncDirectory(parent);
        }
        catch (DiskException e) when (e.Failure is DiskFailure.Denied or DiskFailure.NotFound)
        {
            return;
        }
    }

    /// <summary>For a member whom the others know by its directory (<see cref="StorageOptions.Prepared"/>): it never comes back under another one by itself.</summary>
    private static StorageRefusal Forgotten(string why) =>
        new($"{why}: what this member promised is forgotten, so it may not speak under this name again. Make a new key in an empty directory, and let it be put in this one's place");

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

    private static IdentityFile OpenIdentity(IDisk disk, string root, StorageOptions options, ISeed seed, out bool fresh)
    {
        fresh = !disk.Exists(StorePaths.Identity(root));
        if (fresh && options.Prepared) throw Forgotten($"{options.DataDirectory} holds no identity");
        if (fresh)
        {
            // Segments or snapshots without an identity: whose they are, and what they promised, nobody knows (§6.1).
            foreach (string name in disk.ListDirectories(root))
                if (disk.List(Path.Join(root, name)).Length > 0) throw new StorageRefusal($"{root} holds a journal but no identity; restore {StorePaths.Identity(root)}, or empty {options.DataDirectory}");
            var made = IdentityFile.Create(disk, root, StorePaths.Identity(root), options, seed);
            if (options.Beside is { } own) made.TakeFrom(own);
            else if (options.Level == StorageLevel.Memory) made.DrawRun(seed);
            else made.RaiseRun(disk.BootId);
            return made;
        }
        var identity = IdentityFile.Load(disk, root, options);
        if (options.Level == StorageLevel.Mapped && identity.BootId != disk.BootId)
        {
            // The machine was down: what was only written is lost, so this is another directory now (§5).
            if (options.Prepared)
            {
                identity.Dispose();
                throw Forgotten("the machine was down, and storage level mapped does not survive that");
            }
            identity.DrawAnew(seed);
            fresh = true;
        }
        identity.RaiseRun(disk.BootId);
        return identity;
    }

    private static MemberStore Recover(IDisk disk, string root, IDisposable? held, StorageOptions options, IdentityFile identity,
        ISeed seed, INotes notes, bool fresh, Seats? former = null)
    {
        string folder = StorePaths.Folder(root, identity.Directory);
        disk.CreateDirectory(folder);
        disk.SyncDirectory(root);
        var seats = Seats.Load(disk, StorePaths.Seats(folder));
        if (former is not null) seats.TakeFrom(former);
        var recovery = new JournalRecovery(disk, options, folder, identity.Key.ToArray()) { Seats = seats };
        recovery.Read(identity.Begun);
        if (recovery.Unknown.Count > 0)
        {
            if (options.Beside is null) JudgeLoss(recovery, recovery.Unknown, options, identity, notes);
            recovery.CloseFiles();
            if (options.Beside is not null) throw new StorageRefusal(recovery.Unknown[0].ToString());
            identity.DrawAnew(seed);
            return Recover(disk, root, held, options, identity, seed, notes, fresh: true, seats);
        }
        foreach (string warning in recovery.Warnings) notes.Note(NoteKind.Damage, 2, warning);
        var journal = new Journal(disk, options, notes, folder, identity.Key) { Directory = identity.Directory, Run = identity.Run,
            Seats = seats };
        var snapshots = new SnapshotStore(disk, options, notes, folder, journal);
        snapshots.OpenAndSync();
        recovery.MakeDurable();
        journal.Load(recovery);
        snapshots.Choose(recovery.Damage, seats);
        if (options.OwnRecords && recovery.Damage.Count > 0)
        {
            journal.Dispose();
            snapshots.Dispose();
            JudgeLoss(recovery, recovery.Damage, options, identity, notes);
            identity.DrawAnew(seed);
            return Recover(disk, root, held, options, identity, seed, notes, fresh: true, seats);
        }
        if (recovery.Damage.Count > 0 && options.IsAlone?.Invoke(new LostJournal(recovery.Damage, Known(recovery), identity)) == true)
        {
            // Before the opening, which would write the mark down: a file that is put back is whole again.
            journal.Dispose();
            snapshots.Dispose();
            throw Alone(recovery.Damage[0]);
        }
        foreach (var d in recovery.Damage) notes.Note(NoteKind.Damage, 3, d.ToString());
        journal.WriteOpening(recovery);
        identity.MarkBegun();
        journal.Partition(0);
        return new MemberStore(disk, root, held, identity, journal, snapshots, fresh, notes)
        {
            Seats = seats, Opening = (options, seed),
        };
    }

    /// <summary>
    /// Something of unknown content was lost: the member may begin anew under another directory id and come back through its peers; when for even one partition the other voters are no quorum it stops,
    /// naming file and offset, and draws no id (§2.1).
    /// </summary>
    private static void JudgeLoss(JournalRecovery recovery, IReadOnlyList<StorageDamage> lost, StorageOptions options, IdentityFile identity, INotes notes)
    {
        if (options.Prepared)
        {
            recovery.CloseFiles();
            throw Forgotten($"{lost[0].What}: file {lost[0].File}, offset {lost[0].Offset}");
        }
        var known = Known(recovery);
        bool othersSuffice = recovery.Partitions.Count > 0;
        foreach (var p in recovery.Partitions.Values)
        {
            if ((p.Facts.Partition & PartitionLog.RecordsBit) != 0) continue; // its partition names the voters
            int voters = p.Facts.Latest?.VoterCount ?? 0;
            bool self = p.Facts.Latest?.Find(options.Self) is { Voter: true };
            if (voters - (self ? 1 : 0) < voters / 2 + 1) othersSuffice = false;
        }
        bool may = options.MayBeginAnew?.Invoke(new LostJournal(lost, known, identity)) ?? othersSuffice;
        var first = lost[0];
        Rules.Reached(Rule.BegunAnew, may);
        Rules.Reached(Rule.RefusedUnknownDamage, !may);
        if (!may)
        {
            recovery.CloseFiles();
            throw new StorageRefusal($"{first.What}: file {first.File}, offset {first.Offset}. What it held is not known, and the other voters are no quorum, so nobody can tell. Choices: restore {first.File} from a backup and start again; or start with an empty data directory");
        }
        foreach (var d in lost) notes.Note(NoteKind.Damage, 3, d.ToString());
        notes.Note(NoteKind.Damage, 3, $"the journal lost a part {(options.OwnRecords ? "that no other member has" : "of unknown content")}: this member draws a new directory id and comes back as a learner; its old files are kept until it is caught up");
    }

    /// <summary>
    /// The last configuration of each partition that the journal knows, else the one that its seat was written down with. The root's first
    /// one stands in the identity.
    /// </summary>
    private static List<(int Partition, ClusterConfiguration Configuration)> Known(JournalRecovery recovery)
    {
        var known = new List<(int, ClusterConfiguration)>();
        foreach (var p in recovery.Partitions.Values)
            if (p.Facts.Latest is { } latest) known.Add((p.Facts.Partition, latest));
        var seats = recovery.Seats.All;
        Mutants.Swap(Mutant.FirstListForgotten, ref seats, []);
        foreach (var seat in seats)
            if (seat.State != SeatState.Over && !known.Exists(k => k.Item1 == seat.Partition)) known.Add((seat.Partition, seat.Formed));
        return known;
    }
}
