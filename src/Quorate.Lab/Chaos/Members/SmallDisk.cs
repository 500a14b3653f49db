using System.Diagnostics;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Lab.Chaos.Members;

/// <summary>A small tmpfs that holds a member's data during a full-disk fault. Mounting it requires root.</summary>
internal sealed class SmallDisk : IDisposable
{
    private readonly string _path, _ballast;

    private SmallDisk(string path)
    {
        _path = path;
        _ballast = System.IO.Path.Combine(path, "ballast");
    }

    /// <summary>Where data may stand.</summary>
    public string Path => System.IO.Path.Combine(_path, "data");

    /// <summary>Null where this user may not mount.</summary>
    public static SmallDisk? Mount(string path, int mebibytes)
    {
        if (Environment.UserName != "root") return null;
        Directory.CreateDirectory(path);
        return Run("mount", "-t", "tmpfs", "-o", "mode=0700,size=" + mebibytes.ToString(CultureInfo.InvariantCulture) + "m", "tmpfs", path) ? new SmallDisk(path) : null;
    }

    /// <summary>How much stands in a directory.</summary>
    public static int MebibytesOf(string directory) => (int)(new DirectoryInfo(directory).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static f => f.Length) >> 20) + 1;

    /// <summary>Copies a directory, holes and all.</summary>
    public static void Copy(string from, string to)
    {
        if (!Run("cp", "-a", "--sparse=auto", from, to)) throw new CommandException($"{from} could not be copied to {to}", 1);
    }

    /// <summary>Takes all room but so many bytes.</summary>
    public void Fill(long leave)
    {
        using var file = new FileStream(_ballast, FileMode.Create);
        byte[] block = new byte[1 << 20];
        try
        {
            for (long left = new DriveInfo(_path).AvailableFreeSpace - leave; left > 0; left -= block.Length) file.Write(block, 0, (int)Math.Min(left, block.Length));
        }
        catch (IOException) when (new DriveInfo(_path).AvailableFreeSpace <= leave)
        {
            // The member took room meanwhile: it is full, as was wanted.
        }
    }

    /// <summary>Gives the room back.</summary>
    public void Empty() => File.Delete(_ballast);

    public void Dispose()
    {
        if (!Run("umount", "-l", _path)) Console.Error.WriteLine($"quorate: {_path} could not be unmounted");
    }

    private static bool Run(params string[] command)
    {
        var start = new ProcessStartInfo(command[0]) { UseShellExecute = false };
        foreach (string argument in command[1..]) start.ArgumentList.Add(argument);
        try
        {
            using var process = Process.Start(start)!;
            process.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false; // there is no such program
        }
    }
}
