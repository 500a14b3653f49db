using Quorate.Hosting;
using Quorate.Runtime;
using Quorate.Runtime.Bootstrap;
using Quorate.Storage;
using Quorate.Storage.FileSystem;

namespace Quorate.Backups;

/// <summary>
/// Creates the data directory of a new cluster's first member from a backup (backup-format.md §3). It throws <see cref="StorageRefusal"/>
/// for unsuitable settings and directories, and <see cref="InvalidDataException"/> for an unusable backup, and then leaves nothing behind.
/// </summary>
/// <param name="settings">The valid settings with which the member will run.</param>
internal sealed class ClusterRestore(QuorateOptions settings)
{
    public QuorateOptions Settings => settings;

    public RestoreDirectory Target { get; } = new(settings.Data);

    /// <summary>Gets a value that every new token, version and id exceeds.</summary>
    public long Above { get; init; }

    /// <summary>Gets the minimum time for which the new cluster refuses clients, so that leases of the old one run out.</summary>
    public int MaxLeaseMillis { get; init; }

    /// <summary>Gets a value indicating whether the new cluster uses Raft instead of the backup's protocol.</summary>
    public bool AsRaft { get; init; }

    /// <summary>Gets a value indicating whether the partitions that a backup lacks may begin empty.</summary>
    public bool AcceptsMissingPartitions { get; init; }

    public string ProtocolFor(BackupContents contents) => AsRaft ? BootstrapRecord.Raft : contents.Header.Protocol;

    /// <summary>Checks the settings and the directory.</summary>
    public void Validate()
    {
        byte[] voters = EnsembleSettings.VotersOf(settings);
        int first = voters.Min();
        // Only the lowest voter can propose a new cluster (storage.md §6.2), so the empty members cannot form one of their own.
        if (settings.Id != first)
            throw new StorageRefusal(
                $"member {settings.Id} must not be restored, because each restore creates a separate cluster. "
                    + $"Restore only member {first}, which has the lowest id, and start the others with empty data directories"
            );
        if (EnsembleSettings.Of(settings) is { Length: > 1 } lines && Array.Find(lines, static line => line.IsWildcard) is { } unreachable)
            throw new StorageRefusal(
                $"server.{unreachable.Id}: the other members cannot connect to {unreachable.Address}. Restore with "
                    + "a copy of zoo.cfg that has this server's real address"
            );
        if (voters.Length > Limits.MaxVoters)
            throw new StorageRefusal(
                $"members: a new cluster has at most {Limits.MaxVoters} members. Restore with a shorter list, and "
                    + "add the others with `quorate members add`"
            );
        if (settings.Storage == "memory")
            throw new StorageRefusal("storage: a restore needs the level 'disk' or 'mapped', not 'memory'");
        if (new NewDirectory(settings.Data, settings.Storage).Validate(settings.SegmentBytes) is { } unsuitable)
            throw new StorageRefusal(unsuitable);
        Target.EnsureEmpty();
    }

    /// <summary>Restores a stream that is already open, and leaves it open.</summary>
    public (BackupContents Contents, ulong ClusterId) Run(Stream backup) => Run(() => backup, leaveOpen: true);

    /// <summary>Reads a seekable stream twice: to verify it, and to restore it. Returns its contents and the new cluster's id.</summary>
    /// <param name="open">Provides the stream once the directory is marked, which may take long.</param>
    /// <param name="leaveOpen">Whether the caller disposes of the stream.</param>
    public (BackupContents Contents, ulong ClusterId) Run(Func<Stream> open, bool leaveOpen = false)
    {
        Validate();
        using var disk = new FileDisk(static () => { });
        var held = Target.MarkAndLock(disk);
        bool hasBegun = false;
        try
        {
            var backup = open();
            using var owned = leaveOpen ? null : backup;
            var contents = Verify(backup);
            backup.Position = 0;
            Target.Begin(disk);
            hasBegun = true;
            ulong cluster;
            using (var store = new RestoredStore(this))
                cluster = store.Write(new BackupLoader(backup), contents);
            Target.Complete(disk);
            return (contents, cluster);
        }
        finally
        {
            held.Dispose();
            if (!hasBegun)
                Target.Marker.Undo(disk);
        }
    }

    /// <summary>Creates a cluster without data, which has the token floor and the wait of a restored one.</summary>
    public void BeginEmpty(ClusterOrigin? origin)
    {
        Validate();
        using var disk = new FileDisk(static () => { });
        using var held = Target.MarkAndLock(disk);
        Target.Begin(disk);
        using (var store = new RestoredStore(this))
            store.WriteEmpty(origin);
        Target.Complete(disk);
    }

    private BackupContents Verify(Stream backup)
    {
        var contents = BackupContents.Verify(backup);
        string protocol = ProtocolFor(contents);
        if (GroupProtocol.Find(protocol, new AgreementOptions())!.Keyed)
            throw new StorageRefusal(
                $"a {protocol} cluster cannot start from one member's data. Add --as-raft to restore the data into "
                    + "a Raft cluster, which does not tolerate Byzantine members"
            );
        if (settings.Protocol != BootstrapRecord.Raft && settings.Protocol != protocol)
            throw new StorageRefusal($"protocol: the restored cluster uses {protocol}, not {settings.Protocol}. Change the setting");
        if (contents.Missing.Length > 0 && !AcceptsMissingPartitions)
            throw new StorageRefusal(
                $"the backup lacks {contents.Missing}, which had no quorum. Use an older backup, or pass --begin-empty to continue without that data"
            );
        return contents;
    }
}
