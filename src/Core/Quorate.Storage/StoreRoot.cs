namespace Quorate.Storage;

/// <summary>Creates the directory of a store durably, and checks that a new store may use it.</summary>
internal static class StoreRoot
{
    public static void Create(IDisk disk, StorageOptions options, string root)
    {
        disk.CreateDirectory(root);
        if (options.Level == StorageLevel.Memory)
            return;
        // The directories on the path to the identity must be durable too. If the parent is inaccessible, that is left to the operator.
        disk.SyncDirectory(options.DataDirectory);
        if (Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(options.DataDirectory)) is not { Length: > 0 } parent)
            return;
        try
        {
            disk.SyncDirectory(parent);
        }
        catch (DiskException e) when (e.Failure is DiskFailure.Denied or DiskFailure.NotFound)
        {
            return;
        }
    }

    /// <summary>Refuses a store that has a journal but no identity, because the journal's owner and promises are unknown (§6.1).</summary>
    /// <param name="allowsFormer">Whether to ignore the journals that were set aside together with their identities.</param>
    public static void RefuseOrphanedJournal(IDisk disk, StorageOptions options, bool allowsFormer = false)
    {
        string root = StorePaths.Root(options);
        bool IsOrphaned(string name) =>
            disk.List(StorePaths.Join(root, name)).Length > 0 && !(allowsFormer && disk.Exists(StorePaths.FormerIdentity(root, name)));
        if (!disk.Exists(StorePaths.Identity(root)) && disk.ListDirectories(root).Any(IsOrphaned))
            throw new StorageRefusal(
                $"{root} holds a journal but no identity: {StorePaths.Identity(root)} is missing. {StorageRefusal.RestoreOrMoveAway}"
            );
    }
}
