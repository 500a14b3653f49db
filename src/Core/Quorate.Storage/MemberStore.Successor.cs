namespace Quorate.Storage;

/// <summary>
/// Builds a successor store next to the current one, and activates it in one atomic step. The former store is never modified: its identity
/// is kept under another name, and its journal is kept as long as that file exists.
/// </summary>
internal sealed partial class MemberStore
{
    /// <summary>Locks the data directory until the result is disposed. Throws <see cref="StorageRefusal"/> if it is in use.</summary>
    public static IDisposable Hold(IDisk disk, StorageOptions options) => TakeLock(disk, StorePaths.Root(options));

    /// <summary>
    /// Opens the store like <see cref="Open"/>, for a caller that already holds the lock. It does not create the root folder, or replace a
    /// lost companion store.
    /// </summary>
    public static MemberStore OpenHeld(IDisk disk, StorageOptions options, IRandomSource source, IEventLog eventLog)
    {
        disk = AtLevel(disk, options);
        string root = StorePaths.Root(options);
        var identity = OpenIdentity(disk, root, options, source, out bool fresh);
        try
        {
            var store = Recover(disk, root, null, options, identity, source, eventLog, fresh);
            store.TryReopenMapped();
            return store;
        }
        catch
        {
            identity.Dispose();
            throw;
        }
    }

    /// <summary>Reads a log entry with a blocking call. Returns false if it is missing or damaged.</summary>
    public bool TryReadNow(int partition, long index, out EntryView entry) => Journal.Partition(partition).TryReadNow(index, out entry);

    /// <summary>
    /// Creates a successor with its own directory id and journal, and removes any unfinished attempt. The caller must hold the lock.
    /// </summary>
    public static MemberStore BeginSuccessor(IDisk disk, StorageOptions options, IRandomSource source, IEventLog eventLog)
    {
        string root = StorePaths.Root(options),
            path = StorePaths.NextIdentity(root);
        disk = AtLevel(disk, options);
        RemoveAttempt(disk, root, path);
        var identity = IdentityFile.Create(disk, root, path, options, source);
        try
        {
            identity.IncrementRun(disk.BootId, options.ProcessNonce);
            return Recover(disk, root, null, options, identity, source, eventLog, fresh: true);
        }
        catch
        {
            identity.Dispose();
            throw;
        }
    }

    /// <summary>Replaces the current store with the closed successor.</summary>
    /// <returns>The path of the former identity. Renaming it back restores the former store.</returns>
    public static string ActivateSuccessor(IDisk disk, StorageOptions options)
    {
        string root = StorePaths.Root(options),
            present = StorePaths.Identity(root);
        disk = AtLevel(disk, options);
        var former = IdentityFile.Inspect(disk, options.DataDirectory, options.Level)!;
        string kept = StorePaths.FormerIdentity(root, Path.GetFileName(StorePaths.Folder(root, former.Directory)));
        // First copy the former identity durably. A single rename then switches to the successor.
        Copy(disk, present, kept);
        disk.SyncDirectory(root);
        disk.Rename(StorePaths.NextIdentity(root), present);
        disk.SyncDirectory(root);
        return kept;
    }

    private static void RemoveAttempt(IDisk disk, string root, string path)
    {
        if (!disk.Exists(path))
            return;
        ulong directory;
        using (var attempt = IdentityFile.Open(disk, path))
            directory = attempt?.Directory ?? 0;
        string folder = StorePaths.Folder(root, directory);
        if (directory != 0)
            foreach (string file in MappedFiles(disk, root, Path.GetFileName(folder)))
                disk.Delete(file);
        foreach (string name in directory == 0 ? [] : disk.List(folder))
            disk.Delete(StorePaths.Join(folder, name));
        disk.Delete(path);
    }

    private static void Copy(IDisk disk, string from, string to)
    {
        using var source = disk.Open(from, create: false);
        using var copy = disk.Open(to, create: true);
        var bytes = new byte[source.Length];
        int read = source.Read(0, bytes);
        copy.Write(0, bytes.AsSpan(0, read));
        copy.Sync();
    }
}
