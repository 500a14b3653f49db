namespace Quorate.Storage.FileSystem;

/// <summary>Keeps a member's data from other local users. On Windows, files inherit the access list of their directory.</summary>
internal static class PrivateFiles
{
    public const UnixFileMode FileMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>Creates the directory and its missing parents durably, with mode 0700. Existing directories keep their mode.</summary>
    public static void CreateDirectory(string directory)
    {
        try
        {
            CreateDirectory(directory, DurableSync.Directory);
        }
        catch (DiskException failure)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    /// <inheritdoc cref="CreateDirectory(string)"/>
    /// <param name="directory">The directory.</param>
    /// <param name="sync">Syncs a parent, and throws <see cref="DiskException"/> if that fails.</param>
    public static void CreateDirectory(string directory, Action<string> sync)
    {
        directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        if (Directory.Exists(directory))
            return;
        string? parent = Path.GetDirectoryName(directory);
        if (parent is not null && !Path.Exists(parent))
            CreateDirectory(parent, sync);
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(directory);
        else
            Directory.CreateDirectory(directory, FileMode | UnixFileMode.UserExecute);
        SyncParent(parent!, sync);
    }

    /// <summary>Removes the permissions of other users from a directory, if it exists. Its group keeps its permissions.</summary>
    public static void CloseToOthers(string directory)
    {
        if (OperatingSystem.IsWindows() || !Directory.Exists(directory))
            return;
        var mode = File.GetUnixFileMode(directory);
        if ((mode & Others) != 0)
            File.SetUnixFileMode(directory, mode & ~Others);
    }

    private static void SyncParent(string parent, Action<string> sync)
    {
        try
        {
            sync(parent);
        }
        catch (DiskException failure) when (failure.Failure == DiskFailure.Denied)
        {
            return; // a directory that may be written but not read cannot be synced
        }
    }
}
