namespace Quorate.Storage.FileSystem;

/// <summary>
/// Lowers the priority of background threads relative to the event loop. The framework's thread priorities have no effect on Linux.
/// </summary>
internal static class Niceness
{
    /// <summary>Gives the calling thread about a quarter of a contended processor. It has no effect except on Linux.</summary>
    public static void LowerPriority()
    {
        // Lowering the priority needs no privilege.
        if (OperatingSystem.IsLinux())
            _ = Libc.setpriority(0, 0, 5);
    }
}
