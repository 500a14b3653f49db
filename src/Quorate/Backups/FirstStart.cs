using Quorate.Runtime;
using Quorate.Runtime.Bootstrap;
using Quorate.Storage;
using Quorate.Typed.Gossip;

namespace Quorate.Backups;

/// <summary>
/// Hands the seeds of a restored directory to the first member that starts successfully, and to no later one (backup-format.md §4).
/// Failures are <see cref="StorageRefusal"/> or <see cref="DiskException"/>.
/// </summary>
internal sealed class FirstStart(IDisk disk, RestoreDirectory directory) : IDisposable
{
    // Without this lock, a second process could rewind the run after the first one has used it.
    private IDisposable? _lock = disk.Lock(directory.Data);
    private string[] _seeds = [];

    public string[] MemorySeeds => SeedsOf(RestoreDirectory.MemorySeedPrefix);

    /// <summary>Prepares the start, before the store is opened. Returns null unless this is the first start after a restore.</summary>
    public static FirstStart? Begin(IDisk disk, QuorateOptions options)
    {
        var directory = new RestoreDirectory(options.Data);
        if (File.Exists(directory.Done))
            DeleteSeeds(disk, directory); // the first start may have been killed
        if (!File.Exists(directory.Pending))
        {
            directory.EnsureComplete(disk);
            return null;
        }
        var start = new FirstStart(disk, directory);
        try
        {
            start.Prepare(options);
            return start;
        }
        catch
        {
            start.Dispose();
            throw;
        }
    }

    /// <summary>Loads the gossip groups and discards all seeds. The member has started, but has not run a turn.</summary>
    public void Complete(Member member)
    {
        foreach (string path in SeedsOf(RestoreDirectory.GossipSeedPrefix))
        {
            using var file = new SeedFile(disk, path, create: false);
            GossipSeeds.Load(file, (GossipGroups)member.Groups!.Gossip!);
        }
        disk.Rename(directory.Pending, directory.Done);
        disk.SyncDirectory(directory.Data);
        DeleteSeeds(disk, directory);
        Dispose();
    }

    public void Dispose()
    {
        _lock?.Dispose();
        _lock = null;
    }

    private static void DeleteSeeds(IDisk disk, RestoreDirectory directory)
    {
        foreach (string name in disk.List(directory.Seeds))
            disk.Delete(Path.Join(directory.Seeds, name));
    }

    private string[] SeedsOf(string prefix) =>
        [.. _seeds.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Select(name => Path.Join(directory.Seeds, name))];

    private void Prepare(QuorateOptions options)
    {
        if (!File.Exists(directory.Pending))
            throw new StorageRefusal($"{directory.Data} is in use by another process");
        directory.EnsureComplete(disk);
        _seeds = disk.List(directory.Seeds);
        var restored = directory.Inspect(disk)!;
        string level = restored.Level.ToString().ToLowerInvariant();
        if (level != options.Storage)
            throw new StorageRefusal(
                $"{directory.Data} was restored with storage={level}, so this member would start without that data. "
                    + $"Set storage={level}"
            );
        var cluster = BootstrapRecord.Decode(restored.BootstrapState.Span)!;
        CheckMembers(cluster.Configuration, options);
        var storage = new StorageOptions
        {
            DataDirectory = directory.Data,
            Self = new ReplicaId((byte)options.Id),
            Level = restored.Level,
        };
        using var identity = IdentityFile.Load(disk, StorePaths.Root(storage), storage);
        // The restored cluster is new and no other member has seen it, so it can still choose its request limit.
        cluster = cluster with { LargeRequests = RequestLimit.IsLarge(options.JuteMaxBuffer) };
        identity.Save(identity.ClusterId, cluster.Encode(), formed: true);
        identity.RewindRun(RestoreDirectory.RestoreRun, disk.BootId);
    }

    /// <summary>Refuses members that the restore did not name. Restoring each alone would create several clusters.</summary>
    private void CheckMembers(ClusterConfiguration restored, QuorateOptions options)
    {
        foreach (var (id, address) in options.ParseMembers())
        {
            if (address.Length == 0 || restored.Find(new ReplicaId(id)) is not null)
                continue;
            throw new StorageRefusal(
                $"members: {directory.Data} was restored for a cluster without member {id}. Empty the data "
                    + "directories of all members, and run `quorate restore` with --members, only at the member with the lowest id"
            );
        }
    }
}
