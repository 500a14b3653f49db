using System.Globalization;

namespace Quorate.Storage;

/// <summary>Chooses each partition's snapshot during recovery (storage.md §4.5).</summary>
internal sealed partial class SnapshotStore
{
    private sealed record Candidate(string Path, int Partition, long Index, ulong Term, bool Installed, IDiskFile File);

    private readonly List<Candidate> _candidates = [];

    /// <summary>Syncs the snapshot files before the directory is synced and before any of them is trusted (step 4 of recovery).</summary>
    internal void OpenAndSync()
    {
        foreach (string name in _disk.List(_folder))
        {
            string path = StorePaths.Join(_folder, name);
            if (name.EndsWith(StorePaths.Part, StringComparison.Ordinal))
                _disk.Delete(path);
            else if (name == StorePaths.ReserveName)
            {
                _reserve = _disk.Open(path, create: false);
                _reserveBytes = _reserve.Length;
            }
            else if (StorePaths.TrySnapshot(name, out int partition, out long index, out ulong term, out bool installed))
                _candidates.Add(new Candidate(path, partition, index, term, installed, OpenSynced(path)));
        }
        _candidates.Sort(static (a, b) => a.Partition != b.Partition ? a.Partition.CompareTo(b.Partition) : b.Index.CompareTo(a.Index));
    }

    /// <summary>
    /// Chooses each partition's newest intact file that is either local or named by a durable switch, and deletes the others.
    /// </summary>
    /// <exception cref="StorageRefusal">A log that does not name its snapshot has lost it.</exception>
    internal void Choose(List<StorageDamage> damage, ReplicaAssignments assignments, RecoveryOpening opening, IdentityFile identity)
    {
        foreach (var c in _candidates)
            if (assignments.IsOver(c.Partition))
                Remove(c);
        _candidates.RemoveAll(c => assignments.IsOver(c.Partition));
        foreach (int partition in _journal.PartitionNumbers.ToArray())
        {
            var log = _journal.Partition(partition);
            StorageDamage? bad = null;
            SnapshotFile? chosen = null;
            var rest = new List<Candidate>();
            foreach (var c in _candidates)
            {
                if (c.Partition != partition)
                    continue;
                chosen ??= Validate(c, log, ref bad);
                if (chosen?.Path != c.Path)
                    rest.Add(c);
            }
            // A snapshot below the start of the log is useless, because the entries in between are gone.
            if (chosen is not null && chosen.Identity.Index < log.Map.BeginIndex)
                chosen = null;
            if (chosen is not null)
                Use(chosen, log, opening);
            else if (log.Map.BeginIndex > 0)
            {
                log.BaseLost = true;
                bad ??= new StorageDamage(
                    _folder,
                    0,
                    partition,
                    0,
                    log.Map.BeginIndex,
                    Format($"partition {partition}: the snapshot at index {log.Map.BeginIndex} is missing, and the log depends on it")
                );
            }
            else if (log.Map.Last == 0 && _options.ExpectsSnapshot?.Invoke(identity, assignments.Find(partition), log.Promise) == true)
                throw new StorageRefusal(
                    $"{bad?.ToString() ?? Format($"partition {partition}: the snapshot is missing in {_folder}")}. It holds the data of a "
                        + "restore or a recovery, and there is no other copy. Put the file back, or repeat that command on its source"
                );
            if (bad is not null && log.BaseLost)
                damage.Add(bad);
            else if (bad is not null)
                _eventLog.Log(
                    LogEvent.Damage,
                    Severity.Warning,
                    $"{bad}; no data is lost, because the state can be restored without this snapshot"
                );
            if (log.BaseLost)
                continue; // keep the files as evidence
            foreach (var c in rest)
                Remove(c);
        }
    }

    private IDiskFile OpenSynced(string path)
    {
        var file = _disk.Open(path, create: false);
#if MUTANTS
        if (Mutants.On(Mutant.RecoveryTrustsCache))
            return file;
#endif
        file.Sync();
        return file;
    }

    private static SnapshotFile? Validate(Candidate c, PartitionLog log, ref StorageDamage? bad)
    {
        bool unswitched = c.Installed && (log.Facts.Installed.Index != c.Index || log.Facts.Installed.Term != c.Term);
        Rules.Reached(Rule.UnswitchedSnapshotRemoved, unswitched);
        var head = new byte[Limits.BlockBytes];
        ulong digest = 0;
        bool readable = JournalScan.TryRead(c.File, 0, head) && SnapshotFormat.TryDigest(head, out digest);
        var identity = new SnapshotIdentity(c.Index, c.Term, digest);
        Mutants.Swap(Mutant.InstalledWithoutSwitch, ref unswitched, false);
        if (unswitched)
            return null; // no durable switch names it
        var check = readable ? SnapshotCheck.Of(c.File, c.Partition, identity) : default;
        Mutants.Swap(Mutant.SnapshotUsedUnread, ref check, new SnapshotCheck(true, 0, c.File.Length, null));
        if (!check.IsIntact)
        {
            Rules.Reached(Rule.DamagedSnapshotPassed);
            bad ??= new StorageDamage(
                c.Path,
                check.BadOffset,
                c.Partition,
                0,
                c.Index,
                Format($"partition {c.Partition}: the snapshot at {c.Index} is damaged")
            );
            return null;
        }
        return new SnapshotFile(0, c.Partition, identity, c.Path, c.Installed, c.File, check.Bytes)
        {
            Configuration = check.Configuration,
            Trailer = check.Trailer,
        };
    }

    private void Use(SnapshotFile chosen, PartitionLog log, RecoveryOpening opening)
    {
        var file = new SnapshotFile(
            _nextToken++,
            chosen.Partition,
            chosen.Identity,
            chosen.Path,
            chosen.Installed,
            chosen.File,
            chosen.Bytes
        )
        {
            Configuration = chosen.Configuration,
            Trailer = chosen.Trailer,
        };
        _files.Add(file);
        var at = file.Identity;
        // The snapshot's state is committed. If the log falls short of it or contradicts it, the member stopped during an install: the
        // snapshot covers the entries below it, and those above it come from no valid leader.
        if (!log.Map.Matches(at.Index, at.Term))
            opening.Switch(log, at, file.Configuration);
        else if (log.Facts.Mark.Count > 0 && log.Facts.Mark[0].Index <= at.Index)
            opening.BeginAt(log, at); // the snapshot covers the damaged entries below it
        log.SetNewestSnapshot(at, log.Map.IsEmpty ? log.WrittenMark : 0);
    }

    private void Remove(Candidate c)
    {
        c.File.Dispose();
        _disk.Delete(c.Path);
    }

    private static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
