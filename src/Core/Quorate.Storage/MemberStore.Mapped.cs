using System.Buffers.Binary;

namespace Quorate.Storage;

/// <summary>
/// Manages a companion store at level mapped, which shares this store's disk and lifetime but never syncs (partitions.md §4.6). Its
/// directory id derives from this store's identity and changes after a reboot, which invalidates its files. Once its identity and
/// assignments exist, a marker in this store's folder records that id and the run, and only then may it promise anything. If the marker
/// exists but the store is unreadable or older, the identity counts the loss like a reboot, before any handshake.
/// </summary>
internal sealed partial class MemberStore
{
    private const int MarkBytes = 2 * sizeof(ulong);

    private UnsyncedDisk? _mappedDisk;

    /// <summary>Gets the companion store, or null if it has not been used since the machine booted.</summary>
    public MemberStore? Mapped { get; private set; }

    /// <summary>Gets the arguments with which this store was opened.</summary>
    private (StorageOptions Options, IRandomSource Seed) Opening { get; init; }

    private string MappedRoot => StorePaths.MappedRoot(_root, Path.GetFileName(Folder));

    private string MappedMark => StorePaths.MappedMark(Folder);

    private string MappedFolder => StorePaths.Folder(MappedRoot, Identity.Mapped);

    /// <summary>Opens the companion store on first use. It throws like <see cref="Open"/>, and can then be retried.</summary>
    public MemberStore OpenMapped()
    {
        if (Mapped is not null)
            return Mapped;
        RemoveMapped();
        _disk.CreateDirectory(MappedRoot);
        var disk = new UnsyncedDisk(_disk) { IsShared = true };
        _disk.CreateDirectory(MappedFolder);
        new SaveAssignmentsWork(MappedFolder, new ReplicaAssignments().Encode(), version: 0).Run(disk);
        var identity = IdentityFile.Create(disk, MappedRoot, StorePaths.Identity(MappedRoot), MappedOptions, Opening.Seed);
        return Mapped = Recover(disk, identity, isNew: true);
    }

    /// <summary>Detects that only the main store was replaced by a copy. A restore rewinds the run, and then lists no starts.</summary>
    private static bool IsOlderThanMapped(IDisk disk, string root, IdentityFile identity)
    {
        string path = StorePaths.Identity(StorePaths.MappedRoot(root, Path.GetFileName(StorePaths.Folder(root, identity.Directory))));
        using var mapped = identity.LatestStarts.Length > 0 && disk.Exists(path) ? IdentityFile.Open(disk, path) : null;
        return mapped?.Run > identity.Run;
    }

    /// <summary>Reopens the companion store at startup. Returns false if it should exist but is lost.</summary>
    private bool TryReopenMapped()
    {
        if (_disk.Exists(StorePaths.FormerMappedMark(_root)))
        {
            _eventLog.Log(
                LogEvent.Damage,
                Severity.Error,
                "this member's data at storage level 'mapped' was written by an earlier build, and will be " + "restored from other members"
            );
            foreach (string file in MappedFiles(_disk, _root, ""))
                _disk.Delete(file);
            _disk.Delete(StorePaths.FormerMappedMark(_root));
            return false;
        }
        var mark = _disk.Exists(MappedMark) ? ReadMark() : default;
        bool isMarked = mark.Directory == Identity.Mapped;
        if (!isMarked && !HasCurrentMapped())
        {
            RemoveMapped();
            return true;
        }
        var disk = new UnsyncedDisk(_disk) { IsShared = true };
        try
        {
            if (ReadMappedIdentity(disk, isMarked ? mark.Run : 0) is { } identity)
                Mapped = Recover(disk, identity, isNew: false);
            else
                RemoveMapped(); // its creation was interrupted before it promised anything, and the disk may be full now
            return true;
        }
        catch (StorageRefusal refusal) when (Opening.Options.IsRestored)
        {
            throw new StorageRefusal(
                $"the restored data at storage level 'mapped' is lost: {refusal.Message}. Empty {DataDirectory}, and run `quorate restore` again"
            );
        }
        catch (StorageRefusal refusal)
        {
            _eventLog.Log(
                LogEvent.Damage,
                Severity.Error,
                "this member's data at storage level 'mapped' is lost, and will be restored from " + $"other members: {refusal.Message}"
            );
            return false;
        }
    }

