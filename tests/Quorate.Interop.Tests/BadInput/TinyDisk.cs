using System.Globalization;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>A small tmpfs that is unmounted when it is disposed. Mounting it requires root.</summary>
internal sealed class TinyDisk : IDisposable
{
    private TinyDisk(string path) => Path = path;

    public string Path { get; }

    public static TinyDisk Mount(int mebibytes)
    {
        Prerequisites.Require(Needs.Root);
        var path = System.IO.Path.Combine(Scratch.NewDirectory(), "disk");
        Directory.CreateDirectory(path);
        Run("/bin/mount", "-t", "tmpfs", "-o", "size=" + mebibytes.ToString(CultureInfo.InvariantCulture) + "m", "tmpfs", path);
        return new TinyDisk(path);
    }

    public void MakeReadOnly() => Run("/bin/mount", "-o", "remount,ro", Path);

    public long Free => new DriveInfo(Path).AvailableFreeSpace;

    /// <summary>Fills the disk except for the specified number of bytes, and returns the path of the file that occupies it.</summary>
    public string Fill(long leave)
    {
        var ballast = System.IO.Path.Combine(Path, "ballast");
        using var f = new FileStream(ballast, FileMode.Create);
        var block = new byte[1 << 20];
        while (Free - leave is > 0 and var n)
            f.Write(block, 0, (int)Math.Min(n, block.Length)); // a member may use space in the meantime
        return ballast;
    }

    public void Dispose()
    {
        var (code, _, error) = ChildProcess.Run(["/bin/umount", "-l", Path]);
        if (code != 0)
            throw new InvalidOperationException("umount: " + error);
    }

    private static void Run(params string[] command)
    {
        var (code, _, error) = ChildProcess.Run(command);
        if (code != 0)
            throw new InvalidOperationException(string.Join(' ', command) + ": " + error);
    }
}
