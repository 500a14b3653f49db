using System.Diagnostics;
using Quorate.Commands;

namespace Quorate.Lab.Chaos.Members;

/// <summary>A small tmpfs that holds a member's data during a full-disk fault. Mounting it requires root.</summary>
internal sealed class SmallDisk(string mountPoint) : IDisposable
{
    /// <summary>The error number ENOSPC.</summary>
    private const int NoSpaceLeft = 28;

    private readonly string _ballast = System.IO.Path.Combine(mountPoint, "ballast");

    /// <summary>Gets the data directory on this disk.</summary>
    public string Path => System.IO.Path.Combine(mountPoint, "data");

    /// <summary>Mounts a disk, or returns null if the user is not permitted to.</summary>
    public static SmallDisk? Mount(string path, int mebibytes)
    {
        if (Environment.UserName != "root")
            return null;
        Directory.CreateDirectory(path);
        return Run("mount", "-t", "tmpfs", "-o", $"mode=0700,size={mebibytes}m", "tmpfs", path) ? new SmallDisk(path) : null;
    }

    public static int MebibytesOf(string directory) =>
        (int)(new DirectoryInfo(directory).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static f => f.Length) >> 20) + 1;

    /// <summary>Copies a directory and preserves sparse files.</summary>
    public static void Copy(string from, string to)
    {
        if (!Run("cp", "-a", "--sparse=auto", from, to))
            throw new CommandException($"{from} could not be copied to {to}", 1);
    }

    /// <summary>Fills the disk, except for <paramref name="leave"/> bytes.</summary>
    public void Fill(long leave)
    {
        using var file = new FileStream(_ballast, FileMode.Create, FileAccess.Write, FileShare.Read, bufferSize: 0);
        byte[] block = new byte[1 << 20];
        try
        {
            for (long left = new DriveInfo(mountPoint).AvailableFreeSpace - leave; left > 0; left -= block.Length)
                file.Write(block, 0, (int)Math.Min(left, block.Length));
        }
        catch (IOException full) when (full.HResult == NoSpaceLeft)
        {
            // The member used space in the meantime. It may already have freed some again, so the free space proves nothing.
        }
    }

    public void Empty() => File.Delete(_ballast);

    public void Dispose()
    {
        if (!Run("umount", "-l", mountPoint))
            Console.Error.WriteLine($"quorate: {mountPoint} could not be unmounted");
    }

    private static bool Run(params string[] command)
    {
        try
        {
            using var process = Process.Start(command[0], command[1..]);
            process.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false; // there is no such program
        }
    }
}