    /// <summary>Determines whether the companion store has the current id, in which case only its marker was lost.</summary>
    private bool HasCurrentMapped()
    {
        string path = StorePaths.Identity(MappedRoot);
        using var identity = _disk.Exists(path) ? IdentityFile.Open(_disk, path) : null;
        return identity?.Directory == Identity.Mapped;
    }

    /// <summary>
    /// Reads the companion's identity, or returns null if its journal was never started. Throws <see cref="StorageRefusal"/> if a file is
    /// missing, or is from before the last run that has used the store.
    /// </summary>
    private IdentityFile? ReadMappedIdentity(UnsyncedDisk disk, ulong lastRun)
    {
        string path = StorePaths.Identity(MappedRoot),
            assignments = StorePaths.Assignments(MappedFolder);
        var identity = (_disk.Exists(path) ? IdentityFile.Open(disk, path) : null)
            ?? throw new StorageRefusal($"{path} is missing or damaged");
        string? missing =
            identity.Directory != Identity.Mapped ? $"{path} belongs to another directory id"
            : identity.Run < lastRun ? $"{MappedRoot} is an older copy"
            : _disk.Exists(assignments) ? null
            : $"{assignments} is missing";
        if (identity.Begun && missing is null)
            return identity;
        bool isBegun = identity.Begun;
        identity.Dispose();
        return isBegun ? throw new StorageRefusal(missing!) : null;
    }

    private StorageOptions MappedOptions =>
        Opening.Options with
        {
            Level = StorageLevel.Mapped,
            DerivedIdentity = (Identity.Mapped, Identity.Run),
            Prepared = false,
            HasUnreplicatedRecords = false,
            EntriesAreVotes = false,
            IsSoleVoter = null,
            MayResetDirectory = null,
        };

    private MemberStore Recover(UnsyncedDisk disk, IdentityFile identity, bool isNew)
    {
        try
        {
            if (isNew)
                WriteMark();
            identity.TakeFrom((Identity.Mapped, Identity.Run));
            if (!isNew)
                WriteMark(); // afterward, so that a kill leaves no marker that is newer than the store
            var store = Recover(disk, MappedRoot, null, MappedOptions, identity, Opening.Seed, _eventLog, fresh: isNew);
            _mappedDisk = disk;
            return store;
        }
        catch
        {
            identity.Dispose();
            throw;
        }
    }

    /// <summary>Forwards finished work that belongs to the companion store.</summary>
    private bool ForwardToMapped(DiskWork work)
    {
        if (_mappedDisk is null || !UnsyncedDisk.Owns(work))
            return false;
        _mappedDisk.PostCompletion(work);
        return true;
    }

    private void WriteMark()
    {
        Span<byte> mark = stackalloc byte[MarkBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(mark, Identity.Mapped);
        BinaryPrimitives.WriteUInt64LittleEndian(mark[sizeof(ulong)..], Identity.Run);
        using var file = _disk.Open(MappedMark, create: true);
        file.Write(0, mark); // no sync is needed, because a reboot changes the id
    }

    /// <summary>Reads the marker. Earlier releases write no run, which reads as 0.</summary>
    private (ulong Directory, ulong Run) ReadMark()
    {
        Span<byte> mark = stackalloc byte[MarkBytes];
        using var file = _disk.Open(MappedMark, create: false);
        var r = new ByteReader(mark[..file.Read(0, mark)]);
        return (r.UInt64(), r.UInt64());
    }

    /// <summary>Deletes an obsolete companion store. The marker is deleted last, so an interrupted start repeats this.</summary>
    private void RemoveMapped()
    {
        foreach (string file in MappedFiles(_disk, _root, Path.GetFileName(Folder)))
            _disk.Delete(file);
        if (_disk.Exists(MappedMark))
            _disk.Delete(MappedMark);
    }

    /// <summary>Lists the files of the companion store of a directory id.</summary>
    private static string[] MappedFiles(IDisk disk, string root, string folderName)
    {
        string beside = StorePaths.MappedRoot(root, folderName);
        return
        [
            .. disk.ListDirectories(beside)
                .Select(name => StorePaths.Join(beside, name))
                .Append(beside)
                .SelectMany(folder => disk.List(folder).Select(file => StorePaths.Join(folder, file))),
        ];
    }
}
