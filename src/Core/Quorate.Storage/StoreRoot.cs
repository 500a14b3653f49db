namespace Quorate.Storage;

/// <summary>Creates the directory of a store durably.</summary>
internal static class StoreRoot
{
    public static void Create(IDisk disk, StorageOptions options, string root)
    {
        disk.CreateDirectory(root);
        if (options.Level != StorageLevel.Disk)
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
}
